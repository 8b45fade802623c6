package import AgentPorts
import DiskImages
package import PoolModel

/// The work on disk images that came from outside. It has a module of its own, because such images are hostile.
package protocol ImageWork: Sendable {
    /// Looks at an uploaded file.
    func inspect(_ path: String, name: String, isRaw: Bool) async throws(VolumeError) -> PackageContents

    /// Refuses a file that is no complete raw disk, or no complete ISO file.
    func requireKnownData(in path: String, name: String, isCD: Bool) async throws(VolumeError)

    /// The exact length of the disk that `convert` makes.
    func length(of member: PackageMember, in path: String) async throws(VolumeError) -> Int64

    /// Converts one disk image of a package to raw data.
    ///
    /// - Parameters:
    ///   - draft: a file that does not exist yet, or a block device that reads as zeros.
    ///   - scratch: the same for an unpacked copy of the image, if it needs one.
    func convert(
        _ member: PackageMember, of path: String, to draft: String, through scratch: String?, pace: (any WritePace)?,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws(VolumeError)
}

extension DiskImageTool: ImageWork {}
