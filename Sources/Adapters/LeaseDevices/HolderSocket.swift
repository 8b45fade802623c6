import Glibc
package import ServerEnvironment

/// The folder with the socket and the state of a holder. Only its owner can enter it.
package struct HolderFolder: Hashable, Sendable {
    package let path: String

    package init(path: String) { self.path = path }

    /// A real server keeps the files in memory, so that the holder needs no disk.
    package init(_ directory: DataDirectory, hypervisor: HypervisorKind) {
        path = hypervisor == .xen ? "/run/ovm-lease-holder" : "\(directory.path)/holder"
    }

    var socket: String { "\(path)/socket" }
    /// For `ovm agent thaw`. It gets each status, and any message on it asks for a thaw.
    var thawSocket: String { "\(path)/thaw" }
    var state: String { "\(path)/state" }
    /// Exists while the watchdog is armed. The scripts of the package look for it.
    var armedMark: String { "\(path)/armed" }
    var agent: String { "\(path)/agent" }
}

/// A local socket that keeps the limits of its messages (SOCK_SEQPACKET). No call waits.
enum HolderSocket {
    /// Enough for the UUIDs of 8,000 domains.
    static let longestMessage = 1 << 17

    /// Returns the descriptor, or nil.
    static func connect(to path: String) -> Int32? { open(path) { Glibc.connect($0, $1, $2) == 0 } }

    static func listen(at path: String) -> Int32? {
        unlink(path)
        return open(path) { bind($0, $1, $2) == 0 && chmod(path, 0o600) == 0 && Glibc.listen($0, 4) == 0 }
    }

    private static func open(_ path: String, _ attach: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Bool) -> Int32? {
        var address = sockaddr_un()
        guard path.utf8.count < MemoryLayout.size(ofValue: address.sun_path) else { return nil }
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let descriptor = socket(AF_UNIX, Int32(SOCK_SEQPACKET.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        let isAttached = withUnsafePointer(to: address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { attach(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size)) }
        }
        if !isAttached { close(descriptor) }
        return isAttached ? descriptor : nil
    }

    /// The message is lost if the other side does not read.
    static func send(_ bytes: [UInt8], on descriptor: Int32) {
        _ = Glibc.send(descriptor, bytes, bytes.count, Int32(MSG_DONTWAIT | MSG_NOSIGNAL))
    }

    /// Returns no bytes if no message waits, and nil after the end of the connection.
    static func receive(on descriptor: Int32, into buffer: inout [UInt8]) -> [UInt8]? {
        let count = recv(descriptor, &buffer, buffer.count, Int32(MSG_DONTWAIT))
        guard count > 0 else { return count < 0 && (errno == EAGAIN || errno == EINTR) ? [] : nil }
        return Array(buffer[..<count])
    }

    /// The process at the other end, if it belongs to the same user.
    static func peer(of descriptor: Int32) -> pid_t? {
        // struct ucred: the process, the user and the group.
        var credentials: (pid_t, uid_t, gid_t) = (0, 0, 0)
        var size = socklen_t(MemoryLayout.size(ofValue: credentials))
        return getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &credentials, &size) == 0 && credentials.1 == geteuid() ? credentials.0 : nil
    }
}
