package import AgentCore
package import AgentPorts
package import PoolModel
import PoolStateMachine
import SwiftProtobuf

import struct FoundationEssentials.Data

/// One frame between agents, without the length that comes before it.
package enum PeerFrame: Hashable, Sendable {
    /// The first frame in each direction.
    case hello(PeerHello)
    case message(PeerMessage)
    /// The sender closes the connection on purpose. This is no sign of a failure.
    case goodbye
    /// The first frame of a connection for one console.
    case consoleCall(PeerConsoleCall)
    /// The positive answer to a call. The negative answer is `consoleEnd`.
    case consoleAccepted
    case consoleBytes([UInt8])
    /// The console has ended or was not opened. Nil means a normal end.
    case consoleEnd(ConsoleFailure?)
    /// The first frame of a connection that transfers the memory of one domain.
    case transferCall(PeerTransferCall)
    /// The positive answer to a call. The negative answer is `transferEnd`.
    case transferAccepted
    /// The memory of a domain. An empty frame shows that the sender is alive but has nothing to send at the moment.
    case transferBytes([UInt8])
    /// From the sender: all data was sent. From the receiver: all data has arrived. With a failure: the transfer failed or was refused.
    case transferEnd(TransferFailure?)
    /// The guest's pause so far, and the time since the sender got `transferAccepted`.
    case transferPause(GuestPause, sentAfter: Duration)
}

/// The introduction of an agent on a connection. The agent's certificate proves its identity, and this data must agree with it.
package struct PeerHello: Hashable, Sendable {
    package let pool: PoolID
    package let server: ServerID
    package let channel: PeerChannel
    package let wireVersion: UInt32
    package let generation: PoolGeneration
    /// `HOST:PORT` at which the sender listens. Empty if it does not know.
    package let address: String
    /// Whether the receiver is out of the pool for good.
    package let isDismissal: Bool

    package init(
        pool: PoolID, server: ServerID, channel: PeerChannel, wireVersion: UInt32 = WireVersion.frames,
        generation: PoolGeneration = .first, address: String = "", isDismissal: Bool = false
    ) {
        self.pool = pool
        self.server = server
        self.channel = channel
        self.wireVersion = wireVersion
        self.generation = generation
        self.address = address
        self.isDismissal = isDismissal
    }
}

/// The type of messages on a connection.
package enum PeerChannel: UInt32, Hashable, Sendable, CaseIterable {
    /// Small and urgent messages: votes, heartbeats, reads.
    case urgent = 1
    /// Entries, snapshots and forwarded commands.
    case bulk = 2
}

/// Converts frames to bytes and back.
package enum PeerFrameCoding {
    /// Encodes a frame.
    ///
    /// - Returns: the frame's bytes, without its length.
    package static func encode(_ frame: PeerFrame) throws(WireError) -> [UInt8] {
        switch frame {
        case .message(.newerEntries), .message(.newerCommittedEntry):
            throw WireError(
                "This server cannot forward the message, because the message comes from a newer version of ovm. Update ovm on this server.")
        default: break
        }
        do {
            return try WirePeerFrame(frame).serializedBytes()
        } catch {
            throw WireError("The agent could not encode its message to the other server (\(error)).")
        }
    }

    /// Decodes a frame. Entries of a newer agent become `.newerEntries` or `.newerCommittedEntry`. The core then decides whether this agent
    /// must end. In any other frame, an unknown field or kind is an error.
    ///
    /// - Throws: `WireError` if the bytes are not one complete frame within its limits.
    package static func decode(_ bytes: [UInt8]) throws(WireError) -> PeerFrame {
        let wire: WirePeerFrame
        do {
            wire = try WirePeerFrame(serializedBytes: bytes, options: decodingOptions)
        } catch {
            throw WireError("The message is not in ovm's format.")
        }
        do throws(WireError) {
            if wire.holdsUnknownFields { throw .unknownField }
            return try wire.model()
        } catch {
            guard error.isNewer, let message = try newerMessage(wire, cause: error.message) else { throw error }
            return .message(message)
        }
    }

    /// Returns the message for the core if a newer agent wrote an entry in this frame. Nil if something else is unknown.
    private static func newerMessage(_ wire: WirePeerFrame, cause: String) throws(WireError) -> PeerMessage? {
        var known = wire
        switch wire.kind {
        case .committedEntry(let entry)? where entry.isNewer:
            known.kind = nil
            return known.holdsUnknownFields ? nil : .newerCommittedEntry(LogIndex(entry.index))
        case .relayed(let relayed)?:
            guard let message = try newerMessage(relayed.frame, cause: cause), message.isRelayable else { return nil }
            return .relayed(message, from: try WireField.server(relayed.server, "relayed.server"))
        case .raft(let raft)?:
            guard let readable = raft.withoutNewerEntries else { return nil }
            known.kind = .raft(readable)
            guard !known.holdsUnknownFields, case .message(.raft(let message)) = try known.model() else { return nil }
            return .newerEntries(readable: message, cause: cause)
        default: return nil
        }
    }

    /// Our messages have at most six levels. Deeper ones are rejected, because they could exhaust the stack.
    static let decodingOptions: BinaryDecodingOptions = {
        var options = BinaryDecodingOptions()
        options.messageDepthLimit = 16
        return options
    }()
}

