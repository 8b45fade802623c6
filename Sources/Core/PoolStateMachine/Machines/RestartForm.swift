import MachineLifecycle
import Placement
package import PoolModel
import VMConfigFile

/// A waiting machine as its automatic start would place it: without the parts that are lost, and that its guest can do without.
///
/// Only the start stores this form. So a machine loses nothing unless it runs because of that.
struct RestartForm {
    private(set) var machine: VirtualMachine
    /// The events of the start.
    private(set) var losses: [(kind: PoolEventKind, message: Message)] = []

    init(of machine: VirtualMachine, _ state: PoolState) {
        self.machine = machine
        if machine.status == .suspended, isMemoryLost(state) {
            self.machine.phase = .off(.stopped)
            losses.append((.machineSavedStateDiscarded, .savedMemoryGivenUp(vm: machine.name)))
        }
        // A guest that resumes expects its medium, and a new machine may need it for its installation.
        guard self.machine.status != .suspended, machine.lastServer != nil || machine.placement != nil else { return }
        for medium in state.lostMedia(of: machine) {
            eject(medium, state)
        }
    }

    // MARK: The memory

    /// Whether a suspended machine should not wait for the server of its saved state, as it would not if it ran there.
    static func hasLostServer(_ machine: VirtualMachine, _ state: PoolState) -> Bool {
        guard let server = machine.savedState.flatMap({ state.servers[$0.server] }), !server.isUp else { return false }
        if server.death != nil || server.isRemoved { return true }
        return (server.lease.fence != nil || server.lease.renewal == LeaseRenewal.none) && state.wouldProtect(machine)
    }

    private func isMemoryLost(_ state: PoolState) -> Bool {
        guard let awaited = machine.awaitedStart else { return false }
        // An agent that was killed during a resume may have deleted the file already.
        if awaited.doublings >= MachinePlacer.doublingsOfLongFault { return true }
        return Self.hasLostServer(machine, state) && state.placer.decidePlacement(for: machine).chosen == nil
    }

    // MARK: ISO files

    /// Empties the drives with this file, if the guest boots from a disk. Only the firmware of an hvm guest knows an empty drive.
    ///
    /// The path is removed as text, and the parser checks the result. A new canonical text would belong to the data format.
    private mutating func eject(_ medium: Volume, _ state: PoolState) {
        let path: String = state.path(of: medium)
        let text: String = machine.configuration.replacing(path, with: "")
        guard machine.requirements.domainType == .hvm, machine.requirements.disks.contains(where: \.access.isWritten),
            var expected = Self.settings(of: machine.configuration), (expected.boot ?? "c").hasPrefix("c")
        else { return }
        for index in expected.disks.indices where expected.disks[index].isCDROM && expected.disks[index].target == path {
            expected.disks[index].target = ""
        }
        guard text != machine.configuration, Self.settings(of: text) == expected else { return }
        machine.configuration = text
        machine.requirements.disks.removeAll { $0.path == path }
        let repository: RepositoryName? = state.repositories[medium.repository]?.name
        losses.append((.machineDeviceChanged, .mediumEjectedForRestart(vm: machine.name, volume: medium.name, repository: repository)))
    }

    private static func settings(of text: String) -> DomainSettings? {
        do throws(DomainConfigurationError) {
            return try DomainConfigurationText.parse(text, file: "vm.cfg").settings
        } catch {
            return nil
        }
    }
}

extension PoolState {
    /// The ISO files of a machine that no server reaches. A restart leaves them out if it can.
    package func lostMedia(of machine: VirtualMachine) -> [Volume] {
        guard context.decides(by: .restartEjectsLostMedium) else { return [] }
        return machine.requirements.disks.compactMap { disk -> Volume? in
            guard !disk.access.isWritten, let volume = volumes.at(disk.path), volume.kind == .iso else { return nil }
            return repositories[volume.repository].map(isUnreachable) == true ? volume : nil
        }
    }
}
