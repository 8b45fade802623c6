import APIClient
import APIDocuments
import PoolModel

/// The parts of the pool that one run tests.
struct SelfTestScope: Sendable {
    let servers: [ServerDocument]
    /// The members that get no guest, such as a witness. The short form has those that are down, and a test of named servers has none.
    let bystanders: [ServerDocument]
    let repositories: [RepositoryDocument]
    let networks: [NetworkDocument]
    /// Nil if the run makes no backup.
    let targets: [BackupTargetDocument]?
    let fillMebibytes: Int
    /// Whether the run checks high availability, which belongs to no part that a request can name.
    let hasProtection: Bool

    init(_ request: SelfTestRequest, _ client: PoolClient) async throws {
        let isShort: Bool = request.short == true
        func chosen<Part>(_ all: [Part], _ names: [String]?, _ name: (Part) -> String, short: Int = 1) -> [Part] {
            guard let names, !names.isEmpty else { return isShort ? Array(all.prefix(short)) : all }
            return all.filter { names.contains(name($0)) }
        }
        let members: [ServerDocument] = try await client.readAll(API.listServers).elements
        let hosts: [ServerDocument] = members.filter(\.runsGuests)
        let servers: [ServerDocument] = chosen(hosts.filter(\.isActive) + hosts.filter { !$0.isActive }, request.servers, \.name, short: 2)
        // The short form takes the repository and the network that most servers have.
        let stores: [RepositoryDocument] = try await client.repositories().elements.sorted { $0.servers.count > $1.servers.count }
        let nets: [NetworkDocument] = try await client.readAll(NetworkAPI.listNetworks).elements.sorted {
            $0.readyServers.count > $1.readyServers.count
        }
        let vaults: [BackupTargetDocument] = try await client.readAll(BackupAPI.listBackupTargets).elements
        self.servers = servers
        let others: [ServerDocument] = members.filter { member in !servers.contains { $0.id == member.id } }
        bystanders = request.servers?.isEmpty == false ? [] : others.filter { !isShort || !$0.isActive }
        let lists: [[String]?] = [request.servers, request.repositories, request.networks, request.targets]
        hasProtection = lists.allSatisfy { $0?.isEmpty != false }
        repositories = chosen(stores, request.repositories, \.name)
        networks = chosen(nets, request.networks, \.name)
        let ordered: [BackupTargetDocument] = vaults.filter(\.takesTestBackups) + vaults.filter { !$0.takesTestBackups }
        targets = request.noBackup == true ? nil : chosen(ordered, request.targets, \.name)
        fillMebibytes = isShort ? 8 : 64
    }

    /// The servers on which a guest can start.
    var active: [ServerDocument] { servers.filter(\.isActive) }
}

extension ServerDocument {
    var runsGuests: Bool { ServerRoles.virtualMachine.words.allSatisfy { roles.contains($0) } }
    var isActive: Bool { status == "active" }
    var hasPVH: Bool { facts?.domainTypes.contains(DomainType.pvh.rawValue) == true }
}

extension NetworkDocument {
    var readyServers: [String] { servers.filter { $0.status == "ready" }.map(\.server) }
}

extension BackupTargetDocument {
    /// Nobody could remove a backup from a target with an object lock.
    var takesTestBackups: Bool { !readOnly && objectLockDays == nil }
}