extension WirePeerFrame {
    init(_ frame: PeerFrame) {
        self.init()
        switch frame {
        case .hello(let hello):
            self.hello = .with {
                $0.pool = WireUuid(hello.pool)
                $0.server = hello.server.number
                $0.channel = hello.channel.rawValue
                $0.wireVersion = hello.wireVersion
                $0.generation = hello.generation.number
                $0.address = hello.address
                $0.isDismissal = hello.isDismissal
            }
        case .message(.raft(let message)): raft = WireRaftMessage(message)
        case .message(.forward(let entry)): forward = Data(entry.wireBytes)
        case .message(.forwardRefused(let request, let leader)):
            forwardRefused = .with {
                if let request { $0.request = WireRequest(request) }
                if let leader { $0.leader = leader.number }
            }
        case .message(.stateDigest(let index, let digest)):
            stateDigest = .with {
                $0.index = index.number
                $0.digest = digest
            }
        case .message(.membersWanted(let index, let term)):
            membersWanted = .with {
                $0.lastIndex = index.number
                $0.lastTerm = term.number
            }
        case .message(.members(let peers, let index)):
            members = .with {
                $0.members = peers.map { WireMember($0) }
                $0.index = index.number
            }
        case .message(.progress(let session, let tasks)):
            progress = .with {
                $0.session = session.number
                $0.tasks = tasks.map { WireTaskProgress($0) }
            }
        case .message(.progressWanted): progressWanted = true
        case .message(.progressTold(let tasks)): progressTold = .with { $0.tasks = tasks.map { WireTaskProgress($0) } }
        case .message(.clock(let time)): clockMilliseconds = max(0, time.milliseconds)
        case .message(.session(let number)): session = number.number
        case .message(.lease(let message)): kind = OneOf_Kind(message)
        case .message(.relay(let message, let server)): relay = WireRelayedMessage(message, server)
        case .message(.relayed(let message, let server)): relayed = WireRelayedMessage(message, server)
        case .message(.entryWanted(let index)): entryWanted = index.number
        case .message(.committedEntry(let entry)): committedEntry = WireEntry(entry)
        // `encode` rejects these messages. A frame without a kind would be rejected too.
        case .message(.newerEntries), .message(.newerCommittedEntry): break
        case .goodbye: goodbye = true
        case .consoleCall(let call): consoleCall = WireConsoleCall(call)
        case .consoleAccepted: consoleAccepted = true
        case .consoleBytes(let bytes): consoleBytes = Data(bytes)
        case .consoleEnd(let failure): consoleEnd = WireConsoleEnd(failure)
        case .transferCall(let call): transferCall = WireTransferCall(call)
        case .transferAccepted: transferAccepted = true
        case .transferBytes(let bytes): transferBytes = Data(bytes)
        case .transferEnd(let failure): transferEnd = WireTransferEnd(failure)
        case .transferPause(let pause, let sentAfter): transferPause = WireTransferPause(pause, sentAfter: sentAfter)
        }
    }

