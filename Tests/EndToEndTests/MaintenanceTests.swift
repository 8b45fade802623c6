import APIClient
import APIDocuments
import Foundation
import Testing

@Suite("Real agents are evacuated and rebooted")
struct MaintenanceTests {
    @Test("an evacuation, its return and an update with a rolling reboot keep a machine running, and no write fails")
    func rebootsUnderLoad() throws {
        let pool = try KilledPool(servers: 3, hasHolders: true)
        func ovm(_ arguments: String...) throws -> ProgramScene.Outcome {
            try pool.scene.run(arguments + ["--pool", "\(pool.folder)/pool.json"])
        }
        func machine() throws -> MachineDocument {
            try APIJSON.decode(MachineDocument.self, from: Data(try ovm("vm", "show", "mover", "-o", "json").output.utf8))
        }
        try pool.scene.eventually("all agents to answer") { try ovm("pool", "reboot", "--dry-run", "--shut-down").status == 0 }
        try pool.startMover("mover")
        let home = try #require(try machine().server)

        let evacuated = try ovm("server", "maintenance", "on", home, "--evacuate")
        #expect(try machine().server != home && evacuated.errors.contains("mover to"), "\(evacuated.output)\(evacuated.errors)")
        #expect(try ovm("server", "maintenance", "off", home, "--return").status == 0 && machine().server == home)

        for server in pool.file.servers { try Data("xen 2 1\n".utf8).write(to: URL(filePath: "\(pool.directory(server.name))/updates")) }
        let unconfirmed = try ovm("pool", "update", "--shut-down")
        #expect(unconfirmed.status == 1 && unconfirmed.errors.contains("xen 1 -> 2"), "\(unconfirmed.errors)")
        let updated = try ovm("pool", "update", "--no-reboot", "--yes")
        #expect(updated.status == 0, "\(updated.errors)")
        try pool.scene.eventually("the need for reboots") { try ovm("server", "ls").output.ranges(of: "needed (packages)").count == 3 }
        #expect(try ovm("pool", "reboot", "--shut-down").status == 1)
        let reboot = try pool.scene.launch(["pool", "reboot", "--if-needed", "--shut-down", "--yes", "--pool", "\(pool.folder)/pool.json"])
        var failures: [String] = []
        while reboot.process.isRunning {
            let written = try ovm("vm", "tag", "set", "mover", "load", UUID().uuidString)
            if written.status != 0 { failures.append(written.errors) }
        }

        let outcome = try reboot.outcome()
        #expect(outcome.status == 0 && failures == [], "\(outcome.errors)")
        #expect(try machine().server == home && machine().status == "Running" && !ovm("server", "ls").output.contains("needed"))
    }
}
