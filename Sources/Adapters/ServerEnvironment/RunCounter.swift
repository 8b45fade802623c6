import FoundationEssentials
import Glibc
import SystemBasics

/// Detects a data directory that was restored from a copy (hazard B15). The same number is stored in the directory and beside it, and it
/// only grows.
///
/// An agent on such a directory would have forgotten votes and writes that it acknowledged. The number grows at each start of the agent,
/// and each minute while it runs. Otherwise a copy from the current run would not be detected.
package struct RunCounter: Hashable, Sendable {
    private let directory: DataDirectory
    private var innerFile: String { "\(directory.path)/runs" }
    private var outerFile: String { "\(directory.runsFolder)/runs" }

    private static let longestFile = 32
    /// The largest number. It prevents an overflow, and counting never reaches it.
    private static let greatest: UInt64 = 1 << 62
    private static let interval = Duration.seconds(60)

    package init(of directory: DataDirectory) { self.directory = directory }

    /// Starts a run of the agent.
    ///
    /// - Parameter server: the server's name in the pool, for the error.
    /// - Throws: `.outdated` if the directory is older than its last run.
    package func beginRun(server: String) throws(EnvironmentError) {
        let (inner, outer) = (try read(innerFile), try read(outerFile))
        guard inner >= outer else { throw .outdated(path: directory.path, runs: directory.runsFolder, server: server) }
        try store(inner + 1)
    }

    /// Starts a directory that was just founded or joined. It is newer than any earlier directory.
    package func beginDirectory() throws(EnvironmentError) { try store(max(try read(innerFile), try read(outerFile)) + 1) }

    /// Continues to count while the agent runs, until the task is cancelled.
    ///
    /// - Parameter report: receives the error if the number could not be stored. The agent continues to run.
    package func keepCounting(report: (EnvironmentError) -> Void) async {
        while !Task.isCancelled {
            do { try await Task.sleep(for: Self.interval) } catch { return }
            do throws(EnvironmentError) { try store(try read(innerFile) + 1) } catch { report(error) }
        }
    }

    /// Prevents agents from starting on this directory again.
    package func retireDirectory() throws(EnvironmentError) {
        try makeFolder()
        try write(try read(innerFile) + 1, to: outerFile)
    }

    /// Writes the directory's own file first. After a crash between the two writes, the directory is ahead, which is always accepted.
    private func store(_ number: UInt64) throws(EnvironmentError) {
        try write(number, to: innerFile)
        try makeFolder()
        try write(number, to: outerFile)
    }

    private func makeFolder() throws(EnvironmentError) {
        let folder = directory.runsFolder
        guard mkdir(folder, 0o700) != 0, errno != EEXIST else { return }
        throw .system(operation: "create", path: folder, code: errno)
    }

    private func write(_ number: UInt64, to file: String) throws(EnvironmentError) {
        try directory.write(Array("\(min(number, Self.greatest))\n".utf8), to: file)
    }

    /// Reads a number.
    ///
    /// - Returns: 0 if the file does not exist, for example on a new disk.
    private func read(_ file: String) throws(EnvironmentError) -> UInt64 {
        guard FileManager.default.fileExists(atPath: file) else { return 0 }
        let text = String(decoding: try directory.read(file, limit: Self.longestFile), as: UTF8.self)
        guard let number = UInt64(text.withoutOuterSpaces), number <= Self.greatest else {
            throw .failed(
                cause: "The file \(file) is damaged, so ovm cannot check whether the data directory was restored from a backup.",
                advice: """
                    If you are sure that nobody restored the directory, reset the check with `rm -f \(innerFile) \(outerFile)`. If you are \
                    not sure, follow "Join a server again" in docs/how-to/disasters.md (or "Restore a pool", if this is the only server).
                    """)
        }
        return number
    }
}
