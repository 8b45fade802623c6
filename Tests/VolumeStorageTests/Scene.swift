import AgentPorts
import DiskImages
import Foundation
import Glibc
import PoolModel

@testable import VolumeStorage

/// A folder that is deleted with this object.
final class TemporaryFolder: Sendable {
    let path: String

    init() throws {
        var template = Array("/tmp/ovm-volumes-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { throw POSIXError(.EACCES) }
        path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }
}

/// Pretends to convert disk images.
struct PretendedImages: ImageWork {
    /// Called with the path at which the converted disk must appear.
    let converting: @Sendable (String) async throws(VolumeError) -> Void
    /// Called with the name of each package.
    var inspecting: @Sendable (String) async -> Void = { _ in }

    init(converting: @escaping @Sendable (String) async throws(VolumeError) -> Void = { put("raw", at: $0) }) {
        self.converting = converting
    }

    func inspect(_ path: String, name: String, isRaw: Bool) async throws(VolumeError) -> PackageContents {
        await inspecting(name)
        guard read(path) != "hostile" else { throw VolumeError(.other, "The image is hostile. Use another one.") }
        return PackageContents(members: [PackageMember(name: name, format: .raw, length: 1, size: Mebibytes(1))])
    }

    func requireKnownData(in path: String, name: String, isCD: Bool) async throws(VolumeError) {
        guard read(path)?.hasPrefix("QFI") != true, read(path)?.hasPrefix("KDMV") != true else {
            throw VolumeError(.other, "It is a disk image. Use `ovm disk import`.")
        }
    }

    func length(of member: PackageMember, in path: String) async throws(VolumeError) -> Int64 { member.size.bytes(holding: member.length) }

    func convert(
        _ member: PackageMember, of path: String, to draft: String, through scratch: String?, pace: (any WritePace)?,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws(VolumeError) {
        try await converting(draft)
    }
}

/// The storage of one agent, with a repository in a folder.
struct Scene: Sendable {
    static let identity = UniqueIdentifier(high: 1, low: 2)

    let folder: TemporaryFolder?
    let place: RepositoryPlace
    var storage: VolumeStorage

    /// - Parameter path: the folder of an existing file system. Nil makes a temporary folder.
    init(
        _ images: PretendedImages = PretendedImages(), at path: String? = nil, _ change: (inout VolumeStorageSettings) -> Void = { _ in }
    ) async throws {
        folder = try path == nil ? TemporaryFolder() : nil
        place = RepositoryPlace(kind: .folder, location: path ?? folder?.path ?? "", identity: Self.identity)
        storage = Self.storage(images, change)
        guard let path else {
            _ = await storage.perform(.prepare(place), as: attempt(1), progress: { _ in })
            return
        }
        // The folder of a file system without a mount point seems to be "/", which cannot be prepared.
        write(#"{"identity": "\#(Self.identity)"}"#, to: path + "/.ovm-repository")
        for name in FolderEngine.kinds { mkdir("\(path)/\(name)", 0o700) }
    }

    static func storage(
        _ images: PretendedImages = PretendedImages(), pool: UInt64 = 4, _ change: (inout VolumeStorageSettings) -> Void = { _ in }
    ) -> VolumeStorage {
        var settings = VolumeStorageSettings()
        change(&settings)
        return VolumeStorage(pool: UniqueIdentifier(high: 3, low: pool), images: images, settings: settings)
    }

    func volume(_ file: String, number: UInt64 = 1) -> VolumePlace { VolumePlace(repository: place, file: file, label: label(number)) }
    func path(_ file: String) -> String { "\(place.location)/\(file)" }

    @discardableResult
    func perform(_ operation: StorageOperation, _ attempt: StorageAttempt) async -> StorageOperationResult {
        await storage.perform(operation, as: attempt, progress: { _ in })
    }

    /// All names in a folder of the repository, also hidden ones.
    func names(_ folder: String = "disks") -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: path(folder))) ?? []).sorted()
    }
}

/// The label of the volume with this number. Its entry in the bin is `7-NUMBER-web`.
func label(_ number: UInt64) -> VolumeLabel {
    guard let name = VolumeName("web") else { preconditionFailure("the name is valid") }
    return VolumeLabel(identity: UniqueIdentifier(high: 7, low: number), name: name, kind: .disk)
}

/// The lane of a copy that touches no repository.
func freeLane() -> CopyLane { Scene.storage().lane(of: TaskID(1), from: nil, to: nil) }

func attempt(_ job: UInt64, _ number: Int = 1) -> StorageAttempt { StorageAttempt(job: TaskID(job), number: number) }

func write(_ text: String, to path: String) { _ = FileManager.default.createFile(atPath: path, contents: Data(text.utf8)) }
/// Makes a file, or writes to the beginning of a device.
func put(_ text: String, at path: String) {
    let descriptor = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
    _ = Glibc.write(descriptor, text, text.utf8.count)
    close(descriptor)
}

func read(_ path: String) -> String? { FileManager.default.contents(atPath: path).map { String(decoding: $0, as: UTF8.self) } }
func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

func status(_ path: String) -> stat {
    var status = stat()
    lstat(path, &status)
    return status
}

extension StorageOperationResult {
    /// The cause of a failure.
    var cause: String? {
        guard case .failed(let cause) = self else { return nil }
        return cause["text"]?.description
    }
}
