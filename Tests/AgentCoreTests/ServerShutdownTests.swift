import AgentCore
import Foundation
import PoolModel
import Testing

@Suite("The guests of a server that goes down")
struct ServerShutdownTests {
    private static func owner(_ number: UInt32) -> DomainOwnership {
        DomainOwnership(pool: UniqueIdentifier(high: 1, low: 1), machine: VirtualMachineID(UInt64(number)), epoch: PlacementEpoch(1))
    }

    private static func domain(_ number: UInt32, _ state: DomainState = .running, isManaged: Bool = true) -> DomainReport {
        DomainReport(
            domain: number, name: "guest\(number)", uuid: UniqueIdentifier(high: 2, low: UInt64(number)), state: state,
            memory: Mebibytes(128), ownership: isManaged ? owner(number) : nil)
    }

    private struct Scene {
        var shutdown: ServerShutdown

        init(_ guests: [UInt32: ServerShutdown.Guest], timeout: Duration = .seconds(100)) {
            let owned = Dictionary(uniqueKeysWithValues: guests.map { (owner($0.key), $0.value) })
            shutdown = ServerShutdown(guests: owned, timeout: timeout, at: .zero)
        }

        mutating func look(at seconds: Int, _ domains: DomainReport...) -> [String] { look(at: seconds, domains) }

        mutating func look(at seconds: Int, _ domains: [DomainReport]) -> [String] {
            shutdown.steps(for: domains, at: .zero + .seconds(seconds)).map { "\($0.kind) \($0.domain.domain)" }
        }
    }

    @Test("they shut down in reverse start order, a domain that the log lacks with the default order, and unmanaged domains last")
    func reversesOrder() {
        var scene = Scene([1: .init(startOrder: 0), 2: .init(startOrder: 9), 3: .init(startOrder: 9)])
        let first = Self.domain(1)
        let unknown = Self.domain(4)
        let unmanaged = Self.domain(5, isManaged: false)

        #expect(scene.look(at: 0, first, Self.domain(2), Self.domain(3), unknown, unmanaged) == ["ask 2", "ask 3"])
        #expect(scene.look(at: 1, first, Self.domain(2, .ended(.powerOff)), Self.domain(3), unknown, unmanaged) == ["release 2"])
        #expect(
            scene.look(at: 2, first, Self.domain(2, .dying), Self.domain(3, .ended(.reboot)), unknown, unmanaged) == ["release 3", "ask 4"])
        #expect(scene.look(at: 3, first, unmanaged) == ["ask 1"])
        #expect(scene.look(at: 4, unmanaged) == ["ask 5"])
    }

    @Test("a guest that does not react is asked again, then loses its power, and the next order has its own time")
    func limitsTime() {
        var scene = Scene([1: .init(startOrder: 0), 2: .init(startOrder: 5)])
        let both = [Self.domain(1), Self.domain(2)]

        let steps = [0, 29, 30, 100, 101, 200, 201].map { scene.look(at: $0, both) }

        #expect(steps == [["ask 2"], [], ["ask 2"], ["cutPower 2"], ["ask 1"], ["ask 1"], ["cutPower 1"]])
    }

    @Test("the last order gets its share of the total time, however long the timeout is")
    func sharesTotalTime() {
        var scene = Scene(
            Dictionary(uniqueKeysWithValues: (0..<10).map { (UInt32($0 + 1), .init(startOrder: $0)) }), timeout: .seconds(1_200))
        let domains = (1...10).map { Self.domain($0) }

        let cuts = (0...1_300).filter { scene.look(at: $0, domains).contains { $0.hasPrefix("cutPower") } }

        // Each order begins at the look after the last cut. The remaining orders share the loss of that second.
        #expect(cuts == [120, 241, 362, 483, 604, 724, 844, 964, 1_083, 1_200])
    }

    @Test("the longest evacuation and the time of the guests fit into systemd's limit for a shutdown, with minutes for the other units")
    func fitsIntoLimitOfSystemd() throws {
        let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
        func time(_ key: String, in file: String) throws -> Duration {
            let text = try String(contentsOf: root.appending(path: "Deploy/\(file)"), encoding: .utf8)
            let line = try #require(text.split(separator: "\n").first { $0.hasPrefix(key) && $0.hasSuffix("min") })
            return .seconds(60 * (try #require(Int(line.filter(\.isNumber)))))
        }
        let guests = try time("TimeoutStopSec=", in: "ovm-guests.service")
        let whole = try time("JobTimeoutSec=", in: "debian/shutdown.conf")

        #expect(ServerShutdown.totalTimeout + .seconds(120) < guests)
        #expect(PowerKeeper.limit(evacuation: .seconds(1_200)) + guests + .seconds(300) < whole)
    }

    @Test("only a guest that an operator paused runs again; a domain that has never run here may belong to another server")
    func unpausesOnlyOwnGuests() {
        var scene = Scene([1: .init(startOrder: 5, isPaused: true), 2: .init(startOrder: 5)])
        let others = [Self.domain(2, .paused), Self.domain(3, .paused), Self.domain(4, .suspended)]

        #expect(scene.look(at: 0, [Self.domain(1, .paused)] + others) == ["release 2", "release 3", "release 4", "unpause 1"])
        #expect(scene.look(at: 1, [Self.domain(1, .paused)] + others) == [])
        #expect(scene.look(at: 2, Self.domain(1)) == ["ask 1"])
    }
}
