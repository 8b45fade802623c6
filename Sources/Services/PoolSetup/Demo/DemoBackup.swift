import APIClient
import APIDocuments
import OpenSSLTransport
import PoolModel

/// The part of the demonstration about backups: a target in a folder, a plan, and a machine with its first backup.
struct DemoBackup {
    private static let machine = "files01"
    /// The tag by which the plan selects its machines.
    private static let tag = (key: "backup", value: "nightly")

    let pool: DemoPool

    /// Backups need restic and FUSE, which the rest of the demonstration does not. So a failure only gets a sentence.
    func tell() async throws {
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
        let plan = AddBackupPlanRequest(name: "nightly", tags: ["\(Self.tag.key)=\(Self.tag.value)"])
        _ = try await pool.ask { try await $0.call(BackupAPI.addBackupPlan, body: plan) }
    }

    private func backUp() async throws {
        let name = Self.machine
        var request = CreateMachineRequest(name: name, memoryMiB: 256, virtualCPUs: 1, disks: [NewDiskRequest(sizeMiB: 256)])
        request.tags = ["\(Self.tag.key)=\(Self.tag.value)"]
        let created = try await pool.ask { try await $0.createMachine(request) }
        if let task = created.task { try await pool.awaitTask(task, of: name) }
        let start = try await pool.ask { try await $0.startMachine(name) }
        _ = try await pool.ask { try await $0.waitForTask(start.id) }
        _ = try await pool.ask { try await $0.call(BackupAPI.runBackupPlan, "nightly") }
        let result = try await pool.wait(for: "the backup of \(name)") {
            let status = try await pool.ask { try await $0.call(BackupAPI.listBackupStatus, query: ["vm": name]) }
            return status.elements.first?.results.first { $0.backup != nil || $0.fault != nil }
        }
        if let fault = result.fault { throw DemoError(fault.cause) }
        pool.say("The plan nightly has backed up \(name), which has the tag \(Self.tag.key)=\(Self.tag.value)")
    }
}
