package import PoolModel

extension AgentConfiguration {
    /// The generation of the pool, also if agent.json does not name one.
    package var poolGeneration: PoolGeneration { generation.map { PoolGeneration($0) } ?? .first }

    /// The longest address, in bytes.
    private static let longestAddress = 260
    /// The longest name of a pool, in bytes.
    private static let longestPoolName = 256
    /// The largest number of initial peers. A pool has up to 64 servers, and the rest is for servers that have left.
    private static let mostPeers = 128
    /// The largest number of storage roots that a server can report to the pool.
    private static let mostStorageRoots = 256
    /// The longest path of a storage root, in bytes.
    private static let longestPath = 1_024

    /// The first error in the configuration, as part of a sentence. Nil if there is none.
    ///
    /// Only the size of addresses is checked here. They are parsed where they are used.
    var fault: String? {
        guard UniqueIdentifier(pool) != nil else { return "`pool` must be a UUID" }
        guard UniqueIdentifier(storage) != nil else { return "`storage` must be a UUID" }
        guard server > 0 else { return "the field `server` must be a number above 0" }
        guard ServerName(name) != nil else { return "`name` must have 1 to 63 letters, digits, dots, hyphens or underscores" }
        guard (1...Self.longestPoolName).contains(poolName.utf8.count) else {
            return "`poolName` must be 1 to \(Self.longestPoolName) bytes long"
        }
        for (key, address) in [("peerAddress", peerAddress), ("apiAddress", apiAddress)] {
            guard Self.isPossible(address) else { return "`\(key)` must have the form HOST:PORT" }
        }
        guard peerAddress != apiAddress else { return "`peerAddress` and `apiAddress` are the same" }
        guard roles.count <= 2, roles.allSatisfy({ ServerRoles(word: $0) != nil }) else {
            return "`roles` may only contain `vm` and `utility`"
        }
        if let requestsPerSecond, !(1...1_000_000).contains(requestsPerSecond) { return "`requestsPerSecond` must be 1 to 1000000" }
        if let rate = storageMebibytesPerSecond, !(1...1_000_000).contains(rate) {
            return "`storageMebibytesPerSecond` must be 1 to 1000000"
        }
        if let shutdownSeconds, !(1...1_200).contains(shutdownSeconds) { return "`shutdownSeconds` must be 1 to 1200" }
        if let evacuationSeconds, !(0...1_200).contains(evacuationSeconds) { return "`evacuationSeconds` must be 0 to 1200" }
        return peerFault ?? timingFault ?? storageFault
    }

    private static func isPossible(_ address: String) -> Bool {
        (3...longestAddress).contains(address.utf8.count) && address.contains(":")
    }

    private var peerFault: String? {
        guard initialPeers.count <= Self.mostPeers else { return "`initialPeers` has more than \(Self.mostPeers) servers" }
        guard Set(initialPeers.map(\.server)).count == initialPeers.count else { return "`initialPeers` contains a server twice" }
        for peer in initialPeers {
            guard peer.server > 0 else { return "`initialPeers` has an entry whose `server` is not a number above 0" }
            guard ServerName(peer.name) != nil else { return "`initialPeers` has a server with an invalid name" }
            guard Self.isPossible(peer.address) else { return "each `address` in `initialPeers` must have the form HOST:PORT" }
            guard peer.key.utf8.count == 64, peer.key.allSatisfy(\.isHexDigit) else {
                return "each `key` in `initialPeers` must be 64 hexadecimal digits"
            }
        }
        return nil
    }

    private var timingFault: String? {
        guard let timing else { return nil }
        guard (5...10_000).contains(timing.heartbeatMilliseconds) else { return "`timing.heartbeatMilliseconds` must be 5 to 10000" }
        let least = timing.heartbeatMilliseconds * 2
        guard (least...60_000).contains(timing.electionMilliseconds) else {
            return "`timing.electionMilliseconds` must be between \(least) (two heartbeats) and 60000"
        }
        return nil
    }

    private var storageFault: String? {
        guard let storageRoots else { return nil }
        guard storageRoots.count <= Self.mostStorageRoots else { return "`storageRoots` has more than \(Self.mostStorageRoots) folders" }
        guard Set(storageRoots).count == storageRoots.count else { return "`storageRoots` contains a folder twice" }
        guard storageRoots.allSatisfy(Self.isStorageRoot) else {
            return "`storageRoots` has an invalid path (example of a valid path: /OVS)"
        }
        return nil
    }

    /// Whether `path` can be a storage root. It must be absolute, without `.`, `..`, double slashes and a slash at its end.
    package static func isStorageRoot(_ path: String) -> Bool {
        guard path.utf8.count <= longestPath, path.hasPrefix("/"), path.utf8.count > 1 else { return false }
        let names = path.dropFirst().split(separator: "/", omittingEmptySubsequences: false)
        return !path.unicodeScalars.contains { $0.properties.generalCategory == .control }
            && names.allSatisfy { !$0.isEmpty && $0 != "." && $0 != ".." }
    }

    /// Returns the key that could not be decoded and the reason, as part of a sentence.
    static func reason(of error: any Error) -> String {
        switch error {
        case DecodingError.keyNotFound(let key, _): "the key `\(key.stringValue)` is missing"
        case DecodingError.typeMismatch(_, let context), DecodingError.valueNotFound(_, let context):
            context.codingPath.isEmpty ? "it does not contain a JSON object" : "\(place(context)) has the wrong type"
        case DecodingError.dataCorrupted(let context) where !context.codingPath.isEmpty: "\(place(context)) has an unknown value"
        // The decoder does not name the key if a number is out of range.
        default: "it has a syntax error or a number out of range"
        }
    }

    private static func place(_ context: DecodingError.Context) -> String {
        "`\(context.codingPath.map(\.stringValue).joined(separator: "."))`"
    }
}
