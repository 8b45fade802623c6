package import AgentPorts
import ConsoleStreams
import Glibc
import NIOCore
import NIOPosix

/// The pseudo-terminal end that the agent reads console output from and writes input to.
package enum PseudoTerminal {
    private static let folder = "/dev/pts/"

    /// Opens a terminal in raw mode: all bytes pass unchanged, and no byte becomes a signal to the agent.
    ///
    /// The end of the terminal is a normal end of the console. xenconsoled or the device model closes it together with the domain.
    package static func open(_ path: String) async throws(ConsoleFailure) -> any ConsoleStream {
        guard path.hasPrefix(folder), Int(path.dropFirst(folder.count)) != nil else {
            throw .noConsole(cause: "The virtual machine has no serial console of the type `pty`.")
        }
        let descriptor = Glibc.open(path, O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw .lost(cause: "The virtual machine's console \(path) cannot be opened: \(String(cString: strerror(errno))).")
        }
        var settings = termios()
        guard tcgetattr(descriptor, &settings) == 0 else {
            let reason = String(cString: strerror(errno))
            close(descriptor)
            throw .lost(cause: "The virtual machine's console \(path) is not available: \(reason).")
        }
        cfmakeraw(&settings)
        tcsetattr(descriptor, TCSANOW, &settings)
        do {
            return try await NIOPipeBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .takingOwnershipOfDescriptor(inputOutput: descriptor) { channel in
                    channel.eventLoop.makeCompletedFuture { try ChannelConsoleStream(on: channel, lostCause: nil) }
                }
        } catch {
            close(descriptor)
            let reason = (error as? IOError).map { String(cString: strerror($0.errnoCode)) } ?? "\(error)"
            throw .lost(cause: "The virtual machine's console \(path) cannot be read: \(reason).")
        }
    }
}
