import AgentPorts
import PoolModel

/// A temporary `dm-snapshot` of a running guest's disk, for storage that cannot clone.
///
/// Before the guest replaces a block, the kernel copies it to a store on this server. If the store is full, the kernel gives up the
/// snapshot, and the guest continues.
struct MapperSnapshot: StillDisk {
    private let guests: GuestDevices
    private let device: GuestDevices.Device
    private let original: OpenFile
    private let name: String
    private let folder: String
    /// The loop device of the store. It goes away with its last user, and the store with it.
    private let store: OpenFile
    let layout: OpenFile?

    init(of original: OpenFile, on device: GuestDevices.Device, _ guests: GuestDevices, token: String, stores: SnapshotStores)
        throws(StorageStop)
    {
        self.guests = guests
        self.device = device
        self.original = original
        // The guest's discards do not pass a snapshot, so the file gets no new holes.
        layout = try original.status().isFile ? original : nil
        let made: (file: OpenFile, folder: String) = try stores.make(for: original)
        folder = made.folder
        store = try LoopDevices.attach(made.file)
        name = DeviceSnapshots.name(of: device, token: token)
    }

    var path: String { guests.snapshots.path(of: name, among: guests) ?? "/dev/mapper/\(name)" }
    var dependsOnPlacement: Bool { true }

    func take() throws(StorageStop) {
        try guests.snapshots.take(name, of: device, store: store.path, chunkSectors: SnapshotStores.chunkBytes / 512, among: guests)
    }

    func confirm() throws(StorageStop) {
        guard try guests.snapshots.seeWrites(of: device, among: guests) else {
            throw .other("The machine has stopped or released \(original.path) while the disk was read. Try again.")
        }
        guard try !guests.snapshots.isValid(name, among: guests) else { return }
        throw .failed(
            VolumeError(
                .full,
                """
                The temporary snapshot of \(original.path) is lost, because its store of \(Mebibytes(wholeIn: try store.length())) is full \
                or has failed. The guest was not affected. Try again when the guest writes less, or make more space in \(folder).
                """))
    }

    func release() throws(StorageStop) { guests.snapshots.end(name, among: guests) }
}
