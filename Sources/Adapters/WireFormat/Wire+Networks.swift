import PoolModel
import PoolStateMachine
import SwiftProtobuf

import struct FoundationEssentials.Data

// Networks, addresses and cloud-init.
extension WireField {
    static func networkName(_ text: String) throws(WireError) -> NetworkName { try present(NetworkName(text), "network") }
    static func ipAddress(_ text: String) throws(WireError) -> IPAddress { try present(IPAddress(text), "ip_address") }
    static func firewallRule(_ text: String) throws(WireError) -> FirewallRule { try present(FirewallRule(text), "firewall_rule") }
    fileprivate static func addressSpan(_ text: String) throws(WireError) -> AddressSpan { try present(AddressSpan(text), "excluded") }
    fileprivate static func range(_ text: String) throws(WireError) -> AddressRange { try present(AddressRange(text), "range") }

    static func present<Value>(_ value: Value?, _ what: String) throws(WireError) -> Value {
        guard let value else { throw .outOfRange(what) }
        return value
    }
}

extension WireListChange {
    init<Element>(_ change: ListChange<Element>, _ text: (Element) -> String) {
        self.init()
        clears = change.clears
        added = change.added.map(text)
        removed = change.removed.map(text)
    }

    func model<Element>(_ read: (String) throws(WireError) -> Element) throws(WireError) -> ListChange<Element> {
        ListChange(clears: clears, added: try added.converted(read), removed: try removed.converted(read))
    }
}

extension WireTextList {
    fileprivate init(_ values: [some CustomStringConvertible]) {
        self.init()
        texts = values.map(\.description)
    }
}

extension WireStaticAddress {
    init(_ fixed: StaticAddress) {
        self.init()
        (address, gateway) = (fixed.description, fixed.gateway?.description ?? "")
    }

    func model() throws(WireError) -> StaticAddress {
        var fixed = try WireField.present(StaticAddress(address), "static_address")
        if !gateway.isEmpty { fixed.gateway = try WireField.ipAddress(gateway) }
        return fixed
    }
}

extension WirePortObservation {
    init(_ port: PortObservation) {
        self.init()
        address = port.address
        isFiltered = port.isFiltered
        seen = port.seen.map(\.description)
        dropped = port.dropped.map(\.rawValue)
        leased = port.leased.map { WireHeldAddress($0) }
    }

    func model() throws(WireError) -> PortObservation {
        guard seen.count <= NetworkLimits.seenAddresses, dropped.count <= Forgery.allCases.count else { throw .outOfRange("port") }
        guard leased.count <= NetworkLimits.leasedAddresses, leased.allSatisfy({ NetworkName($0.network) != nil }) else {
            throw .outOfRange("port.leased")
        }
        var port = PortObservation(
            address: address, isFiltered: isFiltered, seen: try seen.converted(WireField.ipAddress),
            dropped: try dropped.converted { (word) throws(WireError) in try WireField.choice(word, "port.dropped") })
        port.leased = try leased.converted { (wire) throws(WireError) in try wire.model() }
        return port
    }
}

extension WireHeldAddress {
    fileprivate init(_ held: HeldAddress) {
        self.init()
        network = held.network
        address = held.address.description
    }

    fileprivate func model() throws(WireError) -> HeldAddress { HeldAddress(try WireField.ipAddress(address), in: network) }
}

extension WireNetworkKind {
    fileprivate init(_ kind: NetworkKind) {
        self.init()
        switch kind {
        case .bridge(let bridge): device = bridge.text
        case .vlan(let tag, let uplink): (vlan, device) = (UInt32(clamping: tag), uplink.text)
        case .private: break
        }
    }

    fileprivate func model() throws(WireError) -> NetworkKind {
        if hasVlan { return .vlan(Int(vlan), uplink: try WireField.networkName(device)) }
        return device.isEmpty ? .private : .bridge(try WireField.networkName(device))
    }
}

extension WireNetworkChange {
    fileprivate init(_ change: NetworkChange) {
        self.init()
        if let value = change.mtu { mtu = UInt32(clamping: value) }
        (groups, firewall) = (WireListChange(change.groups) { WireField.text($0) }, WireListChange(change.firewall, \.description))
        if let value = change.isForEveryone { isForEveryone = value }
        if let values = change.excluded { excluded = WireTextList(values) }
        if let value = change.answersDHCP { dhcp = value }
        if let values = change.ranges { ranges = WireTextList(values) }
        if let values = change.gateways { gateways = WireTextList(values) }
        if let values = change.nameServers { nameServers = WireTextList(values) }
        if let values = change.searchDomains { searchDomains = WireTextList(values) }
    }

