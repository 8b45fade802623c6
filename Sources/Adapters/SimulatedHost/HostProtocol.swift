import FoundationEssentials
import Glibc
import NIOCore

/// A request to a served host, as one line of JSON.
struct HostRequest: Codable, Sendable {
    /// The identifier that the answer repeats.
    let id: UInt64
    let call: HostCall
}

/// The requests that a served host accepts.
enum HostCall: Codable, Sendable {
    /// From now on, the host sends `changed` whenever domains may have changed.
    case subscribe
    case list
    case facts
    case usage
    case boot
    case hardware
    case perform(OperationDocument)
    /// Delivers the domain to the receive operation of this connection.
    case deliver(TravellingDocument)
    /// Cancels the send or receive operation of this connection. Closing the connection does the same.
    case cancelMove
    case control(SimulatedHostControl)
    /// After the answer, the connection is the domain's text console and no longer carries protocol lines.
    case attachText(domain: UInt32)
    /// The same for the domain's display.
    case attachDisplay(domain: UInt32)
    case consoleLog(machine: UInt64)
    /// Deletes the logs of domains that have gone.
    case deleteLogs(machines: [UInt64])
    case hold(HolderCall)
    /// The host ends its boot when this connection closes, or after 10 s. So the agent can end in order.
    case reboot
}

/// An answer or a notification of a served host, as one line of JSON.
struct HostAnswer: Codable, Sendable {
    /// The identifier of the request, or nil for a notification.
    let id: UInt64?
    let reply: HostReply
}

/// The answers of a served host.
enum HostReply: Codable, Sendable {
    case subscribed
    case domains([DomainDocument])
    case facts(FactsDocument)
    case usage([UsageDocument], domain0: SimulatedDomain0?)
    case boot(String)
    case hardware(String)
    /// The operation has ended. `failure` is a sentence if it failed.
    case performed(failure: String?)
    /// A send has ended. Deliver this domain to the other host.
    case sent(TravellingDocument)
    /// The delivery or cancellation was handled, even if there was no matching migration. The operation itself has its own answer.
    case moved
    /// The memory dump of a domain is in this file.
    case dumped(path: String)
    /// `refusal` is a sentence if nothing was done.
    case controlled(refusal: String?)
    case changed
    /// `refusal` is a sentence if nothing was attached.
    case attached(refusal: String?)
    /// The end of the log, or nil if no domain of this machine is known.
    case consoleLog(Data?)
    case logsDeleted
    case held(isDone: Bool)
    case rebooting
}

/// Reads and writes lines of JSON.
enum HostLine {
    /// Returns a value as one line with a line feed. JSON escapes line feeds inside texts.
    static func encode(_ value: some Encodable) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do {
            return Array(try encoder.encode(value)) + [UInt8(ascii: "\n")]
        } catch {
            preconditionFailure("a message of our own cannot be written as JSON: \(error)")
        }
    }

    /// Returns nil if the line does not contain such a value.
    static func decode<Value: Decodable>(_ type: Value.Type, from line: ByteBuffer) -> Value? {
        do {
            return try JSONDecoder().decode(type, from: Data(line.readableBytesView))
        } catch {
            return nil
        }
    }
}

/// Splits a stream of bytes into lines of limited length.
struct LineCutter: Sendable {
    private var buffer = ByteBuffer()
    /// The number of bytes in `buffer` that contain no line feed.
    private var searched = 0

    mutating func append(_ bytes: ByteBuffer) {
        buffer.discardReadBytes()
        buffer.writeImmutableBuffer(bytes)
    }

    /// Returns all bytes after the last line.
    mutating func takeRest() -> ByteBuffer {
        let rest = buffer
        buffer = ByteBuffer()
        searched = 0
        return rest
    }

    /// Returns the next complete line without its line feed, or nil if more bytes are needed.
    ///
    /// - Throws: ``DocumentFault`` if a line is too long.
    mutating func next() throws(DocumentFault) -> ByteBuffer? {
        guard let length = firstLineLength() else {
            searched = buffer.readableBytes
            guard searched <= SimulatedHostLimits.lineBytes else { throw DocumentFault("one of the messages is too long") }
            return nil
        }
        searched = 0
        guard length <= SimulatedHostLimits.lineBytes, let line = buffer.readSlice(length: length) else {
            throw DocumentFault("one of the messages is too long")
        }
        buffer.moveReaderIndex(forwardBy: 1)
        return line
    }

    /// A debug build needs seconds to search a megabyte with `firstIndex`. A migration then ends in a timeout on a busy computer.
    private func firstLineLength() -> Int? {
        buffer.withUnsafeReadableBytes { bytes in
            guard let start = bytes.baseAddress, let end = memchr(start + searched, Int32(UInt8(ascii: "\n")), bytes.count - searched)
            else { return nil }
            return UnsafeRawPointer(end) - start
        }
    }
}
