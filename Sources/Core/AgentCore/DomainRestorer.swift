import PoolModel

/// A service of this server that starts domains after a boot, without the pool.
///
/// After a boot, the pool regards the server's machines as ended, and may start them on other servers. If the service restored such a
/// machine, the machine would run twice, on the same disks.
package struct DomainRestorer: Hashable, Sendable {
    package let name: String
    /// The command that keeps the service from starting and from saving domains. It stops nothing now. Nil if the service is switched off
    /// but still restores domains.
    package let switchOffCommand: String?

    package init(name: String, switchOffCommand: String?) {
        self.name = name
        self.switchOffCommand = switchOffCommand
    }

    /// The reason why a server may not open a session yet, and what to do.
    func blockedReason(on server: ServerName) -> Message {
        guard let switchOffCommand else {
            return .waitingForRestorer(service: name)
        }
        return .restorerEnabled(server: server, service: name, command: switchOffCommand)
    }
}
