import MachineLifecycle
import PoolModel

/// Keeps other servers from writing to a disk on a SAN or in Ceph while it moves without a mirror.
///
/// The copy sees only the writes of its own server, and an agent can miss a domain that somebody starts with `xl`. But such a domain needs
/// the device that an agent has made. So each server removes its device first, and the copy stays on one server.
enum DeviceRemoval {
    /// The servers that must remove their devices of a volume that no placed machine has.
    static func servers(for volume: Volume, _ state: PoolState) throws(Refused) -> [ServerID] {
        guard isNeeded(for: volume, state) else { return [] }
        // A backup makes its device only when it begins to read.
        let users: [VirtualMachineID] = Array(state.machines(having: volume))
        for job in state.backups.jobs where job.server != nil {
            guard job.work.disk == volume.id || job.work.machine.map(users.contains) == true else { continue }
            throw Refused(.volumeInUse, .diskMoveAwaitsBackup(volume: volume.name, task: job.id))
        }
        // A server that is fenced or declared dead writes to no disk.
        let servers: [Server] = state.activeServers.filter { !$0.isWitness && $0.boot != nil && $0.lease.fence == nil && $0.death == nil }
        for server in servers {
            if let cause: Message = silence(of: server.id, volume, state) { throw Refused(.volumeInUse, cause) }
        }
        return servers.map(\.id).sorted()
    }

    private static func isNeeded(for volume: Volume, _ state: PoolState) -> Bool {
        state.context.decides(by: .moveRemovesDevices) && volume.kind == .disk
            && state.repositories[volume.repository]?.place.kind.needsActivation == true
    }

    private static func silence(of server: ServerID, _ volume: Volume, _ state: PoolState) -> Message? {
        let view: ServerView = state.directory[server]
        return view.isHeard ? nil : .diskMoveNeedsServer(volume: volume.name, server: view.name, remedy: view.remedyOfSilence)
    }

    /// Ends the moves that have lost a server. That can happen with many commands, so this runs after each one.
    static func follow(_ command: PoolCommand, _ state: inout PoolState) {
        guard !state.storageJobs.isEmpty else { return }
        let jobs: [StorageJob] = state.storageJobs.values.filter { $0.moveStep?.source != nil }.sorted { $0.id < $1.id }
        for job in jobs {
            guard let step: DiskMoveStep = job.moveStep, let volume: Volume = step.source.flatMap({ state.volumes[$0] }),
                isNeeded(for: volume, state)
            else { continue }
            var failure: Message?
            if let server: ServerID = step.deviceServer {
                // The step writes nothing, so the job can leave a silent server.
                failure = silence(of: server, volume, state)
            } else if let server: ServerID = job.onlyServer {
                // That server has a device now, which nobody has watched since the end of its session.
                var hasNewSession: Bool = false
                if case .hello(let hello) = command { hasNewSession = hello.server == server }
                if hasNewSession || job.server != server { failure = .diskMoveLostServer(server: state.directory[server].name) }
            } else if job.server != nil {
                state.storage.change { $0.jobs.store(job.bound(to: job.server)) }
            }
            guard let failure else { continue }
            state.storage.endStep(step, of: job, job.isCancelled ? .cancelled : .failed(cause: failure), state.surroundings, &state.context)
        }
    }
}

extension StorageJob {
    /// The job of a move, with another `onlyServer`.
    func bound(to only: ServerID?) -> StorageJob {
        StorageJob(
            id: id, subject: subject, nextSubjects: nextSubjects, server: server, attempt: attempt, isCancelled: isCancelled,
            onlyServer: only, failure: failure)
    }
}
