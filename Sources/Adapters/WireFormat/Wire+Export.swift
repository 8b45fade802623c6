import PoolModel
import SwiftProtobuf

// Exports of machines.

extension WireField {
    fileprivate static func exportFormat(_ word: String) throws(WireError) -> ExportFormat {
        guard let format = ExportFormat(rawValue: word) else { throw .unknown("export.format") }
        return format
    }
}

extension WireExportedDisk {
    fileprivate init(_ disk: ExportedDisk) {
        self.init()
        (device, volume) = (disk.device, disk.volume.number)
    }

    fileprivate var model: ExportedDisk { ExportedDisk(device: device, volume: VolumeID(volume)) }
}

extension WireExportRequest {
    init(_ request: ExportRequest) {
        self.init()
        format = request.format.rawValue
        disks = request.disks.map { WireExportedDisk($0) }
        isUefi = request.isUEFI
        repository = WireField.text(request.repository)
        if let known = request.guest { guest = WireExportedGuest(known) }
    }

    func model() throws(WireError) -> ExportRequest {
        var request = ExportRequest(
            try WireField.exportFormat(format), disks: disks.map(\.model), to: try WireField.repository(repository), isUEFI: isUefi)
        request.guest = hasGuest ? guest.model : nil
        return request
    }
}

extension WireExportedGuest {
    fileprivate init(_ guest: ExportedGuest) {
        self.init()
        uuid = WireUuid(guest.uuid)
        system = guest.system?.rawValue ?? ""
        networks = guest.networks
        unplugged = guest.unplugged
        domainType = guest.domainType.rawValue
    }

    fileprivate var model: ExportedGuest {
        var guest = ExportedGuest(
            uuid: uuid.model, system: GuestSystem(rawValue: system), networks: networks,
            domainType: DomainType(rawValue: domainType) ?? .hvm)
        guest.unplugged = unplugged
        return guest
    }
}

extension WireExportRecipe {
    init(_ recipe: ExportRecipe) {
        self.init()
        let hardware = recipe.hardware
        (format, disks) = (recipe.format.rawValue, recipe.disks.map { WireExportedDisk($0) })
        machineName = hardware.name.text
        addresses = hardware.addresses
        isUefi = hardware.isUEFI
        readsOriginal = recipe.readsOriginal
        (memoryMebibytes, virtualCpus) = (Int64(hardware.size.memory.count), Int64(hardware.size.virtualCPUs))
        if let known = hardware.guest { guest = WireExportedGuest(known) }
    }

    func model() throws(WireError) -> ExportRecipe {
        let size = MachineSize(
            memory: try WireField.size(memoryMebibytes, "export.memory_mebibytes"),
            virtualCPUs: try WireField.amount(virtualCpus, "export.virtual_cpus"))
        var hardware = ExportedHardware(
            name: try WireField.machineName(machineName, "export.machine_name"), size: size, addresses: addresses, isUEFI: isUefi)
        hardware.guest = hasGuest ? guest.model : nil
        var recipe: ExportRecipe = ExportRecipe(try WireField.exportFormat(format), disks: disks.map(\.model), hardware: hardware)
        recipe.readsOriginal = readsOriginal
        return recipe
    }
}

extension WireExportMark {
    init(_ mark: ExportMark) {
        self.init()
        (task, machine) = (mark.task.number, mark.machine.number)
        if let known = mark.format { format = known.rawValue }
        if let known = mark.device { device = known }
    }

    func model() throws(WireError) -> ExportMark {
        ExportMark(
            task: TaskID(task), machine: VirtualMachineID(machine), format: hasFormat ? try WireField.exportFormat(format) : nil,
            device: hasDevice ? device : nil)
    }
}
