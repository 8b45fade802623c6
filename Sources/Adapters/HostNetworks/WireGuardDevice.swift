import FoundationEssentials
import Glibc
import NetworkPorts
import PoolModel

/// The key and the peers of the device that encrypts all private networks. The private key reaches `wg` only through a pipe.
struct WireGuardDevice {
    static let name: String = NetworkLimits.devicePrefix + "wg"
    /// Each frame fits, so the kernel tells no guest to send less. It splits an encrypted packet that is too large for the card.
    static let mtu: Int = NetworkLimits.mtus.upperBound + 100
    /// No site routes 240.0.0.0/4.
    private static let prefix: UInt128 = 0xF06D_0000
    static let subnet: IPAddress = IPAddress(.v4, prefix)
    static let prefixLength: Int = 16
    private static let keepaliveSeconds: Int = 25
    /// WireGuard drops a session after 180 s, and each keepalive then begins a handshake.
    private static let silentSeconds: Int = 180 + keepaliveSeconds

    private let programs: Programs
    private let paths: LinuxNetworks.Paths
    private let pause: Duration
    private var keys: (secret: String, published: [UInt8])?
    /// The settings that the device with this index has got last.
    private var applied: (index: Int, settings: String)?
    private var nextLook: ContinuousClock.Instant = .now
    /// The peers without a handshake at the last look. Nil before the first look.
    private var suspects: Set<ServerID>?

    /// - Parameter pause: the time between two looks at the handshakes.
    init(paths: LinuxNetworks.Paths, pause: Duration) {
        programs = Programs(folders: paths.programs)
        self.paths = paths
        self.pause = pause
    }

    /// The address of a server inside the encryption.
    static func address(of server: ServerID) -> IPAddress { IPAddress(.v4, prefix | UInt128(server.number & 0xFFFF)) }

    mutating func publicKey() throws(NetworkError) -> [UInt8] { try loadKeys().published }

    /// Gives the device exactly the peers of the plan. A peer without an address keeps its last one.
    ///
    /// - Parameter addresses: by the `host` of a peer.
    mutating func keep(_ plan: TunnelPlan, at device: Link, addresses: [String: IPAddress]) throws(NetworkError) {
        let own: (secret: String, published: [UInt8]) = try loadKeys()
        var settings: String = "[Interface]\nPrivateKey = \(own.secret)\nListenPort = \(TunnelPlan.port)\n"
        var listed: Set<String> = []
        for peer in plan.peers where peer.key.count == NetworkLimits.tunnelKeyBytes && peer.key != own.published {
            let key: String = Self.text(of: peer.key)
            guard listed.insert(key).inserted else { continue }
            settings += "[Peer]\nPublicKey = \(key)\nAllowedIPs = \(Self.address(of: peer.server))/32\n"
            settings += "PersistentKeepalive = \(Self.keepaliveSeconds)\n"
            guard let address = addresses[peer.host] else { continue }
            let host: String = address.version == .v6 ? "[\(address)]" : "\(address)"
            settings += "Endpoint = \(host):\(TunnelPlan.port)\n"
        }
        try apply(settings, to: device)
        guard ContinuousClock.now >= nextLook else { return }
        nextLook = .now + pause
        // A peer refuses each handshake whose time is before that of an earlier one. Only its removal forgets that time.
        for peer in try look(at: plan.peers, listed: listed) where addresses[peer.host] != nil {
            let key: String = Self.text(of: peer.key)
            if listed.contains(key) { try programs.run("wg", ["set", Self.name, "peer", key, "remove"]) }
        }
        try apply(settings, to: device)
    }

    private mutating func apply(_ settings: String, to device: Link) throws(NetworkError) {
        guard applied?.index != device.index || applied?.settings != settings else { return }
        // Unlike `setconf`, this command keeps the sessions of the other peers.
        try programs.run("wg", ["syncconf", Self.name, "/proc/self/fd/0"], input: settings)
        applied = (device.index, settings)
    }

    /// The server has no device, so no peer is silent.
    mutating func forgetPeers() {
        suspects = nil
        unlink(paths.tunnelFault)
    }

    /// Returns the peers that are up, and had no handshake at two looks in a row. It leaves a file with their names for `ovm doctor`.
    private mutating func look(at peers: [TunnelPlan.Peer], listed: Set<String>) throws(NetworkError) -> [TunnelPlan.Peer] {
        var ages: [String: Int] = [:]
        let now: Int = time(nil)
        for line in try programs.run("wg", ["show", Self.name, "latest-handshakes"]).split(separator: "\n") {
            let words: [Substring] = line.split(separator: "\t")
            // After the clock has gone back, the last handshake is in the future.
            if words.count == 2, let seconds = UInt32(words[1]) { ages[String(words[0])] = abs(now - Int(seconds)) }
        }
        let found: [TunnelPlan.Peer] = peers.filter { $0.isUp && ages[Self.text(of: $0.key), default: .max] > Self.silentSeconds }
        // Somebody may have changed the device.
        if Set(ages.keys) != listed || !found.isEmpty { applied = nil }
        let former: Set<ServerID>? = suspects
        suspects = Set(found.map(\.server))
        guard let former else { return [] }
        let silent: [TunnelPlan.Peer] = found.filter { former.contains($0.server) }
        if silent.isEmpty {
            unlink(paths.tunnelFault)
        } else {
            // A full /run must not take the networks away.
            do { try WholeFile.write(silent.map(\.name).joined(separator: ", "), to: paths.tunnelFault, mode: 0o644) } catch {}
        }
        return silent
    }

    /// A lost or damaged key is replaced, because the peers learn the new one from the server's facts.
    private mutating func loadKeys() throws(NetworkError) -> (secret: String, published: [UInt8]) {
        if let keys { return keys }
        let stored: [UInt8]? = WholeFile.read(paths.tunnelKey).flatMap(Self.decode)
        let bytes: [UInt8] = if let stored { stored } else { try key(from: "genkey", input: "") }
        let secret: String = Self.text(of: bytes)
        if stored == nil { try WholeFile.write(secret + "\n", to: paths.tunnelKey, mode: 0o600) }
        let published: [UInt8] = try key(from: "pubkey", input: secret)
        keys = (secret, published)
        return (secret, published)
    }

    private func key(from command: String, input: String) throws(NetworkError) -> [UInt8] {
        guard let found = Self.decode(try programs.run("wg", [command], input: input)) else {
            throw NetworkError("`wg \(command)` has printed no key. Install the package wireguard-tools again.")
        }
        return found
    }

    private static func decode(_ text: String) -> [UInt8]? {
        guard let data = Data(base64Encoded: String(text.prefix { $0 != "\n" })), data.count == NetworkLimits.tunnelKeyBytes else {
            return nil
        }
        return [UInt8](data)
    }

    private static func text(of key: [UInt8]) -> String { Data(key).base64EncodedString() }
}
