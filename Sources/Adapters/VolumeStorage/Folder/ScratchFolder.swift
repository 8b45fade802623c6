import AgentPorts
import DiskImages

/// A folder for one small file that another program makes. It is deleted with this object.
struct ScratchFolder: Sendable {
    private static let limit = 64 << 20
    private static let name = "image"

    private let folder: TemporaryFolder
    var file: String { "\(folder.path)/\(Self.name)" }

    init() throws(StorageStop) {
        do throws(VolumeError) { folder = try TemporaryFolder(later: [Self.name]) } catch { throw .failed(error) }
    }

    func read() throws(StorageStop) -> [UInt8] {
        guard let bytes = try OpenFolder.open(folder.path)?.read(Self.name, limit: Self.limit) else {
            throw .other(
                """
                The server wrote the machine's first-boot settings to a temporary file, but cannot read them back. Check the server's \
                temporary folder (by default /tmp), then try again.
                """)
        }
        return bytes
    }
}
