import NetworkPorts
import PoolModel
import Testing

@testable import HostNetworks

@Suite(.needsRoot)
struct CableTests {
    private let own = Frames()
    private let legal = Frames().arp("10.0.0.11")
    private let incoming = Frames(source: 0x0200_0000_0009).arp("10.0.0.9")

    @Test("an unplugged port passes nothing from its start, until it is plugged in", arguments: [false, true])
    func unplugs(isTrusted: Bool) async throws {
        let scene = try await Scene()
        var filter = guest(1)
        filter.isTrusted = isTrusted
        filter.isUnplugged = true
        try await scene.agent().prepare([filter])
        let port = try await scene.attach("vif1.0", filter)
        let wire = try await scene.wire()
        #expect(!port.reaches(wire, with: legal) && !wire.reaches(port, with: incoming))

        filter.isUnplugged = false
        _ = try await scene.agent().watch([filter])

        #expect(port.reaches(wire, with: legal) && wire.reaches(port, with: incoming))
    }

    @Test("a limit drops the frames above it in both directions, until it is removed")
    func limits() async throws {
        let scene = try await Scene()
        var filter = guest(1)
        filter.megabitsPerSecond = 1
        try await scene.agent().prepare([filter])
        let port = try await scene.attach("vif1.0", filter)
        let wire = try await scene.wire()
        let padding = [UInt8](repeating: 0, count: 1_250 - legal.count)
        /// The number of frames that pass before the first drop. A second of the limit has 100 of them.
        func passing(of most: Int) -> [Int] {
            [(port, wire, legal), (wire, port, incoming)].map { (from: Tap, to: Tap, frame: [UInt8]) -> Int in
                (0..<most).first { _ in !from.reaches(to, with: frame + padding) } ?? most
            }
        }
        let limited = passing(of: 100_000)

        filter.megabitsPerSecond = nil
        _ = try await scene.agent().watch([filter])

        #expect(limited.allSatisfy { (95..<100_000).contains($0) }, "\(limited)")
        #expect(passing(of: 1_000) == [1_000, 1_000])
    }

    @Test("a port is closed until it is in its new bridge, and a new agent completes the move")
    func moves() async throws {
        let scene = try await Scene()
        try await scene.agent().prepare([guest(1), guest(2)])
        let port = try await scene.attach("vif1.0", guest(1))
        let neighbor = try await scene.attach("vif2.0", guest(2))
        let filters = [guest(1, on: "other"), guest(2)]
        let early = try await scene.agent().watch(filters)
        #expect(early.failure != nil)
        #expect(early.ports.map(\.address) == [guest(2).address])
        #expect(!port.reaches(neighbor, with: legal))
        try await scene.run("ip link add other up type bridge mcast_snooping 0")
        let wire = try await scene.wire(on: "other")

        let survey = try await scene.agent().watch(filters)

        try await scene.awaitForwarding("vif1.0")
        #expect(survey.restored == 0 && port.reaches(wire, with: legal))
        #expect(!port.reaches(neighbor, with: legal) && !port.reaches(wire, with: own.arp("10.0.0.12")))
    }

    @Test("a guest that sets its own address can take none of thousands that others have")
    func guardsTakenAddresses() async throws {
        let scene = try await Scene()
        var filter = guest(1)
        filter.own = []
        filter.shared = [ip("10.1.0.4"), ip("fd01::4")]
        for first in [ip("10.1.0.0"), ip("fd01::")] {
            filter.taken[first.version] = (0..<1_000).map { (step: Int) in IPAddress(first.version, first.value + UInt128(step * 2)) }
        }
        try await scene.agent().prepare([filter])
        let port = try await scene.attach("vif1.0", filter)
        let wire = try await scene.wire()

        for host in 2...4 {
            let four = "10.1.0.\(host)"
            let six = "fd01::\(host)"
            let frames = [
                own.arp(four), own.arp("0.0.0.0", about: four), own.packet(four, 6, Frames.tcp(80)), own.packet(six, 6, Frames.tcp(80)),
                own.neighbor(136, about: six), own.neighbor(135, from: "::", about: six),
            ]
            for frame in frames { #expect(port.reaches(wire, with: frame) == (host != 2), "\(frame)") }
        }
    }
}
