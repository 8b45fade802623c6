import APIClient
import APIDocuments

/// Removes the objects of one run. It finds them by their mark, so it needs nothing else of the run, and any server can do it.
struct Remover {
    private static let timeLimit: Duration = .seconds(120)

    private let client: PoolClient
    private let clients: PoolClients
    private let mark: SelfTestMark

    init(_ client: PoolClient, _ clients: PoolClients, _ mark: SelfTestMark) {
        self.client = client
        self.clients = clients
        self.mark = mark
    }

    /// Returns nil if nothing is left.
    func remove() async -> Finding? {
        var obstacle: (any Error)?
        let isClean: Bool?
        do {
            isClean = try await poll(for: Self.timeLimit, every: .milliseconds(400)) {
                do { return try await removeSome() ? true : nil } catch { obstacle = error }
                return nil
            }
        } catch {
            isClean = nil
        }
        guard isClean == nil else { return nil }
        let reason: String = obstacle.map { " " + Finding($0, code: "").cause } ?? ""
        return Finding(
            "leftovers", "Some objects whose names begin with \"\(mark.name(""))\" are left.\(reason)",
            remedy: "The pool removes them by itself as soon as their servers and their storage answer.")
    }

    /// Returns true if it has found nothing. An object that cannot be removed holds up no other one.
    private func removeSome() async throws -> Bool {
        let machines: [MachineDocument] = try await client.readAll(API.listMachines, query: ["tag": mark.tag]).elements.filter {
            mark.isIn($0.name) && $0.owner == nil && $0.group == nil
        }
        let volumes: [VolumeDocument] = try await client.readAll(API.listVolumes).elements.filter {
            mark.isIn($0.name) && $0.owner == nil && $0.group == nil
        }
        let names: Set<String> = Set(machines.map(\.name) + volumes.map(\.name))
        guard !names.isEmpty else { return true }
        let tasks: [TaskDocument] = try await client.tasks().elements.filter { !$0.hasEnded && names.contains($0.target) }
        var obstacle: (any Error)?
        for task in tasks where !task.kind.hasPrefix("delete") && task.kind != "stop" {
            do { _ = try await client.cancelTask(task.id) } catch { obstacle = error }
        }
        for machine in machines {
            do { try await remove(machine, during: tasks.filter { $0.target == machine.name }) } catch { obstacle = error }
        }
        for volume in volumes where machines.isEmpty && volume.status != "deleting" {
            do { _ = try await client.deleteVolume(volume.name) } catch { obstacle = error }
        }
        if let obstacle { throw obstacle }
        return false
    }

    /// The machine goes last, because a later attempt finds its backups and its server's maintenance only through it.
    private func remove(_ machine: MachineDocument, during tasks: [TaskDocument]) async throws {
        for tag in try await client.tags(of: machine.name).tags where tag.key == SelfTestMark.maintenanceKey {
            // The server may have got another name, or may have left the pool.
            let servers: [ServerDocument] = try await client.readAll(API.listServers).elements
            if let server = servers.first(where: { String($0.id) == tag.value }) { try await release(server.name) }
            try await client.deleteTag(tag.key, of: machine.name)
        }
        guard machine.server == nil else {
            if !tasks.contains(where: { $0.kind == "stop" }) { _ = try await client.stopMachine(machine.name, force: true) }
            return
        }
        guard tasks.isEmpty else { return }
        try await removeBackups(of: machine)
        _ = try await client.deleteMachine(machine.name, withDisks: true)
    }

    /// The stall ends first. Otherwise the empty server would get the next start, and the watchdog would reset that machine.
    private func release(_ server: String) async throws {
        do { _ = try await clients.take(SelfTestStepRequest(.resume, of: mark.id), on: server) } catch {
            // A server that is down gets no machine, and its next agent ends the stall.
            if try await client.server(server).isReachable { throw error }
        }
        _ = try await client.call(API.endMaintenance, server)
    }

    private func removeBackups(of machine: MachineDocument) async throws {
        let status: Page<BackupStatusDocument> = try await client.call(BackupAPI.listBackupStatus, query: ["vm": machine.name])
        guard status.elements.contains(where: { $0.results.contains { $0.backup != nil } }) else { return }
        let list: BackupListDocument = try await client.readAll(BackupAPI.listBackups, query: ["vm": machine.uuid])
        let own: [BackupDocument] = list.backups.filter { $0.otherPool == nil && mark.isIn($0.name) }
        if own.isEmpty, let fault = list.faults.first { throw TaskFailure(cause: fault.cause, remedy: fault.remedy) }
        for backup in own {
            let done: DoneDocument = try await client.call(BackupAPI.deleteBackup, backup.id, query: ["force": "true"])
            try await client.complete(done.task, within: Self.timeLimit)
        }
    }
}
