import AgentPorts
import CLinuxFiles
import Glibc
import PoolModel

/// One way to keep a disk as it is at one moment. The initializer does all slow work, and `take` only the part that the guest waits for.
protocol StillDisk: Sendable {
    /// The raw image, after `finish`.
    var path: String { get }
    /// See `CapturedImage`.
    var dependsOnPlacement: Bool { get }
    /// A file that has data wherever the image has data. Nil if the holes are unknown.
    var layout: OpenFile? { get }

    func take() throws(StorageStop)

    /// Does the rest of `take`, while the guest runs again.
    func finish() throws(StorageStop)

    /// Finds the pieces with data, and with `comparing` those that have not changed since the base.
    func survey(bytes: Int64, comparing: Bool, _ stop: StopSign) throws(StorageStop) -> PieceSurvey

    /// See `CapturedImage`.
    func confirm() throws(StorageStop)

    /// Gives up the image if running machines need its space.
    func guardSpace() throws(StorageStop)

    /// Makes the image the base.
    func keep(_ stamps: [Int64], bytes: Int64) throws(StorageStop)

    func discardBase() throws(StorageStop)

    /// Deletes the image, unless it has become the base. `take` may have failed, or may not have run.
    func release() throws(StorageStop)
}

/// The facts that an engine needs for a `StillDisk`.
struct StillRequest {
    /// No other image has it.
    let token: String
    let isInUse: Bool
    /// Whether the device of a guest is suspended during `take`.
    let holdsGuest: Bool
    /// See `CaptureRequest`.
    let allowedDiskPaths: [String]
    let deltas: ThinDelta?
}

// Most storage has no base.
extension StillDisk {
    func survey(bytes: Int64, comparing: Bool, _ stop: StopSign) throws(StorageStop) -> PieceSurvey {
        PieceSurvey(data: try PieceSet(dataOf: layout, bytes: bytes, stop), tracking: .unsupported)
    }

    func finish() throws(StorageStop) {}
    func guardSpace() throws(StorageStop) {}
    func keep(_ stamps: [Int64], bytes: Int64) throws(StorageStop) {}
    func discardBase() throws(StorageStop) {}
    func release() throws(StorageStop) {}
}

/// A disk that no guest writes to. The image is the disk itself, so a start of its machine never waits. It makes the image invalid.
struct RestingDisk: StillDisk {
    private let file: OpenFile
    /// Nil for a block device, which does not show changes.
    private let change: Int64?

    init(_ file: OpenFile) throws(StorageStop) {
        self.file = file
        change = try file.status().isFile ? try file.changeTime() : nil
        // A file's time advances in steps of up to 10 ms. A write within the same step would not show.
        usleep(20_000)
        // Guests write past the cache of a block device.
        if change == nil { _ = posix_fadvise(file.descriptor, 0, 0, POSIX_FADV_DONTNEED) }
    }

    var path: String { file.processPath }
    var dependsOnPlacement: Bool { true }
    var layout: OpenFile? { change == nil ? nil : file }

    func take() throws(StorageStop) {}

    func confirm() throws(StorageStop) {
        guard let change, try file.changeTime() != change else { return }
        throw .other(
            "\(file.path) has changed while it was read, probably because a machine writes to it. Stop that machine, then try again.")
    }
}

extension OpenFile {
    /// The path under which child processes find the file, also if it has no name.
    var processPath: String { "/proc/\(getpid())/fd/\(descriptor)" }

    /// Opens a file or a block device for reading, and follows the links of the server's own disks.
    static func disk(at path: String) throws(StorageStop) -> OpenFile {
        try HostFolders.protect(path)
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)
        guard descriptor >= 0 else { throw .system("open \(path)", errno) }
        let file = OpenFile(descriptor: descriptor, path: path)
        var status = stat()
        guard fstat(descriptor, &status) == 0, [S_IFREG, S_IFBLK].contains(status.st_mode & S_IFMT) else {
            throw .other("\(path) is neither a file nor a block device. Correct the machine's disks (`ovm vm edit`).")
        }
        return file
    }

    /// Refuses a link or a device that a user has put into a folder for users. It asks the open file, so a swapped link does not help.
    func requireNoEscape(from folders: [String]) throws(StorageStop) {
        // All names in /dev are links and devices, and only the system makes them.
        guard !StoragePath.isBelow(path, "/dev"), let home = Self.innermost(of: folders, around: path) else { return }
        var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX))
        let count = readlink(processPath, &buffer, Int(PATH_MAX))
        let target = String(decoding: buffer.prefix(max(0, count)), as: UTF8.self)
        let found = Self.innermost(of: folders.compactMap(HostFolders.realPath), around: target)
        if try status().isFile, let found, found == HostFolders.realPath(home) { return }
        throw .other("\(path) leads to a file or a device that only administrators may attach. Ask one to attach it by its real path.")
    }

    private static func innermost(of folders: [String], around path: String) -> String? {
        folders.filter { StoragePath.isAt(path, orBelow: $0) }.max { $0.utf8.count < $1.utf8.count }
    }

    /// The time of the last change in nanoseconds (ctime). It comes from the file server, and not from this server's cache.
    func changeTime() throws(StorageStop) -> Int64 {
        var time: Int64 = 0
        guard ovm_change_time(descriptor, &time) == 0 else { throw .system("read \(path)", errno) }
        return time
    }
}

extension OpenFolder {
    /// Makes a file without a name. It goes away with its last user, also after a kill or a power cut.
    func makeNameless() throws(StorageStop) -> OpenFile {
        let descriptor = ovm_make_nameless(descriptor)
        if descriptor >= 0 { return OpenFile(descriptor: descriptor, path: "a temporary file in \(path)") }
        guard errno == EOPNOTSUPP || errno == EISDIR else { throw .system("create a file in \(path)", errno) }
        let name = ".temporary-\(UInt64.random(in: .min ... .max))"
        let file = try make(name)
        try remove(name)
        return file
    }

    /// Opens a private folder of this server, and makes it if it is missing.
    static func local(_ path: String) throws(StorageStop) -> OpenFolder {
        guard mkdir(path, 0o700) == 0 || errno == EEXIST else { throw .system("create the folder \(path)", errno) }
        guard let folder = try open(path) else { throw .system("open the folder \(path)", ENOTDIR) }
        return folder
    }
}
