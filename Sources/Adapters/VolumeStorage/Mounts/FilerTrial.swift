import CLinuxFiles
import Glibc
import PoolModel

/// Tries on mounted storage what the pool will need. It leaves no file.
struct FilerTrial {
    private static let sample = [UInt8](repeating: 1, count: 4_096)

    let source: StorageSource
    let pool: PoolID

    func examine(_ point: String) throws(ConnectionFailure) -> StorageOffer {
        let name = Self.newName()
        defer { for ending in ["", ".link", ".clone"] { unlink("\(point)/\(name)\(ending)") } }
        let descriptor = open("\(point)/\(name)", O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            let code = errno
            let fault: ConnectionFault = [EACCES, EPERM, EROFS].contains(code) ? .denied : .other
            throw ConnectionFailure(fault: fault, detail: "root cannot create a file: \(SystemText.error(code))")
        }
        var status = stat()
        fstat(descriptor, &status)
        close(descriptor)
        // NFS 4 shows each owner as nobody if the filer has another ID domain.
        let hasOtherOwner: Bool = source.kind.takesDisks && status.st_uid != geteuid()
        guard !hasOtherOwner || Self.overridesModes(in: point) else {
            let detail: String = "root's new file belongs to user \(status.st_uid), and root lacks its rights: it needs no_root_squash"
            throw ConnectionFailure(fault: .denied, detail: detail)
        }
        do throws(StorageStop) {
            var offer: StorageOffer = try examine(name, in: point)
            if hasOtherOwner { offer.caveats.append(.otherOwner) }
            return offer
        } catch {
            let failure = error.asConnectionFailure(.unsuitable)
            throw ConnectionFailure(fault: failure.fault, detail: failure.detail.replacing(point, with: source.description))
        }
    }

    private func examine(_ name: String, in point: String) throws(StorageStop) -> StorageOffer {
        guard let root = try OpenFolder.open(point), let file = try root.open(name, O_RDWR) else { throw .system("open \(point)", ENOENT) }
        var offer = StorageOffer(address: source.description, content: .free, caveats: [.noDisks])
        offer.capacity = Mebibytes(Int(clamping: try Space(of: root).capacity >> 20))
        if let marker = try FolderEngine.marker(of: root)?.file {
            offer.content = marker.belongs(to: pool) ? .thisPool : .otherPool
            if offer.content == .otherPool { offer.detail = UniqueIdentifier(marker.pool ?? "")?.description ?? "" }
        }
        try file.write(Self.sample)
        try file.sync()
        guard source.kind.takesDisks else { return offer }
        _ = try root.link(name, as: name + ".link")
        // NFS does not tell which blocks two clones share.
        let canClone = try CloningTrials.clone(file, to: try root.make(name + ".clone"))
        offer.caveats = canClone ? [.fullReads] : [.fullCopies, .fullReads]
        guard Self.hasSample(file) else { throw .system("read its own data with direct I/O in \(point)", EIO) }
        return offer
    }

    /// Also false if no file can be written, for example on a full filer.
    static func readsOwnData(in point: String) -> Bool {
        let name = newName()
        defer { unlink("\(point)/\(name)") }
        do throws(StorageStop) {
            guard let file = try OpenFolder.open(point)?.make(name) else { return false }
            try file.write(sample)
            try file.sync()
            return hasSample(file)
        } catch { return false }
    }

    /// Only root can write into a folder without any permission. A file would prove nothing, because filers let its owner write it.
    /// chown(2) fails for root too if the ID domains differ.
    private static func overridesModes(in point: String) -> Bool {
        let folder: String = "\(point)/\(newName())"
        guard mkdir(folder, 0) == 0 else { return false }
        defer { rmdir(folder) }
        return overridesMode(of: folder)
    }

    /// The mount of a trial follows links, and a writer of the storage can put one in the place of the folder.
    static func overridesMode(of folder: String) -> Bool {
        let descriptor: Int32 = open(folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        // An inherited access list can replace the mode of a new folder.
        _ = fchmod(descriptor, 0)
        guard mkdirat(descriptor, "inner", 0o700) == 0 else { return false }
        _ = unlinkat(descriptor, "inner", AT_REMOVEDIR)
        return true
    }

    /// All servers try the storage at the same time.
    private static func newName() -> String { ".trial-\(UInt64.random(in: .min ... .max))" }

    /// Reads from the filer, and not from the cache.
    private static func hasSample(_ file: OpenFile) -> Bool {
        let block = UnsafeMutableRawBufferPointer.allocate(byteCount: sample.count, alignment: sample.count)
        defer { block.deallocate() }
        guard ovm_bypass_cache(file.descriptor) == 0 else { return false }
        return pread(file.descriptor, block.baseAddress, block.count, 0) == block.count && block.elementsEqual(sample)
    }
}