    func model() throws(WireError) -> PeerFrame {
        switch kind {
        case .hello(let wire):
            guard let channel = PeerChannel(rawValue: wire.channel) else { throw .unknown("hello.channel") }
            guard wire.address.utf8.count <= PoolLimits.addressBytes else { throw .outOfRange("hello.address") }
            return .hello(
                PeerHello(
                    pool: wire.pool.model, server: try WireField.server(wire.server, "hello.server"), channel: channel,
                    wireVersion: wire.wireVersion, generation: PoolGeneration(wire.generation), address: wire.address,
                    isDismissal: wire.isDismissal))
        case .raft(let wire): return .message(.raft(try wire.model()))
        case .forward(let data):
            let bytes = [UInt8](data)
            return .message(.forward(try WirePoolEntry(checking: bytes).model(bytes: bytes)))
        case .forwardRefused(let wire):
            return .message(
                .forwardRefused(
                    wire.hasRequest ? try wire.request.model() : nil,
                    leader: wire.hasLeader ? try WireField.server(wire.leader, "forward_refused.leader") : nil))
        case .stateDigest(let wire): return .message(.stateDigest(index: LogIndex(wire.index), digest: wire.digest))
        case .membersWanted(let wire):
            return .message(.membersWanted(lastIndex: LogIndex(wire.lastIndex), lastTerm: Term(wire.lastTerm)))
        case .members(let wire):
            guard wire.members.count <= PoolLimits.servers else { throw .outOfRange("members.members") }
            let members = try wire.members.map { member throws(WireError) in try member.model() }
            return .message(.members(members, index: LogIndex(wire.index)))
        case .progress(let wire):
            return .message(
                .progress(
                    session: SessionNumber(wire.session), try WireTaskProgress.models(wire.tasks, most: TaskProgress.mostOfServer)))
        case .progressWanted: return .message(.progressWanted)
        case .progressTold(let wire):
            return .message(.progressTold(try WireTaskProgress.models(wire.tasks, most: TaskProgress.mostOfPool)))
        case .clockMilliseconds(let time):
            return .message(.clock(PoolTime(milliseconds: Int64(try WireField.amount(time, "clock_milliseconds")))))
        case .session(let number): return .message(.session(SessionNumber(number)))
        case .leaseRequest(let wire): return .message(.lease(wire.model))
        case .leaseAnswer(let number): return .message(.lease(.answer(number: number)))
        case .slotsWanted(let wire): return .message(.lease(try wire.model()))
        case .slotsRead(let wire): return .message(.lease(try wire.model()))
        case .relay(let wire): return .message(.relay(try wire.message(), to: try WireField.server(wire.server, "relay.server")))
        case .relayed(let wire): return .message(.relayed(try wire.message(), from: try WireField.server(wire.server, "relayed.server")))
        case .entryWanted(let index): return .message(.entryWanted(LogIndex(index)))
        case .committedEntry(let wire): return .message(.committedEntry(try wire.model()))
        case .goodbye: return .goodbye
        case .consoleCall(let wire): return .consoleCall(try wire.model())
        case .consoleAccepted: return .consoleAccepted
        case .consoleBytes(let bytes): return .consoleBytes(Array(bytes))
        case .consoleEnd(let wire): return .consoleEnd(try wire.model())
        case .transferCall(let wire): return .transferCall(try wire.model())
        case .transferAccepted: return .transferAccepted
        case .transferBytes(let bytes): return .transferBytes(Array(bytes))
        case .transferEnd(let wire): return .transferEnd(try wire.model())
        case .transferPause(let wire): return try wire.model()
        case nil: throw .unknown("frame.kind")
        }
    }
}

extension WireRelayedMessage {
    init(_ message: PeerMessage, _ other: ServerID) {
        self.init()
        server = other.number
        frame = WirePeerFrame(.message(message))
    }

    /// The message inside. A relayed message never has another relayed message inside.
    func message() throws(WireError) -> PeerMessage {
        guard case .message(let message) = try frame.model(), message.isRelayable else { throw .unknown("relayed.frame") }
        return message
    }
}

extension WireMember {
    init(_ peer: PeerDescription) {
        self.init()
        server = peer.server.number
        name = peer.name.text
        address = peer.address
        key = Data(peer.key.bytes)
    }

    func model() throws(WireError) -> PeerDescription {
        guard address.utf8.count <= PoolLimits.addressBytes else { throw .outOfRange("member.address") }
        return PeerDescription(
            server: try WireField.server(server, "member.server"), name: try WireField.serverName(name, "member.name"), address: address,
            key: try WireField.digest(key, "member.key"))
    }
}
