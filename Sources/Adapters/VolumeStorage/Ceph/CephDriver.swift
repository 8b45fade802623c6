import AgentPorts
import Glibc
import PoolModel
import Synchronization

/// The pools of existing Ceph clusters. A key with `profile rbd` is enough for everything.
final class CephDriver: StorageDriver {
    private struct Cluster: Decodable {
        struct Pool: Decodable {
            let pool_name: String
            /// 1 is a replicated pool.
            let type: Int
            let min_size: Int
        }

        let fsid: String
        let pools: [Pool]
    }

    private static let trialTime = Duration.seconds(90)

    private let pool: PoolID
    private let settings: VolumeStorageSettings
    private let connections = Mutex<[String: CephConnection]>([:])

    init(pool: PoolID, settings: VolumeStorageSettings) {
        self.pool = pool
        self.settings = settings
    }

    private func known(_ location: String) -> CephConnection {
        connections.withLock { connections in
            let connection = connections[location] ?? CephConnection(location: location, settings)
            connections[location] = connection
            return connection
        }
    }

    func engine(for place: RepositoryPlace) -> any StorageEngine {
        CephEngine(place: place, owner: pool, settings: settings, connection: known(place.location))
    }

    func remember(_ connection: StorageConnection) { known(connection.location).remember(connection.source) }

    func connect(_ connection: StorageConnection) throws(ConnectionFailure) -> ConnectionReport {
        remember(connection)
        try known(connection.location).check()
        return ConnectionReport(location: connection.location, encryption: known(connection.location).encryption())
    }

    func disconnect(_ connection: StorageConnection) throws(ConnectionFailure) {
        do throws(StorageStop) { try known(connection.location).end() } catch {
            throw ConnectionFailure(fault: .other, detail: error.failure.message)
        }
    }

    func trial(of source: StorageSource, at folder: String?) throws(ConnectionFailure) -> StorageOffer {
        if !settings.simulatesCephDevices { try KernelCephDevices.requireModule(settings) }
        let client = CephClient(try CephLogin(source), settings)
        let kernel: KernelCephDevices = KernelCephDevices(location: "", system: settings.system)
        if client.login.hasAES256Key, !settings.simulatesCephDevices, !kernel.knowsKey(of: client.login) {
            throw ConnectionFailure(fault: .keyType, detail: "Linux")
        }
        let marker = client.object(CephMarker.name).ask(.read, within: Self.trialTime)
        try requireKnownKey(of: client, after: marker)
        try marker.requireConnection(allowing: ENOENT)
        // The deletion of a missing object needs the right to write, and changes nothing.
        try client.object("ovm.absent").ask(.delete, within: Self.trialTime).requireConnection(allowing: ENOENT)
        let cluster = try describe(client)
        guard let found = cluster.pools.first(where: { $0.pool_name == source.path }) else { throw ConnectionFailure(fault: .notFound) }
        guard found.type == 1 else { throw ConnectionFailure(fault: .unsuitable, detail: "the pool uses erasure coding") }
        var offer = StorageOffer(address: source.description, location: "\(cluster.fsid)/\(source.path)", content: .free)
        if let owner = CephMarker.first(in: marker.output)?.owner {
            offer.content = owner == pool.description ? .thisPool : .otherPool
            if offer.content == .otherPool { offer.detail = owner }
        }
        if found.min_size < 2 { offer.caveats.append(.oneCopy) }
        if try !CephSpace.isReported(client) { offer.caveats.append(.unknownSpace) }
        return offer
    }

    func scan(_ source: StorageSource) throws(ConnectionFailure) -> [StorageOffer] {
        let client = CephClient(try CephLogin(source), settings)
        let usable = try describe(client).pools.filter { $0.type == 1 && CephLogin.isWord($0.pool_name) }
        return usable.map { StorageOffer(address: StorageSource(kind: .ceph, hosts: source.hosts, path: $0.pool_name).description) }
    }

    /// A library that knows the type of a wrong key reports EACCES.
    private func requireKnownKey(of client: CephClient, after answer: CephAnswer) throws(ConnectionFailure) {
        guard client.login.hasAES256Key, answer.code == EINVAL || answer.code == EIO else { return }
        throw ConnectionFailure(fault: .keyType, detail: "ceph-common")
    }

    private func describe(_ client: CephClient) throws(ConnectionFailure) -> Cluster {
        let answer = client.map(of: "osd", within: .seconds(60))
        try requireKnownKey(of: client, after: answer)
        try answer.requireConnection()
        guard let cluster = SmallDocument.decode(Cluster.self, answer.json), CephLogin.isWord(cluster.fsid) else {
            throw ConnectionFailure(fault: .other, detail: "the output of `ceph osd dump` cannot be read")
        }
        return cluster
    }
}
