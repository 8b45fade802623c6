import AgentPorts
import PoolModel
import Synchronization
import Testing

@testable import AgentRuntime

private let poolOfLimits: PoolID = UniqueIdentifier(high: 1, low: 2)

/// A server with one domain of machine 7. It records the calls.
private final class LimitHost: LimitPort {
    struct State {
        var domain: UInt32? = 5
        var faults: [Message] = []
        var calls: [String] = []
    }

    let state: Mutex<State> = Mutex(State())

    func limitProcessors(of domain: UInt32, to limits: MachineLimits) async -> Message? {
        state.withLock { $0.calls.append("cap \(domain) \(limits[.cap] ?? 0)") }
        return nil
    }

    func limitDisks(_ wanted: [DiskLimit]) async -> [UInt32: [Message]] {
        let words: [String] = wanted.map { " \($0.domain) \($0.operationsPerSecond ?? 0) \($0.disks.joined())" }
        return state.withLock { state in
            state.calls.append("disks" + words.joined())
            return wanted.isEmpty ? [:] : [wanted[0].domain: state.faults]
        }
    }

    func list() -> [DomainReport]? {
        let ownership: DomainOwnership = DomainOwnership(pool: poolOfLimits, machine: VirtualMachineID(7), epoch: PlacementEpoch(1))
        guard let domain: UInt32 = state.withLock({ $0.domain }) else { return nil }
        return [DomainReport(domain: domain, name: "a", uuid: poolOfLimits, state: .running, memory: .zero, ownership: ownership)]
    }

    func takeCalls() -> [String] {
        state.withLock { state in
            defer { state.calls = [] }
            return state.calls
        }
    }
}

@Suite("A server keeps the limits of its guests")
struct LimitKeeperTests {
    private let host: LimitHost = LimitHost()
    private let start: ContinuousClock.Instant = .now

    private func keeper(beginningWith guests: [LimitedGuest] = []) -> LimitKeeper {
        LimitKeeper(of: poolOfLimits, guests: guests, host: host) { [host] in host.list() }
    }

    private func guest(_ lines: String, known: Message = .empty) -> [LimitedGuest] {
        let text: String = "name = 'a'; memory = 64; disk = ['/a.img,raw,xvda,w', '/a.iso,raw,xvdc,r,devtype=cdrom']\n\(lines)"
        var guest: LimitedGuest = LimitedGuest(id: VirtualMachineID(7), configuration: text, isEmulated: true)
        guest.epoch = PlacementEpoch(1)
        guest.knownFault = known
        return [guest]
    }

    @Test("limits are applied, changed and removed, and then the keeper rests")
    func follows() async {
        var keeper: LimitKeeper = keeper()
        var calls: [[String]] = []

        for lines in ["cap = 50; disk_iops = 90", "cap = 50; disk_iops = 90", "cap = 60", "", ""] {
            let reports: [LimitKeeper.Report] = await keeper.look(at: guest(lines), start)
            #expect(reports.isEmpty)
            calls.append(host.takeCalls())
        }

        #expect(calls == [["disks 5 90 xvda", "cap 5 50"], ["disks 5 90 xvda"], ["disks", "cap 5 60"], ["cap 5 0"], []])
        #expect(keeper.isIdle)
    }

    @Test("a new agent removes limits that were taken away while it was down, and a later guest without any costs no call")
    func catchesUp() async {
        var restarted: LimitKeeper = keeper(beginningWith: guest(""))
        var earlier: LimitKeeper = keeper()

        _ = await restarted.look(at: guest(""), start)
        let atRestart: [String] = host.takeCalls()
        _ = await earlier.look(at: guest(""), start)

        #expect(atRestart == ["disks", "cap 5 0"] && host.takeCalls() == ["disks"])
    }

    @Test("a failed list ends no limit, and the new domain of a reboot without a master gets the limits")
    func findsNewDomain() async {
        var keeper: LimitKeeper = keeper()
        let limited: [LimitedGuest] = guest("disk_iops = 90")
        _ = await keeper.look(at: limited, start)
        _ = host.takeCalls()

        host.state.withLock { $0.domain = nil }
        _ = await keeper.look(at: limited, start + .seconds(10))
        host.state.withLock { $0.domain = 6 }
        _ = await keeper.look(at: limited, start + .seconds(11))

        #expect(host.takeCalls() == ["disks 6 90 xvda", "cap 6 0"])
    }

    @Test(
        "a fault is reported when it has lasted, again until the pool has it, and so is its end",
        arguments: [(Message.diskBypassesLimit(disk: "xvda"), 3), (Message.emulatedDiskBypassesLimit(disk: "xvda"), 120)])
    func reports(fault: Message, hold: Int) async {
        var keeper: LimitKeeper = keeper()
        host.state.withLock { $0.faults = [fault] }
        var sent: [[Message]] = []

        for second in [0, hold - 1, hold, hold + 1, hold + 5] {
            sent.append(await keeper.look(at: guest("disk_iops = 90"), start + .seconds(second)).map(\.fault))
        }
        var restarted: LimitKeeper = self.keeper()
        sent.append(await restarted.look(at: guest("disk_iops = 90", known: fault), start).map(\.fault))
        sent.append(await restarted.look(at: guest("", known: fault), start).map(\.fault))

        let expected: [[Message]] = [[], [], [fault], [], [fault], [], [Message.empty]]
        #expect(sent == expected)
    }

    @Test("an interface with its own script is a fault only with a limit of interfaces")
    func namesInterface() {
        let interfaces: String = "vif = ['bridge=xenbr0', 'script=vif-route']"

        #expect(guest("\(interfaces); cap = 50")[0].faultsOfInterfaces.isEmpty)
        #expect(guest("\(interfaces); vif_mbit_per_second = 5")[0].faultsOfInterfaces == [Message.interfaceBypassesLimit(interface: "1")])
    }
}