    fileprivate func model() throws(WireError) -> NetworkChange {
        var change = NetworkChange()
        if hasMtu { change.mtu = Int(mtu) }
        (change.groups, change.firewall) = (try groups.model(WireField.group), try firewall.model(WireField.firewallRule))
        if hasIsForEveryone { change.isForEveryone = isForEveryone }
        if hasExcluded { change.excluded = try excluded.texts.converted(WireField.addressSpan) }
        if hasDhcp { change.answersDHCP = dhcp }
        if hasRanges { change.ranges = try ranges.texts.converted(WireField.range) }
        if hasGateways { change.gateways = try gateways.texts.converted(WireField.ipAddress) }
        if hasNameServers { change.nameServers = try nameServers.texts.converted(WireField.ipAddress) }
        if hasSearchDomains { change.searchDomains = searchDomains.texts }
        return change
    }
}

extension WireNetworkCommand {
    init(_ command: NetworkCommand) {
        self.init()
        switch command {
        case .create(let name, let kind, let wanted):
            network = name.text
            create = WireNetworkKind(kind)
            change = WireNetworkChange(wanted)
        case .change(let name, let wanted):
            network = name.text
            set = true
            change = WireNetworkChange(wanted)
        case .delete(let name): (network, delete) = (name.text, true)
        case .report(let server, let ports, let restored):
            report = .with {
                ($0.server, $0.restoredFilters) = (server.number, UInt32(clamping: restored))
                $0.ports = ports.map { WirePortObservation($0) }
            }
        }
    }

    func model() throws(WireError) -> NetworkCommand {
        switch kind {
        case .create(let wire): return .create(try WireField.networkName(network), try wire.model(), try change.model())
        case .set: return .change(try WireField.networkName(network), try change.model())
        case .delete: return .delete(try WireField.networkName(network))
        case .report(let wire):
            guard wire.ports.count <= NetworkLimits.reportedPorts else { throw .outOfRange("network_report.ports") }
            return .report(
                server: try WireField.server(wire.server, "network_report.server"),
                try wire.ports.converted { (port) throws(WireError) in try port.model() }, restoredFilters: Int(wire.restoredFilters))
        case nil: throw .unknown("network.kind")
        }
    }
}

extension WireCloudInit {
    init(_ settings: CloudInit) {
        self.init()
        hostName = settings.hostName
        user = settings.user
        userData = Data(settings.userData)
        networkConfig = Data(settings.networkConfig)
        searchDomains = WireTextList(settings.searchDomains)
        (keys, nameServers) = (WireTextList(settings.keys), WireTextList(settings.nameServers))
    }

    fileprivate init(_ change: CloudInitChange) {
        self.init()
        if let value = change.hostName { hostName = value }
        if let value = change.user { user = value }
        if let values = change.keys { keys = WireTextList(values) }
        if let values = change.nameServers { nameServers = WireTextList(values) }
        if let values = change.searchDomains { searchDomains = WireTextList(values) }
        if let bytes = change.userData { userData = Data(bytes) }
        if let bytes = change.networkConfig { networkConfig = Data(bytes) }
    }

    func model() throws(WireError) -> CloudInitChange {
        var change = CloudInitChange()
        if hasHostName { change.hostName = hostName }
        if hasUser { change.user = user }
        if hasKeys { change.keys = keys.texts }
        if hasNameServers { change.nameServers = try nameServers.texts.converted(WireField.ipAddress) }
        if hasSearchDomains { change.searchDomains = searchDomains.texts }
        if hasUserData { change.userData = Array(userData) }
        if hasNetworkConfig { change.networkConfig = Array(networkConfig) }
        return change
    }
}

