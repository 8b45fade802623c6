import AgentPorts
import Glibc
import Synchronization
import SystemBasics

/// Files and folders whose names and sizes never change. `PieceView` explains the calls.
protocol FuseTree: Sendable {
    func size(of node: PieceView.Node) -> Int64?
    func time(of node: PieceView.Node) -> UInt64
    func entries(of node: PieceView.Node) -> [(name: String, node: PieceView.Node)]
    func find(_ name: String, in node: PieceView.Node) -> PieceView.Node?
    func read(_ node: PieceView.Node, at offset: Int64, into room: UnsafeMutableRawBufferPointer) throws(BackupError) -> Int
    /// Only a writable mount gets here.
    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(BackupError)
}

extension FuseTree {
    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(BackupError) { throw .system("write to a view", EROFS) }
}

/// Shows a `FuseTree` to one program, by the kernel's protocol for FUSE (fuse(4), version 7.31).
///
/// The program mounts the view in a mount namespace of its own. So the agent never sees the mount, and the mount ends with the program.
final class FuseServer: Sendable {
    private struct State {
        var requests: Int64 = 0
        var isReading = false
        var isDisconnected = false
        var failure: BackupError?
    }

    /// The numbers of the requests in linux/fuse.h.
    private enum Operation: UInt32 {
        case lookUp = 1, forget = 2, attributes = 3, open = 14, read = 15, write = 16, figures = 17, release = 18, flush = 25, start = 26
        case openFolder = 27, readFolder = 28, releaseFolder = 29, interrupt = 36, forgetMany = 42
    }

    private static let requestHeader = 40
    /// `struct fuse_write_in`
    private static let writeHeader = 40
    private static let answerHeader = 16
    private static let readBytes = 1 << 20
    /// The seconds for which the kernel may keep names and attributes. They never change.
    private static let validity: UInt64 = 86_400

    /// The connection to the kernel.
    let device: Int32
    private let view: any FuseTree
    private let state = Mutex(State())

    /// Starts the thread that answers. The caller must call `disconnect`.
    init(_ view: any FuseTree, device path: String) throws(BackupError) {
        self.view = view
        device = open(path, O_RDWR | O_CLOEXEC | O_NONBLOCK)
        guard device >= 0 else { throw .system("open \(path)") }
        guard SystemThread.start(name: "ovm.view", { self.serve() }) else { throw .system("start a thread", EAGAIN) }
    }

    deinit { if device >= 0 { close(device) } }

    /// The words that mount descriptor 3 on a folder, and then run the following words in that folder.
    static func launcher(on folder: String, isWritable: Bool = false) -> [String] {
        // The program must not keep the descriptor. Otherwise it would wait for ever for an agent that has died.
        let script = """
            mount -n -i -t fuse -o \(isWritable ? "rw" : "ro"),nosuid,nodev,noexec,fd=3,rootmode=40000,user_id=\(getuid()),\
            group_id=\(getgid()) ovm-backup "$0" && cd "$0" && exec "$@" 3<&-
            """
        // As a slave, the namespace does not keep file systems busy that the server unmounts.
        return ["unshare", "--mount", "--propagation", "slave", "sh", "-c", script, folder]
    }

    /// The number of requests so far. It stays 0 if the mount fails.
    var requests: Int64 { state.withLock { $0.requests } }
    var isReading: Bool { state.withLock { $0.isReading } }
    /// The error of a read or a write. That request has got no answer, because restic would go on and save a backup without the piece.
    var failure: BackupError? { state.withLock { $0.failure } }

    /// Lets all requests fail, also those that wait. It does not wait for the thread, which may hang in the storage.
    func disconnect() {
        state.withLock { $0.isDisconnected = true }
        // This closes the connection, but the thread keeps a number that no other file can get.
        let nothing = open("/dev/null", O_RDWR | O_CLOEXEC)
        dup2(nothing, device)
        _ = fcntl(device, F_SETFD, FD_CLOEXEC)
        close(nothing)
    }

