/// The request of a server to join the pool (`POST /v1/join`). It contains a secret: never log it.
package struct JoinRequestDocument: Codable, Hashable, Sendable {
    /// The UUID of the token's pool.
    package var pool: String
    package var tokenID: UInt64
    /// The token's one-time secret: 32 bytes in base64url without padding.
    package var secret: String
    /// The server's name.
    package var name: String
    /// The server's `HOST:PORT` on the peer network.
    package var peerAddress: String
    /// The `HOST:PORT` of the server's query port.
    package var apiAddress: String
    /// The UUID of the server's data directory.
    package var storage: String
    /// The server's certificate signing request in PEM, for an EC P-256 key.
    package var signingRequest: String
    /// The HMAC-SHA-256 of the signing request's DER with the secret as key: 32 bytes in base64url without padding. It proves that the
    /// owner of the secret made the signing request.
    package var signingRequestCode: String
    /// The server's clock. The pool refuses a difference of more than 30 s.
    package var time: APITime
    /// The hypervisor: `simulated` or `xen`.
    package var hypervisor: String
    /// The SMBIOS UUID of the server's mainboard; absent if unknown.
    package var hardware: String?
    /// The server's CPUs, for a comparison with those of the other servers; absent if unknown.
    package var processor: ProcessorDocument?

    package init(
        pool: String, tokenID: UInt64, secret: String, name: String, peerAddress: String, apiAddress: String, storage: String,
        signingRequest: String, signingRequestCode: String, time: APITime, hypervisor: String, hardware: String? = nil,
        processor: ProcessorDocument? = nil
    ) {
        self.pool = pool
        self.tokenID = tokenID
        self.secret = secret
        self.name = name
        self.peerAddress = peerAddress
        self.apiAddress = apiAddress
        self.storage = storage
        self.signingRequest = signingRequest
        self.signingRequestCode = signingRequestCode
        self.time = time
        self.hypervisor = hypervisor
        self.hardware = hardware
        self.processor = processor
    }
}

/// The answer to a join. It contains the authority's private key: never log it, and store it with mode 0600.
package struct JoinAnswerDocument: Codable, Hashable, Sendable {
    /// The pool's UUID.
    package var pool: String
    package var poolName: String
    package var serverID: UInt64
    /// The server's certificate in PEM.
    package var certificate: String
    /// The authority's certificate in PEM.
    package var authorityCertificate: String
    /// The authority's private key in PEM.
    package var authorityKey: String
    /// The roles that the token granted: `vm`, `utility` or both.
    package var roles: [String]
    /// All members, including the new server.
    package var members: [MemberDocument]
    /// One sentence for each pair of servers, and direction, between which virtual machines cannot migrate live. Absent if there are none.
    package var warnings: [String]?
    /// The generation of the pool. Absent if the pool was never started again on one server.
    package var generation: UInt64?

    package init(
        pool: String, poolName: String, serverID: UInt64, certificate: String, authorityCertificate: String, authorityKey: String,
        roles: [String], members: [MemberDocument], warnings: [String]? = nil, generation: UInt64? = nil
    ) {
        self.pool = pool
        self.poolName = poolName
        self.serverID = serverID
        self.certificate = certificate
        self.authorityCertificate = authorityCertificate
        self.authorityKey = authorityKey
        self.roles = roles
        self.members = members
        self.warnings = warnings
        self.generation = generation
    }
}

/// The answer to a join with `?dryRun=true`. Everything was checked and nothing was changed.
package struct JoinCheckedDocument: Codable, Hashable, Sendable {
    package var pool: String
    package var poolName: String
    package var roles: [String]
    /// How far the joining server's clock is ahead of the answering server's clock; negative if it is behind.
    package var clockDifferenceMilliseconds: Int64
    package var members: [MemberDocument]
    /// As in the answer to a join.
    package var warnings: [String]?

    package init(
        pool: String, poolName: String, roles: [String], clockDifferenceMilliseconds: Int64, members: [MemberDocument],
        warnings: [String]? = nil
    ) {
        self.pool = pool
        self.poolName = poolName
        self.roles = roles
        self.clockDifferenceMilliseconds = clockDifferenceMilliseconds
        self.members = members
        self.warnings = warnings
    }
}

/// A member of the pool with its addresses.
package struct MemberDocument: Codable, Hashable, Sendable {
    package var id: UInt64
    package var name: String
    package var peerAddress: String
    package var apiAddress: String
    /// The SHA-256 of the server's public key, 64 hexadecimal digits. Other servers identify the server by this key.
    package var key: String

    package init(id: UInt64, name: String, peerAddress: String, apiAddress: String, key: String) {
        self.id = id
        self.name = name
        self.peerAddress = peerAddress
        self.apiAddress = apiAddress
        self.key = key
    }
}
