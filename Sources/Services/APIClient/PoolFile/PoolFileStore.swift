import FoundationEssentials
import Glibc

/// A pool file that several commands can change at the same time.
///
/// Each change locks the file, reads it again, and changes only its own part. Otherwise a command that updates the list of servers could
/// restore a token that another command has just replaced.
package struct PoolFileStore: Sendable {
    package let path: String

    /// - Parameter path: the path of the file. Symbolic links are resolved, because a change would replace the link by a file.
    package init(path: String) { self.path = URL(filePath: path).resolvingSymlinksInPath().path }

    package func read() throws(PoolFileError) -> PoolFile { try PoolFile(path: path) }

    /// Changes the file atomically. After a crash the file is either the old or the new one.
    package func change(_ edit: (inout PoolFile) -> Void) throws(PoolFileError) {
        // The lock is on the folder, because each change replaces the file.
        let folder = open(URL(filePath: path).deletingLastPathComponent().path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw unwritable }
        defer { close(folder) }
        while flock(folder, LOCK_EX) != 0 {
            guard errno == EINTR else { throw unwritable }
        }
        let before = try read()
        var file = before
        edit(&file)
        if file != before { try file.write(to: path) }
    }

    private var unwritable: PoolFileError { .unwritable(path: path, cause: String(cString: strerror(errno))) }
}
