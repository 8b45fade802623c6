import AgentCore
import AgentPorts
import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import VMConfigFile

/// Exports of virtual machines. Their files are volumes, so `VolumeHandlers` lists and deletes them.
struct ExportHandlers: Handlers {
    static let routes = [
        Route(ExportAPI.exportMachine, exportMachine),
        Route(ExportAPI.downloadVolume, downloadVolume),
    ]

    let api: PoolAPI

    func exportMachine(_ request: APIRequest, _ wanted: ExportMachineRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        guard let format = ExportFormat(rawValue: wanted.format ?? ExportFormat.ova.rawValue) else {
            throw .badField("format", wanted.format ?? "", expected: "ova, qcow2 or raw")
        }
        let named = try wanted.repository.map { (name) throws(APIRefusal) in try References.repository(named: name) }
        let command = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) -> PoolCommand in
            let machine = try state.machine(atPath: request.parameter("name"))
            let settings = try ConfigurationEdit.presentSettings(of: machine)
            let disks = try Self.disks(wanted.disks, of: settings, machine.name.text, state)
            var export = ExportRequest(
                format, disks: disks.map { ExportedDisk(device: $0.device, volume: $0.volume.id) },
                to: named ?? .numbered(Self.repository(for: disks.map(\.volume), state)), isUEFI: settings.firmware == .uefi)
            let networks = machine.requirements.interfaces.map(\.bridge)
            export.guest = ExportedGuest(
                uuid: machine.uuid, system: settings.system, networks: networks, domainType: machine.requirements.domainType)
            export.guest?.unplugged = machine.requirements.interfaces.map(\.settings.isUnplugged)
            return .machine(.numbered(machine.id), .export(export))
        }.document
        return try await MachineActionHandlers(api: api).beginTask(command, request)
    }

    func downloadVolume(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await ExportDownload(api: api, request: request).answer()
    }

    /// The disks of an export, in the order of the vm.cfg. At least one.
    private static func disks(
        _ devices: [String]?, of settings: DomainSettings, _ machine: String, _ state: PoolView
    ) throws(APIRefusal) -> [(device: String, volume: Volume)] {
        let all = settings.disks.map { (disk: $0, volume: $0.hostPath.flatMap { state.volume(atPathOnServers: $0) }) }
            .filter { !$0.disk.isCDROM && $0.volume?.kind != .iso }
        guard !all.isEmpty else { throw withoutDisks(machine) }
        let known = all.map(\.disk.virtualDevice)
        if let wrong = devices?.isEmpty == true ? "" : devices?.first(where: { !known.contains($0) }) {
            throw .badField("disks", wrong, expected: "the device name of a disk of \(machine): \(known.joined(separator: ", "))")
        }
        var found: [(String, Volume)] = []
        for (disk, volume) in all where devices?.contains(disk.virtualDevice) ?? true {
            // QEMU serves the other formats, and the pool cannot hold the guest's writes to them.
            guard let volume, disk.format == .raw else {
                throw APIRefusal(
                    .conflict,
                    cause: """
                        The disk \(disk.virtualDevice) (\(APIRefusal.shown(disk.target))) cannot be exported, because it is not a raw disk \
                        that the pool manages.
                        """,
                    remedy: RemedyDocument(
                        text: "Export only the other disks, and copy this one by hand while the machine is off.",
                        commandLine: "Choose the other disks with `--disk`, and copy this one by hand while the machine is off."))
            }
            found.append((disk.virtualDevice, volume))
        }
        return found
    }

    /// A folder that one server sees together with the disks: that of the first disk if it has room, or else the roomiest one. Without
    /// such a folder, the state machine refuses the repository of the first disk with its reason.
    private static func repository(for disks: [Volume], _ state: PoolView) -> RepositoryID {
        let homes = disks.compactMap { state.repository($0.repository)?.place.identity }
        let folders = state.repositories.filter { repository in
            repository.place.kind.hasFiles && repository.job == nil
                && state.servers(seeing: repository).contains { $0.roles.contains(.utility) && homes.allSatisfy($0.sees) }
        }.map { (id: $0.id, free: state.space(of: $0)?.available ?? .zero) }
        let size = disks.reduce(Mebibytes.zero) { $0 + $1.size }
        let chosen = folders.first { $0.id == disks[0].repository && $0.free >= size } ?? folders.max { $0.free < $1.free }
        return chosen?.id ?? disks[0].repository
    }

    static func withoutDisks(_ machine: String) -> APIRefusal {
        APIRefusal(
            .conflict, cause: "Virtual machine \(machine) has no disk to export.",
            remedy: RemedyDocument("Copy only its vm.cfg", command: "vm show \(machine) --config", action: "vm-config"))
    }
}
