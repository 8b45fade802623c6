import APIDocuments
import PoolModel
import ServerEnvironment
import Testing

@testable import ServerDoctor

@Suite("The check of the server's mirrors")
struct MirrorCheckTests {
    private func server(_ changes: [String: String], member: String = "sdb3") throws -> FakeServer {
        let fake = try FakeServer()
        let whole = [
            "md0/md/degraded": "0", "md0/md/array_state": "clean", "md0/md/sync_action": "idle", "md0/slaves/\(member)": "",
            "md0/md/dev-\(member)/state": "in_sync", "md127/md/array_state": "inactive",
        ]
        for (path, text) in whole.merging(changes, uniquingKeysWith: { $1 }) { try fake.write("sys/class/block/\(path)", text + "\n") }
        return fake
    }

    @Test("a whole mirror passes, also during its first sync and its monthly check", arguments: ["idle", "resync", "check"])
    func passes(action: String) async throws {
        let result = try #require(try await server(["md0/md/sync_action": action]).run([.mirrors]).first)

        #expect(result.status == .passed && result.detail.contains("/dev/md0") && !result.detail.contains("md127"))
    }

    @Test(
        "a mirror fails until it has both disks again",
        arguments: [
            (["md0/md/degraded": "1"], "/dev/md0 lacks a disk."),
            (["md0/md/degraded": "1", "md0/md/dev-sdb3/state": "faulty,write_error"], "/dev/sdb3 has failed."),
            (["md0/md/degraded": "1", "md0/md/sync_action": "recover"], "copying"),
            (["md0/md/array_state": "broken"], "/dev/md0 has failed."),
        ])
    func fails(changes: [String: String], words: String) async throws {
        let result = try #require(try await server(changes).run([.mirrors]).first)

        #expect(result.code == "mirror-degraded" && result.detail.contains(words))
    }

    @Test("the array of a guest does not count")
    func ignoresGuests() async throws {
        let fake = try server(["md0/md/degraded": "1", "loop1/loop/sizelimit": "\(GuestBlockDevices.loopMark)"], member: "loop1")

        #expect(await fake.words(.mirrors) == ["passed"])
    }

    @Test("the codes that the agent reports for the migration network have their texts")
    func knowsCodes() {
        #expect(ServerFault(rawValue: FailedChecks.degradedMirror) == .mirrorDegraded)
        let codes = [FailedChecks.missingMigrationAddress, FailedChecks.sharedMigrationNetwork, FailedChecks.silentMigrationNetwork]

        #expect(codes.map { ServerFault(rawValue: $0) } == [.migrationAddressMissing, .migrationNetworkShared, .migrationNetworkSilent])
    }
}
