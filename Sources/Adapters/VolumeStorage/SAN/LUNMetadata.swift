import Glibc
import PoolModel
import SystemBasics

/// The program `lvm`, for one LUN. It only reads and writes the metadata, and makes no device.
struct LUNMetadata: Sendable {
    enum Content {
        case blank
        case repository(LUNGroup)
        case foreign(signature: String)
    }

    let device: String
    /// LVM changes only a group that has this system ID.
    let pool: PoolID
    let settings: VolumeStorageSettings

    /// Returns nil if the LUN has no group of a pool. A reader without the lock can meet half-written metadata, so it retries.
    func group() throws(StorageStop) -> LUNGroup? {
        let options = ["--foreign", "--readonly", "--segments", "--reportformat", "json", "--units", "b", "--nosuffix", "--options"]
        let command = arguments(["pvs"] + options + [LUNGroup.fields, device])
        for round: UInt32 in 0..<4 {
            usleep(round * 50_000)
            let answer = SANProgram(path: settings.lvm, debianPackage: "lvm2").run(command, within: SANProgram.longTime)
            guard answer.status >= 0 else { throw .san("read \(device)", answer.errors) }
            if answer.status == 0, let group = LUNGroup(report: answer.output) { return group }
        }
        return nil
    }

    /// A damaged group counts as foreign, so it is never initialised again.
    func content() throws(StorageStop) -> Content {
        try requireAnswer()
        let listing = try SANProgram.wipefs.output(["--no-act", "--noheadings", "--output", "TYPE", device], to: "read \(device)")
        let signatures = Set(listing.split(whereSeparator: \.isWhitespace)).sorted()
        guard !signatures.isEmpty else { return .blank }
        // A guest can write any signature to the end of the LUN.
        if signatures.contains("LVM2_member"), let group = try group() { return .repository(group) }
        return .foreign(signature: signatures.joined(separator: ", "))
    }

    /// Empties the cache of the device, which can hide a new signature, and reads a block. On a multipath device it waits for a path.
    func requireAnswer() throws(StorageStop) { _ = try OpenFile.device(at: device, writable: false).read(limit: 4_096) }

    /// Runs a command that changes the metadata. No time limit ends it, because its write may still be on the way.
    ///
    /// - Parameter lock: the file of `MetadataLock`. It serves as LVM's streams, because LVM closes all other files.
    func change(_ command: [String], under lock: OpenFile) throws(StorageStop) {
        try lock.setLength(0)
        let streams = ProgramStart.Streams.descriptors(input: lock.descriptor, output: lock.descriptor, errors: lock.descriptor)
        let program = ProgramStart(path: settings.lvm, arguments: arguments(command), environment: ["LC_ALL=C"], streams: streams)
        guard program.run() != 0 else { return }
        throw .san("change the LUN", SANProgram.reason(in: String(decoding: try lock.read(limit: 1_024), as: UTF8.self)))
    }

    /// `issue_discards` would undo the clearing of the extents by which a volume grows.
    private func arguments(_ command: [String]) -> [String] {
        let configuration = """
            global{system_id_source="lvmlocal" use_lvmlockd=0 notify_dbus=0} local{system_id="\(pool)"} report{time_format="%s"} \
            devices{issue_discards=0 multipath_component_detection=0 md_component_detection=0 obtain_device_list_from_udev=0 \
            filter=["a|.*|"] global_filter=["a|.*|"]} backup{archive=0 backup_dir="\(settings.sanConfiguration)/lvm/backup"}
            """
        return command + ["--devices", device, "--nolocking", "--driverloaded", "n", "--config", configuration]
    }
}
