package import APIDocuments
import FoundationEssentials
import Glibc
import OpenSSLTransport
import PoolModel

/// The pool file `pool.json`: the pool's servers and the client's credential. It can hold a secret: never log it.
package struct PoolFile: Codable, Hashable, Sendable {
    /// The pool's UUID.
    package var pool: String
    /// The bearer token of an account; nil if `certificate` is the credential.
    package var token: String?
    /// The new token of an interrupted replacement. Either `token` or this one is valid.
    package var nextToken: String?
    /// The token of a session that `ovm login` has begun. Until `ovm logout` it is used instead of the other credentials.
    package var session: String?
    /// The files of the client's certificate. Root on a server uses the certificate of the server.
    package var certificate: CertificateFiles?
    /// The pool's servers, in the order in which they are tried; at least one.
    package var servers: [Server]
    /// The log index of the list `servers`; nil before a server has sent one.
    package var serversIndex: UInt64?

    /// The paths of a certificate and its private key, both in PEM. The agent may renew the certificate.
    package struct CertificateFiles: Codable, Hashable, Sendable {
        package var certificate: String
        package var key: String

        package init(certificate: String, key: String) {
            self.certificate = certificate
            self.key = key
        }
    }

    /// One server of the pool.
    package struct Server: Codable, Hashable, Sendable {
        package var name: String
        /// The query port as `HOST:PORT`.
        package var query: String
        /// The SHA-256 of the server's public key, in hexadecimal. A client trusts only this key at this address.
        package var key: String
        /// The query port as the pool knows it, if that is another address. It may be behind a tunnel.
        package var pooled: String?
        /// The process of the agent, if the server belongs to a demonstration pool on this machine.
        package var pid: Int32?
        /// The data directory, for a demonstration pool.
        package var data: String?
        /// The address for other agents as `HOST:PORT`, for a demonstration pool.
        package var peer: String?

        package init(name: String, query: String, key: String, pid: Int32? = nil, data: String? = nil, peer: String? = nil) {
            self.name = name
            self.query = query
            self.key = key
            self.pid = pid
            self.data = data
            self.peer = peer
        }
    }

    /// The maximum size of a pool file in bytes.
    package static let byteLimit = 262_144
    private static let serverLimit = 64
    private static let tokenLimit = 4_096

    package init(pool: String, token: String, servers: [Server], serversIndex: UInt64? = nil) {
        self.pool = pool
        self.token = token
        self.servers = servers
        self.serversIndex = serversIndex
    }

    /// Makes the pool file of a client that shows a certificate.
    package init(pool: String, certificate: CertificateFiles, servers: [Server]) {
        self.pool = pool
        self.certificate = certificate
        self.servers = servers
    }

    /// Makes the pool file of a client that has not logged in yet.
    package init(pool: String, servers: [Server], serversIndex: UInt64? = nil) {
        self.pool = pool
        self.servers = servers
        self.serversIndex = serversIndex
    }

    /// Reads and checks a pool file.
    ///
    /// - Throws: `PoolFileError`; also if other users may read the file.
    package init(path: String) throws(PoolFileError) {
        let bytes: [UInt8]
        do {
            bytes = try SecretFile.readText(path, limit: Self.byteLimit)
        } catch {
            throw PoolFileError(error, path: path)
        }
        do {
            self = try APIJSON.decode(PoolFile.self, from: Data(bytes))
        } catch {
            throw .malformed(path: path, cause: "it is not valid JSON, or an entry is missing")
        }
        if let cause = mistake { throw .malformed(path: path, cause: cause) }
    }

    /// Writes the file with mode 0600, durably and atomically.
    package func write(to path: String) throws(PoolFileError) {
        do {
            try SecretFile.write(Array(APIJSON.encode(self)) + [UInt8(ascii: "\n")], to: path)
        } catch let error as CertificateError {
            guard case .fileFailed(_, _, let errno) = error else { throw PoolFileError(error, path: path) }
            throw .unwritable(path: path, cause: String(cString: strerror(errno)))
        } catch {
            throw .unencodable(path: path)
        }
    }

    /// The token that the client sends; nil if it uses a certificate, or if nobody has logged in.
    package var bearer: String? { session ?? token }

    /// Whether the client can use the pool. Otherwise somebody has to log in first.
    package var hasCredential: Bool { bearer != nil || certificate != nil }

    /// The addresses of the query ports, in order.
    package var addresses: [NetworkAddress] { servers.compactMap { NetworkAddress($0.query) } }

    /// Replaces the list of servers by the pool's list at a log index.
    ///
    /// A server that is in both lists keeps its entry, because its address may be that of a tunnel. If the entry had the pool's
    /// address, it follows a server that has moved.
    mutating func take(_ present: [Server], at index: UInt64) {
        // Another command may have written a newer list.
        guard index > serversIndex ?? 0 else { return }
        let kept = servers.compactMap { old -> Server? in
            // A server that has moved keeps its name, and one that was renamed keeps its address.
            let isSame = { (new: Server) in new.key == old.key && (new.name == old.name || new.query == old.pooled ?? old.query) }
            guard let new = present.first(where: isSame) else { return nil }
            var server = old
            server.name = new.name
            if serversIndex != nil, old.pooled == nil { server.query = new.query }
            server.pooled = new.query == server.query ? nil : new.query
            return server
        }
        servers = kept + present.filter { new in !kept.contains { $0.name == new.name } }
        serversIndex = index
    }

    /// The first error in the file that prevents its use; nil if there is none.
    var mistake: String? {
        if !CertificateIdentity.isPool(pool) { return "the value of `pool` is not a UUID in lower case" }
        if !(1...Self.serverLimit).contains(servers.count) {
            return "it lists \(servers.count) servers, but must list 1 to \(Self.serverLimit)"
        }
        guard [token, nextToken, session].compactMap({ $0 }).allSatisfy(Self.isToken) else {
            return "a token in the file is empty, too long or has invalid characters"
        }
        for server in servers where NetworkAddress(server.query) == nil {
            return "each entry in `servers` needs a field `query` with the server's address (HOST:PORT)"
        }
        for server in servers where SHA256Digest(hexadecimal: server.key) == nil {
            return "each entry in `servers` needs a field `key` with 64 hexadecimal digits"
        }
        return nil
    }

    private static func isToken(_ text: String) -> Bool {
        !text.isEmpty && text.utf8.count <= tokenLimit && text.utf8.allSatisfy { (0x21...0x7E).contains($0) }
    }
}

extension PoolFile {
    /// The folder of the demonstration that wrote this file. Nil for other pools.
    package var demoFolder: String? { servers.first?.data.map { URL(filePath: $0).deletingLastPathComponent().standardizedFileURL.path } }
}

extension PoolFileError {
    init(_ error: CertificateError, path: String) {
        switch error {
        case .keyFileUnsafe(_, let reason): self = .unsafe(path: path, reason: reason)
        case .fileFailed(_, _, ENOENT): self = .notFound(places: [path])
        case .fileFailed(_, _, let errno): self = .unreadable(path: path, cause: String(cString: strerror(errno)))
        case .malformed: self = .malformed(path: path, cause: "it is longer than \(PoolFile.byteLimit) bytes")
        case .notText(_, let cause, _): self = .malformed(path: path, cause: "it \(cause)")
        case .unsupportedKey, .keyMismatch, .signatureRefused, .chainRefused, .nameRefused, .libraryFailed:
            self = .unreadable(path: path, cause: error.message)
        }
    }
}
