import APIDocuments
import FoundationEssentials
import NIOHTTP1
import OpenSSLTransport
import PoolModel

/// The servers that a client can use, in order, with the TLS settings that identify each of them.
struct KnownServers: Sendable {
    private(set) var addresses: [NetworkAddress]
    private var contexts: [NetworkAddress: TLSContext]
    /// The addresses of this client for those that the pool names.
    private var places: [NetworkAddress: NetworkAddress] = [:]
    /// The file that the list is from; nil if all servers share one TLS context.
    private(set) var file: PoolFile?

    /// Makes a list of servers with a common TLS context, such as those of a join token.
    init(_ addresses: [NetworkAddress], recognisedBy tls: TLSContext) {
        self.addresses = addresses
        contexts = Dictionary(addresses.map { ($0, tls) }) { first, _ in first }
    }

    /// Makes the list from a pool file. Each server is identified by its key only.
    init(_ file: PoolFile) throws(TLSError) {
        addresses = []
        contexts = [:]
        self.file = file
        let credential = try Self.credential(of: file)
        for server in file.servers {
            guard let address = NetworkAddress(server.query), let key = SHA256Digest(hexadecimal: server.key) else { continue }
            addresses.append(address)
            if let pooled = server.pooled.flatMap({ NetworkAddress($0) }) { places[pooled] = address }
            contexts[address] = try TLSContext(.queryClient(pool: file.pool, serverKey: key, credential: credential))
        }
    }

    /// Reads the client's certificate; nil if the client has a token.
    private static func credential(of file: PoolFile) throws(TLSError) -> TLSCredential? {
        guard file.bearer == nil, let files = file.certificate else { return nil }
        do throws(CertificateError) {
            return try TLSCredential(certificateFile: files.certificate, keyFile: files.key)
        } catch {
            throw .configurationRefused(error)
        }
    }

    /// Returns the address under which this client reaches a server that the pool has named.
    func place(of address: NetworkAddress) -> NetworkAddress { contexts[address] == nil ? places[address] ?? address : address }

    /// Returns the TLS context of a server; nil if the server was removed while the caller used the list.
    func context(for address: NetworkAddress) -> TLSContext? { contexts[address] }
}

extension FailoverClient {
    /// Updates the list of servers if an answer refers to a newer one. The client then no longer trusts or uses a server that is not in the
    /// new list.
    func learnServers(from response: ClientResponse, of address: NetworkAddress) async {
        guard store != nil, !isLearning, let newest = Self.serversIndex(of: response), newest > servers.file?.serversIndex ?? 0 else {
            return
        }
        isLearning = true
        defer { isLearning = false }
        // The server that answered has the new list in its own state. The others are tried as well, because this one may be stopping after
        // its removal.
        let others = serversInOrder().filter { $0 != address }.map { ($0, API.listServers.path()) }
        for (candidate, path) in [(address, API.listServers.path(query: ["consistency": "stale"]))] + others {
            do {
                let answer = try await attempt(ClientRequest(.GET, path), at: candidate)
                guard answer.status == 200, let index = Self.serversIndex(of: answer), index >= newest else { continue }
                if try take(try APIJSON.decode(Page<ServerDocument>.self, from: answer.body), at: index) { return }
            } catch {
                // The next answer triggers another attempt.
                continue
            }
        }
    }

    private func take(_ list: Page<ServerDocument>, at index: UInt64) throws -> Bool {
        let present = list.elements.map { PoolFile.Server(name: $0.name, query: $0.apiAddress, key: $0.key) }
        guard var file = servers.file else { return false }
        file.take(present, at: index)
        guard file.mistake == nil else { return false }
        do {
            try store?.change { $0.take(present, at: index) }
        } catch {
            // If the file cannot be written, the next command learns the list again.
        }
        use(try KnownServers(file))
        return true
    }

    private static func serversIndex(of response: ClientResponse) -> UInt64? {
        response.headers.first(name: APIHeader.servers).flatMap { UInt64($0) }
    }
}