extension WireGuestRequest {
    init(_ request: GuestRequest) {
        self.init()
        switch request {
        case .changeInterface(let change):
            interface = .with {
                ($0.address, $0.setsAddresses) = (change.address, change.addresses != nil)
                $0.addresses = (change.addresses ?? []).map { WireStaticAddress($0) }
                $0.sharedAddresses = WireListChange(change.sharedAddresses, \.description)
                if let isTrusted = change.isTrusted { $0.isTrusted = isTrusted }
                if let isOwn = change.setsOwnAddress { $0.setsOwnAddress = isOwn }
                if let isUnplugged = change.isUnplugged { $0.isUnplugged = isUnplugged }
                if let names = change.vlans { $0.vlans = WireTextList(names) }
                $0.removesGateways = change.removesGateways
                if let hasNone = change.hasNoGateway { $0.omitsGateway = hasNone }
            }
        case .changeFirewall(let change): firewall = WireListChange(change, \.description)
        case .changeCloudInit(let change?): cloudInit = WireCloudInit(change)
        case .changeCloudInit(nil): removeCloudInit = true
        }
    }

    func model() throws(WireError) -> GuestRequest {
        switch request {
        case .interface(let wire):
            var change = InterfaceChange(of: wire.address)
            if wire.setsAddresses { change.addresses = try wire.addresses.converted { (one) throws(WireError) in try one.model() } }
            change.sharedAddresses = try wire.sharedAddresses.model(WireField.ipAddress)
            if wire.hasIsTrusted { change.isTrusted = wire.isTrusted }
            if wire.hasSetsOwnAddress { change.setsOwnAddress = wire.setsOwnAddress }
            if wire.hasIsUnplugged { change.isUnplugged = wire.isUnplugged }
            if wire.hasVlans { change.vlans = wire.vlans.texts }
            change.removesGateways = wire.removesGateways
            if wire.hasOmitsGateway { change.hasNoGateway = wire.omitsGateway }
            return .changeInterface(change)
        case .firewall(let wire): return .changeFirewall(try wire.model(WireField.firewallRule))
        case .cloudInit(let wire): return .changeCloudInit(try wire.model())
        case .removeCloudInit: return .changeCloudInit(nil)
        case nil: throw .unknown("guest.request")
        }
    }
}

extension WireNetwork {
    fileprivate init(_ network: Network) {
        self.init()
        id = network.id.number
        name = network.name.text
        kind = WireNetworkKind(network.kind)
        changedAt = network.changedAt.number
        excluded = network.ranges.flatMap(\.excluded).map(\.description)
        if let value = network.mtu { mtu = UInt32(clamping: value) }
        (groups, isForEveryone) = (network.groups.map(\.number), network.isForEveryone)
        dhcp = network.answersDHCP
        (ranges, gateways) = (network.ranges.map(\.description), network.ranges.compactMap { $0.gateway?.description })
        (nameServers, firewall) = (network.nameServers.map(\.description), network.firewall.map(\.description))
        searchDomains = network.searchDomains
        barredPorts = network.barredPorts
    }

    fileprivate func model() throws(WireError) -> Network {
        var network = Network(id: NetworkID(id), name: try WireField.networkName(name), kind: try kind.model())
        (network.mtu, network.changedAt) = (hasMtu ? Int(mtu) : nil, LogIndex(changedAt))
        (network.groups, network.isForEveryone) = (groups.map(GroupID.init), isForEveryone)
        let spans = try excluded.converted(WireField.addressSpan)
        network.answersDHCP = dhcp
        let routers = try gateways.converted(WireField.ipAddress)
        network.ranges = try ranges.converted { (text) throws(WireError) in
            var range = try WireField.range(text)
            range.gateway = routers.first { $0.version == range.version }
            let addresses = range.addresses
            range.excluded = spans.filter { $0.addresses.overlaps(addresses) }
            return range
        }
        network.nameServers = try nameServers.converted(WireField.ipAddress)
        network.searchDomains = searchDomains
        network.barredPorts = barredPorts
        network.firewall = try firewall.converted(WireField.firewallRule)
        return network
    }
}

extension WireNetworkState {
    init(_ parts: PoolStateParts) {
        self.init()
        (networks, nextNumber) = (parts.networks.all.map { WireNetwork($0) }, parts.networks.nextNumber)
        released = parts.releasedAddresses.map { WireHeldAddress($0) }
    }

    func model() throws(WireError) -> (NetworkTable, [HeldAddress]) {
        (
            NetworkTable(try networks.converted { (wire) throws(WireError) in try wire.model() }, nextNumber: nextNumber),
            try released.converted { (wire) throws(WireError) in try wire.model() }
        )
    }
}
