import AgentPorts
import CLinuxFiles
import Glibc
import PoolModel

/// A temporary `dm-snapshot` of a running guest's disk, for storage that cannot clone.
///
/// Before the guest replaces a block, the kernel copies it to a store on this server. If the store is full, the kernel gives up the
/// snapshot, and the guest continues.
struct MapperSnapshot: StillDisk {
    /// The unit of the copies.
    private static let chunkBytes: Int64 = 64 << 10
    private static let smallestStore: Int64 = 32 << 20

    private let guests: GuestDevices
    private let device: GuestDevices.Device
    private let original: OpenFile
    private let name: String
    private let folder: String
    /// The loop device of the store. It goes away with its last user, and the store with it.
    private let store: OpenFile
    let layout: OpenFile?

    init(of original: OpenFile, on device: GuestDevices.Device, _ guests: GuestDevices, token: String, folder: String) throws(StorageStop) {
        self.guests = guests
        self.device = device
        self.original = original
        self.folder = folder
        // The guest's discards do not pass a snapshot, so the file gets no new holes.
        layout = try original.status().isFile ? original : nil
        store = try Self.makeStore(for: original, in: .local(folder))
        name = DeviceSnapshots.name(of: device, token: token)
    }

    /// The store gets its space at once, and leaves most of the free space. The pool's log may be on the same file system.
    private static func makeStore(for original: OpenFile, in folder: OpenFolder) throws(StorageStop) -> OpenFile {
        let space = try Space(of: folder)
        let whole = (try original.length() / chunkBytes + 2) * chunkBytes
        let bytes = min(whole, (space.free - min(space.capacity / 10, 8 << 30)) / 4 / chunkBytes * chunkBytes)
        guard bytes >= min(whole, smallestStore) else {
            throw .failed(
                VolumeError(
                    .full,
                    """
                    \(SystemText.thisServer) has too little space in \(folder.path) for a temporary snapshot of \(original.path) \
                    (\(Mebibytes(wholeIn: space.free)) free). Free some space there, or stop the machine first.
                    """))
        }
        let file = try folder.makeNameless()
        let code = posix_fallocate(file.descriptor, 0, off_t(bytes))
        guard code == 0 else { throw .system("allocate \(file.path)", code) }
        return try LoopDevices.attach(file)
    }

    var path: String { guests.snapshots.path(of: name, among: guests) ?? "/dev/mapper/\(name)" }
    var dependsOnPlacement: Bool { true }

    func take() throws(StorageStop) {
        try guests.snapshots.take(name, of: device, store: store.path, chunkSectors: Self.chunkBytes / 512, among: guests)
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
