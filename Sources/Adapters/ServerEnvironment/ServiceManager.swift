import Glibc

/// systemd, if it has started this process: sd_notify(3).
package enum ServiceManager {
    package static var isPresent: Bool { getenv("NOTIFY_SOCKET") != nil }

    /// Reports that the agent accepts requests. `systemctl start` waits for that. Does nothing without systemd.
    package static func reportReady() { send("READY=1") }

    /// Asks systemd to wait so long from now for the end of the agent, whatever its unit says.
    package static func extendTimeout(by time: Duration) { send("EXTEND_TIMEOUT_USEC=\(time.components.seconds * 1_000_000)") }

    private static func send(_ text: String) {
        guard let variable = getenv("NOTIFY_SOCKET") else { return }
        var name = Array(String(cString: variable).utf8)
        var address = sockaddr_un()
        guard !name.isEmpty, name.count < MemoryLayout.size(ofValue: address.sun_path) else { return }
        // The letter @ stands for the abstract namespace.
        if name[0] == UInt8(ascii: "@") { name[0] = 0 }
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
        let size = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        let message = Array(text.utf8)
        withUnsafePointer(to: address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { _ = sendto(descriptor, message, message.count, 0, $0, size) }
        }
    }
}
