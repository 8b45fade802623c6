package import AgentPorts
import ConsoleStreams
import CXenLight
import Glibc
import NIOCore
import NIOPosix
package import PoolModel

extension XenHypervisor: ConsolePort {
    package func console(of domain: UInt32, _ kind: ConsoleKind) async throws(ConsoleFailure) -> any ConsoleStream {
        switch kind {
        case .text:
            let path = try await find("text console", of: domain) { context throws(XenFailure) in
                try self.terminal(of: domain, context)
            }
            guard let path else { throw .noConsole(cause: "The virtual machine has no text console.") }
            return try await PseudoTerminal.open(path)
        case .display, .thumbnail:
            let address = try await find("display", of: domain) { context throws(XenFailure) in
                try self.display(of: domain, context)
            }
            guard let address else { throw .noDisplay(cause: "The virtual machine has no display.") }
            return try await Self.connect(to: address)
        case .log: throw .faulty(cause: "A console log cannot be opened as a console. Report this as a bug in ovm.")
        }
    }

    package func consoleLog(of machine: VirtualMachineID, in pool: PoolID) async throws(ConsoleFailure) -> [UInt8] {
        try ConsoleLogFolder().tail(of: machine, in: pool)
    }

    package func tidyConsoleLogs(_ review: ConsoleLogReview) async { ConsoleLogFolder().tidy(review) }

    /// Runs `work` to find a console of a domain. A nil result means that it does not exist.
    private func find<Value: Sendable>(
        _ console: String, of domain: UInt32, _ work: @escaping @Sendable (XenContext) throws(XenFailure) -> Value?
    ) async throws(ConsoleFailure) -> Value? {
        do throws(HypervisorError) {
            return try await look("find the \(console) of domain \(domain)", work)
        } catch {
            throw ConsoleFailure(error)
        }
    }

    /// Returns the pseudo-terminal of the primary console. It belongs to xenconsoled for PV and PVH, and to the emulated serial port for
    /// HVM.
    private func terminal(of domain: UInt32, _ context: XenContext) throws(XenFailure) -> String? {
        try requireOwnership(of: domain, "show the console", context)
        let store = try XenStore(library)
        // Reject nodes that the guest can write. Such a guest could redirect an operator's keys to any terminal of Domain-0.
        for node in ["console/tty", "serial/0/tty"] {
            guard let permissions = store.permissions("/local/domain/\(domain)/\(node)") else { continue }
            guard OwnershipRecord.isOurs(permissions) else { return nil }
        }
        var path: UnsafeMutablePointer<CChar>?
        guard library.libxl.libxl_primary_console_get_tty(context.handle, domain, &path) == 0, let path else { return nil }
        defer { free(path) }
        return String(cString: path)
    }

    /// Returns the address of the domain's VNC server, which runs on this server.
    private func display(of domain: UInt32, _ context: XenContext) throws(XenFailure) -> DisplayPlace? {
        let socket = DisplaySocket(of: try requireOwnership(of: domain, "show the display", context))
        if socket.exists { return .socket(socket.path) }
        let store = try XenStore(library)
        let folder = "/local/domain/\(domain)/console"
        guard let permissions = store.permissions("\(folder)/vnc-port"), OwnershipRecord.isOurs(permissions),
            let port = store.number("\(folder)/vnc-port")
        else { return nil }
        // Reject a node that the guest can write. Such a guest could redirect a viewer to any address that this server can reach.
        if let permissions = store.permissions("\(folder)/vnc-listen"), !OwnershipRecord.isOurs(permissions) { return nil }
        let listen = store.bytes("\(folder)/vnc-listen", longest: 64).map { String(decoding: $0, as: UTF8.self) }
        return DisplayAddress(listen: listen, port: port).map { .network($0) }
    }

    private static func connect(to place: DisplayPlace) async throws(ConsoleFailure) -> any ConsoleStream {
        do {
            let address =
                switch place {
                case .socket(let path): try SocketAddress(unixDomainSocketPath: path)
                case .network(let address): try SocketAddress(ipAddress: address.host, port: address.port)
                }
            // NIO sets TCP_NODELAY by itself.
            return try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(.seconds(5)).connect(to: address)
            { channel in
                channel.eventLoop.makeCompletedFuture { try ChannelConsoleStream(on: channel, lostCause: nil) }
            }
        } catch {
            throw .lost(cause: "The virtual machine's VNC display does not answer.")
        }
    }
}

private enum DisplayPlace: Sendable {
    case socket(String)
    case network(DisplayAddress)
}

/// The address at which this server reaches a VNC server.
package struct DisplayAddress: Hashable, Sendable {
    package let host: String
    package let port: Int

    /// - Parameter listen: the listen address as stored by libxl, or nil if there is none.
    /// - Returns: nil if this is not a valid TCP address.
    package init?(listen: String?, port: Int) {
        guard (1...65_535).contains(port) else { return nil }
        self.port = port
        switch listen {
        case nil, "", "0.0.0.0", "::", "localhost": host = "127.0.0.1"
        case .some(let text):
            // A name would need a lookup, which could lead to another host.
            guard Self.isAddress(text) else { return nil }
            host = text
        }
    }

    private static func isAddress(_ text: String) -> Bool {
        var bytes = [UInt8](repeating: 0, count: 16)
        return inet_pton(AF_INET, text, &bytes) == 1 || inet_pton(AF_INET6, text, &bytes) == 1
    }
}
