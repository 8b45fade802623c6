package import AgentPorts
import Synchronization

/// A display that a client can only look at. It passes on the handshake and the requests for pictures (RFC 6143 §7), and ends at any other
/// message. So a look that the audit log calls a thumbnail has changed nothing in the guest.
package final class ViewOnlyDisplay: ConsoleStream {
    private let display: any ConsoleStream
    private let filter = Mutex(ViewerFilter())

    package init(_ display: any ConsoleStream) { self.display = display }

    package func read() async throws(ConsoleFailure) -> [UInt8]? { try await display.read() }
    package func close(_ cause: ConsoleFailure?) { display.close(cause) }

    package func write(_ bytes: [UInt8]) async throws(ConsoleFailure) {
        guard let allowed = filter.withLock({ $0.pass(bytes) }) else {
            let failure = ConsoleFailure.notAllowed(cause: "A thumbnail takes no input.")
            display.close(failure)
            throw failure
        }
        if !allowed.isEmpty { try await display.write(allowed) }
    }
}

/// Reads the bytes of a VNC client, and returns its whole messages.
struct ViewerFilter {
    private enum Stage {
        case version, security, start, messages
        /// Nothing more may follow.
        case closed
    }

    private static let mostEncodings = 64
    /// Of the pseudo-encodings only these: the size of the screen, and the last rectangle. Others switch on the clipboard or the sound.
    private static let pseudoEncodings: [Int32] = [-223, -224]

    private var stage = Stage.version
    private var rest: ArraySlice<UInt8> = []

    /// Returns the bytes for the display; nil if the client has sent something else than a viewer needs.
    mutating func pass(_ bytes: [UInt8]) -> [UInt8]? {
        rest = ArraySlice(Array(rest) + bytes)
        var passed: [UInt8] = []
        while !rest.isEmpty {
            guard let length = nextLength else { return nil }
            guard rest.count >= length else { break }
            guard let message = take(Array(rest.prefix(length))) else { return nil }
            passed += message
            rest = rest.dropFirst(length)
        }
        return passed
    }

    /// The bytes that the next message has at least. Nil for a message that is not allowed.
    private var nextLength: Int? {
        switch (stage, rest.first) {
        case (.version, _): return 12
        case (.security, _), (.start, _): return 1
        // SetPixelFormat, SetEncodings and FramebufferUpdateRequest.
        case (.messages, 0): return 20
        case (.messages, 2):
            guard rest.count >= 4 else { return 4 }
            let count = rest.dropFirst(2).prefix(2).reduce(0) { $0 << 8 | Int($1) }
            return count <= Self.mostEncodings ? 4 + 4 * count : nil
        case (.messages, 3): return 10
        default: return nil
        }
    }

    private mutating func take(_ message: [UInt8]) -> [UInt8]? {
        switch stage {
        case .version:
            stage = .security
            // Version 3.3 has another handshake.
            return ["RFB 003.007\n", "RFB 003.008\n"].contains { $0.utf8.elementsEqual(message) } ? message : nil
        case .security:
            // Only the type 1 needs no password.
            stage = message == [1] ? .start : .closed
            return message
        case .start:
            stage = .messages
            // Other viewers stay connected.
            return [1]
        case .messages: return message[0] == 2 ? Self.withoutExtensions(message) : message
        case .closed: return nil
        }
    }

    private static func withoutExtensions(_ message: [UInt8]) -> [UInt8] {
        let kept = stride(from: 4, to: message.count, by: 4).map { message[$0..<$0 + 4] }.filter { bytes in
            let number = Int32(bitPattern: bytes.reduce(0) { $0 << 8 | UInt32($1) })
            return (0...255).contains(number) || pseudoEncodings.contains(number)
        }
        return [2, 0, 0, UInt8(kept.count)] + kept.joined()
    }
}
