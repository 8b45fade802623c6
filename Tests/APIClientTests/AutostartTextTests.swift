import APIDocuments
import Testing

@testable import APIClient

@Suite("Automatic starts as text for people")
struct AutostartTextTests {
    private static func machine(
        _ name: String, _ status: String = "PoweredOff", cause: String? = nil, blockedReason: String? = nil
    ) -> MachineDocument {
        MachineDocument(
            name: name, id: 2, uuid: "u", status: status, cause: cause, intent: "running", server: nil, epoch: 1,
            requirements: RequirementsDocument(
                domainType: "pv", memoryMiB: 64, virtualCPUs: 1, interfaces: [], diskPaths: [], newImageMiB: 0, maximumMemoryMiB: 64,
                maximumVirtualCPUs: 1, onPowerOff: "destroy", onReboot: "restart", onCrash: "destroy"),
            preferredServers: [], tagCount: 0, task: nil, configuration: nil, operations: ["start"], startOrder: 1, startDelaySeconds: 90,
            blockedReason: blockedReason)
    }

    @Test("the list marks machines that should run, and has a column with the causes only if there are some")
    func lists() {
        let waiting = Self.machine("db01", blockedReason: "It starts in a moment.")
        let usual = MachineText.table(of: [Self.machine("web01")]).text
        let lines = MachineText.table(of: [waiting, Self.machine("web01")]).text.split(separator: "\n")

        #expect(!usual.contains("WHY NOT RUNNING") && !usual.contains("waiting to start"))
        #expect(lines[0].hasSuffix("WHY NOT RUNNING"))
        #expect(lines[1].contains("PoweredOff, waiting to start") && lines[1].hasSuffix("It starts in a moment."))
        #expect(!lines[2].contains("waiting to start"))
    }

    @Test("the message after an operation is a sentence for every status")
    func describesStatus() {
        #expect(MachineText.sentence(of: Self.machine("db01")) == "db01 is PoweredOff.")
        #expect(MachineText.sentence(of: Self.machine("db01", "Error")) == "db01 has the status Error. `ovm vm show db01` shows the cause.")
    }

    @Test("a machine is shown with its settings and the cause; the same cause is not shown twice")
    func shows() {
        func lines(_ machine: MachineDocument) -> [String] {
            MachineText.properties(of: machine).text(in: TextStyle()).split(separator: "\n").map(String.init)
        }

        let waiting = lines(Self.machine("db01", cause: "Server alpha was powered off.", blockedReason: "There is no room."))

        #expect(waiting.contains("status             PoweredOff, waiting to start"))
        #expect(waiting.contains("not started yet    There is no room."))
        #expect(waiting.contains("automatic start    on, order 1, delays the next start order by 90s"))
    }

    @Test("a locked machine is marked, and the command that unlocks it is shown")
    func showsLock() {
        var machine = Self.machine("db01", "Running")
        machine.isLocked = true

        #expect(MachineText.table(of: [machine]).text.contains("Running, locked"))
        #expect(MachineText.properties(of: machine).text(in: TextStyle()).contains("until you run `ovm vm unlock db01`"))
    }

    @Test("a change of the settings is confirmed with the new values")
    func confirms() {
        var machine = Self.machine("db01")
        let on = MachineText.changes(by: ChangeMachineRequest(startOrder: 1), of: machine)
        machine.autostart = false
        let off = MachineText.changes(by: ChangeMachineRequest(autostart: false), of: machine)

        #expect(on == "db01: automatic start on, order 1, delays the next start order by 90s\n")
        #expect(off == "db01: automatic start off\n")
    }
}
