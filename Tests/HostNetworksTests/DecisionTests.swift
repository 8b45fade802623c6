import Glibc
import NetworkPorts
import PoolModel
import Testing

@testable import HostNetworks

struct DecisionTests {
    private static let bond = Link(index: 2, name: "bond0", kind: "bond", master: 1)
    private static let server = [
        Link(index: 1, name: "xenbr0", kind: "bridge"), bond, Link(index: 3, name: "eth0", master: 2),
        Link(index: 4, name: "eth1", master: 2),
        Link(index: 5, name: "vif1.0", master: 1), Link(index: 6, name: "web", master: 1, address: 0xFEFF_FFFF_FFFF),
        Link(index: 7, name: "eth2"), Link(index: 8, name: "empty", kind: "bridge"),
    ]

    private func choice(on uplink: String = "xenbr0", mtu: Int = 1_500, with more: [Link] = []) -> VLANChoice {
        VLANChoice(tag: 30, uplink: uplink, mtu: mtu, links: Links(Self.server + more), bridgeVLANs: [:])
    }

    @Test("a VLAN goes on the bond under the bridge, whatever other VLANs there are", arguments: ["xenbr0", "bond0"])
    func findsCarrier(uplink: String) {
        let others = [
            Link(index: 20, name: "xenbr0.31", kind: "vlan", lower: 1, tag: 31),
            Link(index: 21, name: "eth2.30", kind: "vlan", lower: 7, tag: 30),
            Link(index: 22, name: "ovmvl1", kind: "vlan", lower: 2, tag: 30, isOwn: true),
        ]

        #expect(choice(on: uplink, with: others) == .carrier(Self.bond))
        #expect(Links(Self.server + others).cards(below: others[0]) == ["eth0", "eth1"])
    }

    @Test("the server's own VLAN on the bridge, the bond or a card is a conflict", arguments: [1, 2, 3])
    func findsConflict(lower: Int) {
        let found = choice(with: [Link(index: 20, name: "storage", kind: "vlan", lower: lower, tag: 30)])

        #expect(found == .conflict("The server uses VLAN 30 itself, on storage. Use another VLAN, or a network on a bridge of that VLAN."))
    }

    @Test("a bridge that filters VLANs uses those of its card", arguments: [30, 31])
    func readsMembers(member: Int) {
        let links = Links([Link(index: 1, name: "xenbr0", kind: "bridge", filtersVLANs: true), Self.bond])

        let found = VLANChoice(tag: 30, uplink: "xenbr0", mtu: 1_500, links: links, bridgeVLANs: [2: [1, member]])

        #expect((found == .carrier(Self.bond)) == (member == 31))
    }

    @Test("an uplink that is missing, empty, ambiguous, a part of a bond or too small is refused")
    func refuses() {
        let found = [
            choice(on: "xenbr1"), choice(on: "empty"), choice(with: [Link(index: 20, name: "eth3", master: 1)]), choice(on: "eth0"),
            choice(mtu: 9_000),
        ]

        #expect(
            found.map { if case .refused(let cause) = $0 { String(cause.prefix { $0 != "." }) } else { "" } } == [
                "The server has no device xenbr1", "empty is no card or bond, and has none as its port", "The bridge xenbr0 has 2 cards",
                "The card eth0 is a part of bond0", "bond0 has the MTU 1500, but the network needs 9000",
            ])
    }

    @Test("the benchmark has the rules of the agent; OVM_WRITE_GOLDEN=1 writes them again", arguments: [1, 2] as [UInt64])
    func keepsGoldenRules(number: UInt64) throws {
        let path = "\(#filePath.dropLast("DecisionTests.swift".count))Golden/guest\(number).nft"
        let text = PortRules(filter: guest(number, firewall: ["tcp:22:10.0.0.0/8", "tcp:443", "tcp:5201"])).rules.text
        if getenv("OVM_WRITE_GOLDEN") != nil { try WholeFile.write(text, to: path, mode: 0o644) }

        #expect(WholeFile.read(path) == text)
        #expect(StampedRules(stored: text).stamp.count > 8)
    }
}
