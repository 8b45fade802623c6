import PoolModel
import PoolStateMachine

/// The mark of the objects of one run. It names the server of the run, so each agent can tell whether the run may still need them.
///
/// No user can give a machine such a name. An object counts only if it also has no owner and no group: root of a server has made it.
struct SelfTestMark: Hashable, Sendable {
    /// The tag of each machine. Its value is `id`.
    static let tagKey: String = "self-test"
    /// The tag of a machine for whose sake the run has put a server into maintenance. Its value is the server's number.
    static let maintenanceKey: String = "self-test/maintenance"
    private static let opening: String = PoolState.openingOfSelfTests
    private static let randomBytes: Int = 6

    let server: ServerID
    private let digits: String

    init(newOn server: ServerID) {
        self.server = server
        digits = Hexadecimal.encode((0..<Self.randomBytes).map { _ in UInt8.random(in: .min ... .max) })
    }

    /// Reads the mark in the name of an object. Nil if the name has none.
    init?(name: String) {
        guard name.hasPrefix(Self.opening) else { return nil }
        let parts: [Substring] = name.dropFirst(Self.opening.count).split(separator: "-", maxSplits: 2, omittingEmptySubsequences: false)
        guard parts.count == 3, let number = UInt64(parts[0]), String(number) == parts[0],
            Hexadecimal.decode(String(parts[1]))?.count == Self.randomBytes
        else { return nil }
        server = ServerID(number)
        digits = String(parts[1])
    }

    var id: String { "\(server.number)-\(digits)" }
    var tag: String { "\(Self.tagKey)=\(id)" }

    func name(_ word: String) -> String { "\(Self.opening)\(id)-\(word)" }

    func isIn(_ name: String) -> Bool { SelfTestMark(name: name) == self }
}