    private func serve() {
        let request = UnsafeMutableRawBufferPointer.allocate(byteCount: 16 * 1_024, alignment: 8)
        let room = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.readBytes, alignment: 4_096)
        defer { for buffer in [request, room] { buffer.deallocate() } }
        while !state.withLock({ $0.isDisconnected }) {
            let count = read(device, request.baseAddress, request.count)
            guard count >= Self.requestHeader else {
                // The device reports an error to each poll before the mount and after it.
                var waiting = pollfd(fd: errno == EAGAIN ? device : -1, events: Int16(POLLIN), revents: 0)
                poll(&waiting, 1, waiting.fd < 0 ? 5 : 100)
                continue
            }
            state.withLock { $0.requests += 1 }
            answer(UnsafeRawBufferPointer(request), count: count, room)
        }
    }

    private func answer(_ request: UnsafeRawBufferPointer, count: Int, _ room: UnsafeMutableRawBufferPointer) {
        let unique = request.load(fromByteOffset: 8, as: UInt64.self)
        let node = Self.node(request.load(fromByteOffset: 16, as: UInt64.self))
        // Only writes and the two kinds of reads have these fields.
        let offset = Int64(clamping: request.load(fromByteOffset: Self.requestHeader + 8, as: UInt64.self))
        let size = min(Int(request.load(fromByteOffset: Self.requestHeader + 16, as: UInt32.self)), room.count)
        var (body, error) = ([UInt8](), Int32(0))
        switch Operation(rawValue: request.load(fromByteOffset: 4, as: UInt32.self)) {
        case .forget, .forgetMany, .interrupt: return
        case .start:
            // The flag is FUSE_MAX_PAGES, which allows reads of 256 pages.
            body = Self.short(7, 31, 0, 1 << 22, 0, 4_096, 1, 256) + Self.long(0, 0, 0, 0)
        case .lookUp:
            let name = String(decoding: request[Self.requestHeader..<count].prefix { $0 != 0 }, as: UTF8.self)
            if let found = view.find(name, in: node) {
                body = Self.long(Self.number(found), 0, Self.validity, Self.validity, 0) + attributes(of: found)
            } else {
                error = ENOENT
            }
        case .attributes: body = Self.long(Self.validity, 0) + attributes(of: node)
        // FOPEN_DIRECT_IO: the kernel does not cache the bytes.
        case .open: body = Self.long(0) + Self.short(1, 0)
        case .openFolder: body = Self.long(0, 0)
        case .readFolder: body = entries(of: node, from: Int(offset), size: size)
        case .figures: body = Self.long(0, 0, 0, 0, 0) + Self.short(4_096, 255, 4_096, 0) + Self.long(0, 0, 0)
        case .release, .releaseFolder, .flush: break
        case .read:
            state.withLock { $0.isReading = true }
            defer { state.withLock { $0.isReading = false } }
            do {
                let count = try view.read(node, at: offset, into: .init(rebasing: room[..<size]))
                send(unique, error: 0, UnsafeRawBufferPointer(rebasing: room[..<count]))
            } catch {
                state.withLock { $0.failure = $0.failure ?? error }
            }
            return
        case .write:
            let bytes = UnsafeRawBufferPointer(rebasing: request[..<count].dropFirst(Self.requestHeader + Self.writeHeader).prefix(size))
            do { try view.write(bytes, at: offset) } catch {
                state.withLock { $0.failure = $0.failure ?? error }
                return
            }
            body = Self.short(UInt32(bytes.count), 0)
        case nil: error = ENOSYS
        }
        body.withUnsafeBytes { send(unique, error: error, $0) }
    }

    /// The kernel refuses an answer only if its request is gone.
    private func send(_ unique: UInt64, error: Int32, _ body: UnsafeRawBufferPointer) {
        var header = Self.short(UInt32(Self.answerHeader + body.count), UInt32(bitPattern: -error)) + Self.long(unique)
        header.withUnsafeMutableBytes { header in
            let parts = [
                iovec(iov_base: header.baseAddress, iov_len: header.count),
                iovec(iov_base: UnsafeMutableRawPointer(mutating: body.baseAddress), iov_len: body.count),
            ]
            _ = writev(device, parts, 2)
        }
    }

    /// `struct fuse_attr`
    private func attributes(of node: PieceView.Node) -> [UInt8] {
        let size = view.size(of: node).map(UInt64.init)
        let (seconds, rest) = view.time(of: node).quotientAndRemainder(dividingBy: 1_000_000_000)
        let (nanoseconds, mode) = (UInt32(rest), size == nil ? S_IFDIR | 0o700 : S_IFREG | 0o600)
        return Self.long(Self.number(node), size ?? 0, ((size ?? 0) + 511) / 512, seconds, seconds, seconds)
            + Self.short(nanoseconds, nanoseconds, nanoseconds, mode, 1, getuid(), getgid(), 0, 4_096, 0)
    }

    /// As many of `struct fuse_dirent` as fit.
    private func entries(of node: PieceView.Node, from first: Int, size: Int) -> [UInt8] {
        var bytes: [UInt8] = []
        for (position, entry) in view.entries(of: node).enumerated().dropFirst(first) {
            let (name, kind) = (Array(entry.name.utf8), view.size(of: entry.node) == nil ? DT_DIR : DT_REG)
            var next = Self.long(Self.number(entry.node), UInt64(position + 1)) + Self.short(UInt32(name.count), UInt32(kind)) + name
            next += repeatElement(0, count: -name.count & 7)
            guard bytes.count + next.count <= size else { break }
            bytes += next
        }
        return bytes
    }

    /// The number of an inode has the kind, the disk and the position. The kernel only asks for numbers that it got from here.
    private static func number(_ node: PieceView.Node) -> UInt64 {
        switch node {
        case .root: 1
        case .file(let number): UInt64(1 << 48 | number)
        case .disk(let disk): UInt64(2 << 48 | disk << 32)
        case .folder(let disk, let number): UInt64(3 << 48 | disk << 32 | number)
        case .piece(let disk, let index): UInt64(4 << 48 | disk << 32 | index)
        }
    }

    private static func node(_ number: UInt64) -> PieceView.Node {
        let (disk, position) = (Int(number >> 32 & 0xFFFF), Int(number & 0xFFFF_FFFF))
        return switch number >> 48 {
        case 1: .file(position)
        case 2: .disk(disk)
        case 3: .folder(disk: disk, position)
        case 4: .piece(disk: disk, position)
        default: .root
        }
    }

    private static func long(_ values: UInt64...) -> [UInt8] { values.withUnsafeBytes { Array($0) } }
    private static func short(_ values: UInt32...) -> [UInt8] { values.withUnsafeBytes { Array($0) } }
}
