import AgentPorts
import APIDocuments
import Foundation
import Logging
import OpenSSLTransport
import PoolModel
import PoolStateMachine
import Testing
import WebPages

@testable import APIServer
@testable import MachineDrafts
@testable import PoolRequests

/// A pool with the servers alpha and beta, an administrator, a user and a viewer. Its query port needs no network.
struct Scene {
    static let pool = "5f0c3a52-6a0e-4f8e-9f43-4a7a1c3f7d10"
    static let configuration =
        "name = \"web01\"\nmemory = 1024\nvcpus = 2\nvif = ['bridge=xenbr0', '']\ndisk = ['file:/OVS/web01.img,xvda,w', ',hdc:cdrom,r']\n"

    let gateway = FakePool()
    let archive: FakeArchive
    let authority: CertificateAuthority
    let service: PoolAPI
    /// The key of the administrator's certificate.
    let operatorKey: PrivateKey
    /// The address of the client.
    var address = "unknown"

    init(
        monitoring: APIMonitoring = .none, review: HypervisorReview = .none, consoles: (any ConsoleGateway)? = nil, audit: Logger? = nil,
        volumes: (any VolumePort)? = nil, signOn: any SignOnPort = NoSignOn(), pages: (any PageSource)? = nil,
        rehearsals: any RehearsalPlayer = StandInPlayer(), backups: (any BackupPort)? = nil, forwarding: (any MemberForwarding)? = nil,
        esxi: (any ESXiPort)? = nil, selfTests: (any SelfTestPort)? = nil, format: Int = 1, settleTimeout: Duration = .zero
    ) async throws {
        archive = FakeArchive(pool: gateway)
        authority = try CertificateAuthority.create(pool: Self.pool)
        service = PoolAPI(
            gateway: gateway, archive: archive, issuer: CurrentAuthority(authority), clock: gateway.clock, settleTimeout: settleTimeout,
            monitoring: monitoring, review: review,
            consoles: consoles, audit: audit, volumes: volumes, signOn: signOn, backups: backups, pages: pages, rehearsals: rehearsals,
            forwarding: forwarding, esxi: esxi, selfTests: selfTests)
        operatorKey = try PrivateKey.generate()
        let admin = AccountDefinition(
            name: "admin", role: .administrator, token: Self.digest("admin-secret"), certificateKey: operatorKey.publicKeyFingerprint)
        let foundation = PoolFoundation(
            pool: try #require(UniqueIdentifier(Self.pool)), name: "test",
            authority: authority.key.publicKeyFingerprint, founder: try Self.server("alpha", 1),
            account: admin)
        await gateway.apply(.createPool(foundation), .server(ServerID(1)))
        let secret = Self.digest("beta")
        await gateway.apply(.createToken(JoinToken(secret: secret, roles: .all, lifetimeMilliseconds: 60_000)), Self.admin)
        let token = TokenID(await gateway.state.appliedIndex.number)
        await gateway.apply(.join(JoinRequest(token: token, secret: secret, server: try Self.server("beta", 2))), .joiner(token))
        for number in [1, 2] as [UInt64] { await gateway.apply(.hello(Self.hello(number, format: format)), .server(ServerID(number))) }
        if format > 1 { await gateway.apply(.raiseFormat(version: format), .master(ServerID(1))) }
        for (name, role) in [("ulla", OperatorRole.user), ("vera", .viewer)] {
            let definition = AccountDefinition(name: name, role: role, token: Self.digest("\(name)-secret"))
            await gateway.apply(.createAccount(definition), Self.admin)
        }
    }

    /// Puts admin and ulla into one group, so that ulla manages the machines that admin creates from now on.
    func shareMachines() async throws {
        let group = try #require(GroupName("staff"))
        await gateway.apply(.createGroup(GroupDefinition(name: group)), Self.admin)
        for name in ["admin", "ulla"] {
            await gateway.apply(.account(.named(name), .setGroups(add: [.named(group)], remove: [])), Self.admin)
        }
    }

    /// Lets all users put their machines on the bridge `xenbr0`.
    func offerBridge() async throws {
        var change = NetworkChange()
        change.isForEveryone = true
        let bridge = try #require(NetworkName("xenbr0"))
        await gateway.apply(.network(.change(bridge, change)), Self.admin)
    }

    static let admin = Principal.operator(name: "admin", account: AccountID(1), token: nil)

    static func digest(_ text: String) -> SHA256Digest {
        SHA256Digest(of: Array(text.utf8))
    }

