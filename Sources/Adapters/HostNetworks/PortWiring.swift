import NetworkPorts
import PoolModel

/// The bridge and the VLAN devices of one attached port.
struct PortWiring {
    /// The names of the VLAN devices begin like those of ports, so all rules for the ports of guests count for them.
    static let prefix = "vift"
    /// A bridge takes the lowest address of its ports.
    static let address = "fe:ff:ff:ff:ff:ff"

    let port: Link
    let filter: PortFilter
    let links: Links

    /// The name of a port can be too long for a further part.
    static func stem(of port: Link) -> String { prefix + String(port.index, radix: 16) }

    var isRight: Bool {
        guard !isMoved, present.count == filter.vlans.count else { return false }
        return filter.vlans.allSatisfy { tag, vlan in
            guard let device = links[name(tag)], let bridge = links[vlan.bridge] else { return false }
            return device.isUp && device.master == bridge.index && device.mtu == min(port.mtu, bridge.mtu)
        }
    }

    /// Closes the port, and connects it. It stays closed until its rules are loaded, also after a failure or a crash.
    func repair(with programs: Programs) throws(NetworkError) {
        var closed = PortFilter(address: filter.address, bridge: filter.bridge)
        closed.isUnplugged = true
        try programs.load(PortRules(filter: closed).rules.text.filling(PortRules.port, with: port.name))
        var commands = present.map { "link delete dev \($0.name)" }
        var mtu = port.mtu
        if isMoved {
            // A port with a small MTU would lower that of the bridge.
            mtu = try existing(filter.bridge).mtu
            commands.append("link set dev \(port.name) nomaster")
            commands.append("link set dev \(port.name) mtu \(mtu) master \(filter.bridge)")
            commands.append("link set dev \(port.name) alias \"ovm \(filter.address.macText) \(filter.bridge)\"")
        }
        for (tag, vlan) in filter.vlans {
            let size = min(mtu, try existing(vlan.bridge).mtu)
            commands.append("link add link \(port.name) name \(name(tag)) address \(Self.address) mtu \(size) type vlan id \(tag)")
            commands.append("link set dev \(name(tag)) master \(vlan.bridge) up")
        }
        if isMoved, let (domain, number) = port.interface {
            // Xen's script fails at the end of the port if that bridge is gone.
            programs.attempt("xenstore-write", ["backend/vif/\(domain)/\(number)/bridge", filter.bridge], timeout: .seconds(5))
        }
        try programs.batch("ip", commands)
    }

    private var isMoved: Bool {
        port.guest?.bridge != filter.bridge || links[filter.bridge].map { $0.index != port.master } == true
    }

    private var present: [Link] { links.all.filter { $0.lower == port.index && $0.name.hasPrefix(Self.prefix) } }
    private func name(_ tag: Int) -> String { "\(Self.stem(of: port)).\(tag)" }

    private func existing(_ name: String) throws(NetworkError) -> Link {
        guard let bridge = links[name] else {
            throw NetworkError(
                "The port \(port.name) is closed, because the server has no bridge \(name). Check the networks (`ovm network ls`).")
        }
        return bridge
    }
}
