import AgentPorts
import Glibc
import PoolModel
package import VMConfigFile

/// A file of the server from which a machine boots. Its backup has it as one more image.
package enum BootFile: String, CaseIterable, Sendable {
    case kernel, ramdisk

    /// The name in the backup. No device has it.
    package var image: String { "boot-\(rawValue)" }

    package var setting: WritableKeyPath<DomainSettings, String?> { self == .kernel ? \.kernel : \.ramdisk }

    /// Nil unless the machine boots from such a file, and Xen does not install it.
    package func path(in settings: DomainSettings) -> String? {
        settings[keyPath: setting].flatMap { settings.ownBootFiles.contains($0) ? $0 : nil }
    }
}

/// The boot files of one backup. A file that the server cannot read must not keep the disks from being saved.
struct CapturedBootFiles {
    private(set) var images: [BackupImage] = []
    private(set) var isComplete: Bool = true
    private var open: [any Capture] = []

    init() {}

    /// - Parameter folders: see `CaptureRequest.allowedDiskPaths`.
    init(of settings: DomainSettings, allowing folders: [String], _ captures: any CapturePort) async {
        for file in BootFile.allCases {
            guard let path = file.path(in: settings) else { continue }
            var request: CaptureRequest = CaptureRequest(disks: [.path(StoragePath.normalized(path))], isRunning: false)
            request.allowedDiskPaths = folders
            do { open.append(try await captures.capture(request)) } catch {
                isComplete = false
                continue
            }
            var status: stat = stat()
            guard let captured = open.last?.images.first, captured.bytes > 0, stat(captured.path, &status) == 0,
                status.st_mode & S_IFMT == S_IFREG
            else {
                isComplete = false
                continue
            }
            var image: BackupImage = BackupImage(name: file.image, captured: captured)
            image.stamp(by: [UInt64(status.st_ino), UInt64(truncatingIfNeeded: status.st_ctim.tv_sec), UInt64(status.st_ctim.tv_nsec)])
            images.append(image)
        }
    }

    func end() async { for capture in open { await capture.end(.release) } }
}

extension BackupImage {
    /// Gives all data one stamp, so that later backups read the file only after a change.
    ///
    /// - Parameter proof: numbers of which each write changes at least one.
    mutating func stamp(by proof: [UInt64]) {
        let mixed: UInt64 = proof.reduce(0) { sum, number in
            var generator: SplitMix64 = SplitMix64(seed: sum ^ number)
            return generator.next()
        }
        stamps = stamps.map { $0 == 0 ? 0 : 1 + Int64(mixed >> 24) }
    }
}
