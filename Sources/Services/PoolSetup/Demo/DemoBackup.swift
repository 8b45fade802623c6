import APIClient
import APIDocuments
import FoundationEssentials
import OpenSSLTransport
import PoolModel

/// The part of the demonstration about backups: a target in a folder, and a plan for all machines with its first run.
struct DemoBackup {
    let pool: DemoPool

    /// Backups need restic and FUSE, which the rest of the demonstration does not. So a failure only gets a sentence.
    func tell() async throws {
        guard FileManager.default.fileExists(atPath: "/usr/bin/restic") else {
            pool.say("The demo makes no backups, because restic is missing. To install it: apt install restic")
            return
        }
        do {
            try await addPlan()
            try await backUp()
        } catch let error as DemoError where !pool.settings.isOnce {
            pool.say("The demo continues without a backup. \(error.message)")
        }
    }

    private func addPlan() async throws {
        let (folder, key) = ("\(pool.settings.folder)/backups", Hexadecimal.encode(Cryptography.randomBytes(16)))
        var target = AddBackupTargetRequest(name: "vault", address: folder, key: key)
        target.create = true
        _ = try await pool.ask { try await $0.call(BackupAPI.addBackupTarget, body: target) }
        pool.say("The backup target vault is the folder \(folder), and its key is \(key)")
        var plan = AddBackupPlanRequest(name: "nightly", tags: [])
        plan.all = true
        _ = try await pool.ask { try await $0.call(BackupAPI.addBackupPlan, body: plan) }
    }

    /// All backups take half a minute. So a pool that stays waits only for web01, with which the tour in the manual begins.
    private func backUp() async throws {
        _ = try await pool.ask { try await $0.call(BackupAPI.runBackupPlan, "nightly") }
        let isOnce = pool.settings.isOnce
        let results = try await pool.wait(for: "the backups", timeout: .seconds(300), pause: .milliseconds(250)) {
            let status = try await pool.ask { try await $0.call(BackupAPI.listBackupStatus, query: ["vm": isOnce ? nil : "web01"]) }
            let results = status.elements.flatMap(\.results)
            return !results.isEmpty && results.allSatisfy { $0.backup != nil || $0.fault != nil } ? results : nil
        }
        if let fault = results.compactMap(\.fault).first { throw DemoError(fault.cause) }
        pool.say(
            "The plan nightly has backed up " + (isOnce ? "all virtual machines" : "web01. The other machines follow in the background"))
    }
}