    static func server(_ name: String, _ number: UInt64) throws -> NewServer {
        NewServer(
            name: try #require(ServerName(name)), peerAddress: "10.0.0.\(number):8899", apiAddress: "10.0.0.\(number):4443", roles: .all,
            key: digest("key of \(name)"), storage: UniqueIdentifier(high: number, low: number))
    }

    static func hello(_ number: UInt64, format: Int = 1) -> ServerHello {
        ServerHello(
            server: ServerID(number), session: SessionNumber(1), boot: UniqueIdentifier(high: 9, low: number),
            run: UniqueIdentifier(high: 8, low: number), storage: UniqueIdentifier(high: number, low: number), formatVersion: format,
            agentVersion: "1.0", facts: facts(memory: 4_096 * Int(number)))
    }

    static func facts(memory: Int, hypervisor: String = "simulated", repositories: [RepositorySighting] = []) -> ServerFacts {
        ServerFacts(
            totalMemory: Mebibytes(memory + 1_024), reservedMemory: Mebibytes(1_024), processors: 4,
            cards: [NetworkInterfaceCard(name: "eth0", speed: KilobitsPerSecond(1_000_000))],
            bridges: [NetworkBridge(name: "xenbr0", cards: ["eth0"])],
            storageRoots: [StorageRoot(path: "/OVS", isShared: true, capacity: Mebibytes(100_000))], domainTypes: DomainType.allCases,
            hypervisor: hypervisor, repositories: repositories)
    }

    // MARK: Requests

    struct Answer {
        let status: Int
        let headers: [String: String]
        let body: [UInt8]

        func document<Document: Decodable>(_ type: Document.Type = Document.self) throws -> Document {
            try APIJSON.decode(type, from: Data(body))
        }

        var problem: ProblemDocument? { try? document(ProblemDocument.self) }
        var text: String { String(decoding: body, as: UTF8.self) }
    }

    func send(
        _ method: String, _ target: String, _ body: String = "", as operator: String? = "admin", headers: [String: String] = [:],
        credential: ShownCredential? = nil
    ) async throws -> Answer {
        try await send(method, target, bytes: Array(body.utf8), as: `operator`, headers: headers, credential: credential)
    }

    func send(
        _ method: String, _ target: String, bytes: [UInt8], as operator: String? = "admin", headers: [String: String] = [:],
        credential: ShownCredential? = nil
    ) async throws -> Answer {
        let reply = try await reply(method, target, bytes: bytes, as: `operator`, headers: headers, credential: credential)
        guard case .bytes(let content) = reply.content else { throw Unexpected.stream }
        let fields = reply.headers.map { ($0.name, $0.value) }
        return Answer(status: reply.status, headers: Dictionary(fields, uniquingKeysWith: { $1 }), body: content)
    }

    enum Unexpected: Error { case stream }

    func reply(
        _ method: String, _ target: String, bytes: [UInt8] = [], as operator: String? = "admin", headers: [String: String] = [:],
        credential: ShownCredential? = nil
    ) async throws -> APIReply {
        let shown = credential ?? `operator`.map { .bearer(Self.digest("\($0)-secret")) } ?? .nothing
        let ofBody = bytes.isEmpty ? [:] : ["content-type": "application/json", "content-length": "\(bytes.count)"]
        do throws(APIRefusal) {
            let fields = NamedTexts(ofBody.merging(headers) { $1 })
            let request = try APIRequest(
                method: method, target: target, headers: fields, credential: shown, address: ClientAddress(address)
            ) {
                limit throws(APIRefusal) in
                guard bytes.count <= limit else { throw APIRefusal(.tooLarge, cause: "Too long.", remedy: "Shorten it.") }
                return bytes
            }
            return await service.reply(to: request)
        } catch {
            return APIReply(error)
        }
    }

    /// Applies a report of server 1 about a machine's first placement.
    func observe(_ machine: VirtualMachineID, _ observation: MachineObservation) async {
        await gateway.apply(
            .observed(machine, server: ServerID(1), session: SessionNumber(1), epoch: PlacementEpoch(1), observation),
            .server(ServerID(1)))
    }

    /// Creates a machine from `configuration` with this name.
    func createMachine(_ name: String = "web01", preferred: [String] = []) async throws -> Answer {
        // Two machines with the same disk could not run at the same time.
        let text = Self.configuration.replacingOccurrences(of: "/OVS/web01.img", with: "/OVS/\(name).img")
        let request = CreateMachineRequest(configuration: text, preferredServers: preferred, name: name)
        return try await send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(request)))
    }
}
