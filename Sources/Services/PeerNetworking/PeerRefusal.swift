import PoolModel

/// The reason why this agent closed a connection. It becomes one log line.
enum PeerRefusal: Error, Hashable, Sendable {
    case starting
    case closing
    case tooManyStrangers
    case notIntroducedInTime
    case withoutIdentity
    case notAMember(ServerID)
    case anotherServer(name: String)
    case anotherPool
    case dismissed
    /// An operator has started the pool again on one server, without this server (`isLater`) or without the other one.
    case anotherGeneration(isLater: Bool, name: String)
    case replaced
    case frameTooLong(Int, limit: Int)
    case unreadableFrame(String)
    case introducedWrongly
    case tooManyConsoles
    case tooOld(UInt32, oldest: UInt32)

    var message: String {
        switch self {
        case .starting: "this agent does not know the members of its pool yet"
        case .closing: "this agent closes all connections while it stops"
        case .tooManyStrangers: "too many connections were waiting for their handshake"
        case .notIntroducedInTime: "the other side did not complete the handshake in time"
        case .withoutIdentity: "the certificate of the other side is not an ovm server certificate"
        case .notAMember(let server): "the other side (server number \(server)) is not a current member of the pool"
        case .anotherServer(let name): "the wrong server (\(name)) answered"
        case .anotherPool: "the other side belongs to another pool"
        case .dismissed: "the local server was removed from the pool"
        case .anotherGeneration(true, _):
            "`ovm pool recover` has excluded the local server from the pool"
        case .anotherGeneration(false, let name):
            """
            `ovm pool recover` has excluded the remote server \(name) from the pool. The log on \(name) \
            explains how that server can join again: `journalctl -u ovm-agent`
            """
        case .replaced: "a newer connection between the same two servers has replaced it"
        case .frameTooLong(let length, let limit):
            "the other side tried to send a message of \(length) bytes, but the limit is \(limit)"
        case .unreadableFrame(let reason): "the other side sent an unreadable message. \(reason)"
        case .introducedWrongly: "the other side sent an unexpected message, or gave a false identity"
        case .tooManyConsoles: "too many consoles are open"
        case .tooOld(let version, let oldest):
            "the other agent uses protocol version \(version), but this agent needs \(oldest) or later. Update the other agent"
        }
    }
}
