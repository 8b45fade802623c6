import Glibc
import PoolModel

/// Finds out whether a cluster can encrypt. Only version 2 of Ceph's protocol can, in its mode `secure`.
struct CephEncryption {
    private struct Daemon: Decodable {
        struct Addresses: Decodable {
            struct Address: Decodable {
                let type: String
                let addr: String
            }

            let addrvec: [Address]
        }

        let public_addrs: Addresses

        var version2: String? { public_addrs.addrvec.first { $0.type == "v2" }?.addr }
    }

    private struct MonitorMap: Decodable {
        let mons: [Daemon]
    }

    private struct OSDMap: Decodable {
        let osds: [Daemon]
    }

    /// Ceph retries for ever where a daemon refuses the mode.
    private static let probeTime: Duration = .seconds(30)
    /// Linux takes 31.
    private static let mostMonitors: Int = 16

    let source: StorageSource
    let settings: VolumeStorageSettings

    /// The addresses of the monitors for version 2. Empty if the source names them itself, or if the servers need version 1.
    ///
    /// Linux refuses a whole map in which one daemon lacks the chosen version. A firewall may also keep the port of version 2 closed.
    ///
    /// - Throws: only if the cluster does not answer.
    func version2Monitors() throws(ConnectionFailure) -> [String] {
        let client: CephClient = CephClient(try CephLogin(source), settings)
        guard !client.login.isVersion2 else { return [] }
        guard let monitors = try Self.map(of: "mon", as: MonitorMap.self, client)?.mons,
            let osds = try Self.map(of: "osd", as: OSDMap.self, client)?.osds,
            (monitors + osds).allSatisfy({ $0.public_addrs.addrvec.isEmpty || $0.version2 != nil })
        else { return [] }
        let addresses: [String] = Array(
            monitors.compactMap(\.version2).filter { CephLogin.isWord($0, with: ".:[]") }.prefix(Self.mostMonitors))
        guard !addresses.isEmpty else { return [] }
        return Self.answers(CephClient(try CephLogin(source, version2Monitors: addresses), settings)) ? addresses : []
    }

    private static func map<Map: Decodable>(of daemon: String, as type: Map.Type, _ client: CephClient) throws(ConnectionFailure) -> Map? {
        let answer: CephAnswer = client.map(of: daemon)
        guard answer.code != ETIMEDOUT else { throw ConnectionFailure(fault: .unreachable) }
        return SmallDocument.decode(type, answer.json)
    }

    /// Whether the cluster takes the mode `secure` from this client. Nil if it does not answer in any mode.
    static func isSecure(_ client: CephClient, _ settings: VolumeStorageSettings) -> Bool? {
        guard client.login.isVersion2 else { return false }
        var strict: CephLogin = client.login
        strict.demandsEncryption = true
        if answers(CephClient(strict, settings)) { return true }
        return answers(client) ? false : nil
    }

    /// The question passes a monitor and an OSD.
    private static func answers(_ client: CephClient) -> Bool {
        [0, ENOENT].contains(client.object(CephMarker.name).ask(.read, within: probeTime).code)
    }
}
