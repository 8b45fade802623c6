package import APIDocuments
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import PoolViews
package import VMConfigFile

/// A virtual machine as a snapshot has it: the source of a rollback or of a clone.
package struct PastMachine: Sendable {
    package let snapshot: MachineSnapshot
    private let present: VirtualMachine
    private let state: PoolView

    /// Nil if the reader does not see the machine.
    package init?(_ snapshot: MachineSnapshot, _ state: PoolView) {
        guard let machine = state.machine(snapshot.machine) else { return nil }
        self.snapshot = snapshot
        present = machine
        self.state = state
    }

    package init(_ name: String, of machine: VirtualMachine, _ state: PoolView) throws(APIRefusal) {
        guard let snapshot = state.snapshots(of: machine).last(where: { $0.name.text == name }) else {
            throw APIRefusal(PoolRefusal(.snapshotNotFound, .noSuchSnapshot(vm: machine.name, snapshot: SnapshotName(name))))
        }
        self.snapshot = snapshot
        present = machine
        self.state = state
    }

    package var document: SnapshotDocument {
        var document = SnapshotDocument(
            name: snapshot.name.text, id: snapshot.id.number, vm: present.name.text, status: snapshot.work == nil ? "ready" : "creating",
            consistency: snapshot.consistency.rawValue, createdAt: APITime(snapshot.createdAt))
        (document.description, document.expiresAt) = (snapshot.description, snapshot.expiresAt.map { APITime($0) })
        document.task = snapshot.work == nil ? nil : snapshot.id.number
        document.disks = snapshot.disks.compactMap { disk in
            state.volume(disk.volume).map {
                SnapshotDiskDocument(
                    name: disk.name.text, volume: $0.name.text, repository: state.repository($0.repository)?.name.text ?? "",
                    sizeMiB: $0.size.count)
            }
        }
        document.memoryMiB = snapshot.memory.flatMap { state.volume($0.volume)?.size.count }
        document.missingPaths = missingPaths
        return document
    }

    /// The warnings for a rollback or a clone.
    package var warnings: [Message] { missingPaths.map { Message.snapshotLacksFile(path: $0) } }

    /// The disks without a copy that were in a repository and are gone, normalized. Their paths may lead to anybody's data now.
    ///
    /// They can be writable, because a rollback keeps only the path of a shared or unfinished disk.
    private var missingPaths: [String] {
        let kept = Set((present.requirements.diskPaths + snapshot.disks.map(\.path)).map(StoragePath.normalized))
        return snapshot.requirements.disks.map { StoragePath.normalized($0.path) }.filter { path in
            !kept.contains(path) && !hasDisk(at: path) && state.repositories.contains { StoragePath.isBelow(path, $0.place.path(of: "")) }
        }
    }

    /// Another group may have got the disk since, or may have made a new volume with its name.
    private func hasDisk(at path: String) -> Bool {
        guard let volume = state.volume(atPathOnServers: path), volume.kind != .snapshot else { return false }
        let isOwn = Tenant(owner: volume.owner, group: volume.group) == Tenant(owner: present.owner, group: present.group)
        let isOfPool = volume.owner == nil && volume.group == nil
        return isOwn || volume.isApproved || (isOfPool && volume.createdAt <= snapshot.createdAt)
    }

    /// The settings of that moment, with the snapshot's own volumes as disks.
    package func settings() throws(APIRefusal) -> DomainSettings { try configuration(withDisksAt: try copies().map(state.path)).settings }

    /// - Parameter withMemory: nil restores the memory if the snapshot has it.
    package func rollback(keeping kept: SnapshotDefinition, withMemory: Bool?, _ review: HypervisorReview) throws(APIRefusal)
        -> RollbackDefinition
    {
        let restoresMemory = withMemory ?? (snapshot.memory != nil)
        guard !restoresMemory || snapshot.memory != nil && missingPaths.isEmpty else {
            throw APIRefusal(
                .conflict,
                cause: snapshot.memory == nil
                    ? "Snapshot \"\(snapshot.name)\" has no memory."
                    : "The memory in snapshot \"\(snapshot.name)\" needs \(APIRefusal.shown(missingPaths[0])), which was deleted or given away.",
                remedy: RemedyDocument(
                    text: "Roll back without the memory.",
                    commandLine: "Roll back without the memory: `ovm snapshot rollback \(present.name) \(snapshot.name) --no-memory`."))
        }
        var (names, paths) = ([VolumeName](), [String]())
        for copy in try copies() {
            // The name stays in that of the file. Another user must not be able to foresee it, and take it.
            let mark = MachineReading.randomIdentifier().description.prefix(8)
            let name = try VolumeReading.name("\(present.name.text.prefix(64))-r\(mark)-disk\(names.count + 1)")
            names.append(name)
            paths +=
                state.repository(copy.repository).map { [$0.place.path(of: VolumeKind.disk.file(named: name, in: $0.place.kind))] } ?? []
        }
        var edit = ChangeMachineRequest()
        edit.configuration = try ConfigurationEdit.keepingLimits(of: present, in: try configuration(withDisksAt: paths).text)
        let change = try ConfigurationEdit.change(edit, of: present, review).change
        return RollbackDefinition(
            target: snapshot.id, present: kept, volumes: names,
            change: ConfigurationChange(
                basis: change.basis, configuration: change.configuration, requirements: change.requirements, keepsDomain: restoresMemory,
                hostSettings: change.hostSettings))
    }

    private func copies() throws(APIRefusal) -> [Volume] {
        let volumes = snapshot.disks.compactMap { state.volume($0.volume) }
        guard snapshot.work == nil, volumes.count == snapshot.disks.count else {
            throw APIRefusal(PoolRefusal(.snapshotNotFound, .noSuchSnapshot(vm: present.name)))
        }
        return volumes
    }

    /// The vm.cfg of that moment. Its comments stay.
    ///
    /// - Parameter paths: one for each disk of the snapshot.
    private func configuration(withDisksAt paths: [String]) throws(APIRefusal) -> (text: String, settings: DomainSettings) {
        var past = present
        (past.configuration, past.requirements) = (snapshot.configuration, snapshot.requirements)
        let read = try ConfigurationEdit.presentConfiguration(of: past)
        let (new, missing) = (Dictionary(zip(snapshot.disks.map(\.path), paths)) { first, _ in first }, missingPaths)
        var settings = read.settings
        settings.disks = settings.disks.compactMap { disk in
            guard let path = disk.hostPath.map(StoragePath.normalized) else { return disk }
            var changed = disk
            changed.target = new[path] ?? (missing.contains(path) ? "" : disk.target)
            return changed.target.isEmpty && !disk.isCDROM ? nil : changed
        }
        var edits = [ValueEdit("disk", .list(settings.devices([]).prefix(settings.disks.count).map { .text($0.element) }))]
        let name = try ConfigurationEdit.presentSettings(of: present).name
        if name != settings.name { edits.append(ValueEdit("name", .text(name))) }
        return (try ConfigurationEdit.edited { () throws(DomainConfigurationError) in try read.setting(edits) }, settings)
    }
}
