/// The settings of the demonstration.
package struct DemoSettings: Sendable {
    /// The number of servers, 1 to 9.
    package let servers: Int
    /// The absolute path of the demonstration's folder.
    package let folder: String
    /// The path of this program.
    package let executable: String
    package var isOnce = false
    package var isDetached = false
    package var hasHolders = true
    /// Whether the demonstration cuts the power of a server. That needs three servers with holders.
    package var cutsPower = false
    /// Whether the demonstration adds a backup target and a plan, and makes backups.
    package var backsUp = false
    /// Whether the pool has only ``DemoMachines``, with a constant load.
    package var isSmall = false

    package static let serverCounts = 1...9

    package init(servers: Int, folder: String, executable: String) throws(DemoError) {
        guard Self.serverCounts.contains(servers) else {
            throw DemoError("The demo cannot run with \(servers) servers. Set --servers to a number from 1 to 9.")
        }
        // A Unix socket's path has at most 107 bytes (unix(7)), and the host's socket is below this folder.
        guard folder.utf8.count <= 70 else {
            throw DemoError("The path \(folder) is too long. Set --dir to a path of at most 70 bytes.")
        }
        self.servers = servers
        self.folder = folder
        self.executable = executable
    }
}
