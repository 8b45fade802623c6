import APIDocuments
import OpenSSLTransport
import PoolModel
import PoolRequests
import PoolViews

/// A join request whose values are valid and whose signing request is verified.
struct JoinReading: Sendable {
    let pool: PoolID
    let time: APITime
    let signingRequest: SigningRequest
    /// Whether the owner of the token's secret made the signing request.
    let isBoundToSecret: Bool
    /// The host of the server's query address, for its certificate.
    let queryHost: String
    let command: JoinRequest
    /// The server's CPUs, if the request has them. They are only compared here. The pool stores them when the agent opens its first
    /// session.
    let processor: ProcessorFacts?

    /// - Throws: a refusal of the first invalid value, with the expected format.
    init(_ document: JoinRequestDocument) throws(APIRefusal) {
        guard let pool = UniqueIdentifier(document.pool) else { throw .badField("pool", document.pool, expected: "the pool's UUID") }
        guard let storage = UniqueIdentifier(document.storage) else {
            throw .badField("storage", document.storage, expected: "a UUID in the 8-4-4-4-12 form")
        }
        let name = try References.newServerName(document.name)
        processor = try document.processor.map { (document) throws(APIRefusal) in try ProcessorFacts(document) }
        let peer = try Self.address(document.peerAddress, "peerAddress")
        let query = try Self.address(document.apiAddress, "apiAddress")
        let request = try Self.signingRequest(document.signingRequest)
        let key = request.publicKeyFingerprint
        self.pool = pool
        time = document.time
        signingRequest = request
        let secret = try Self.secret(document.secret)
        let code = Cryptography.authenticationCode(for: request.der, key: secret)
        isBoundToSecret = Cryptography.areEqual(code, try Self.code(document.signingRequestCode))
        queryHost = query.host
        let server = NewServer(
            name: name, peerAddress: peer.description, apiAddress: query.description, roles: document.hypervisor == "witness" ? [] : .all,
            key: key, storage: storage,
            hardware: try Self.hardware(document.hardware))
        command = JoinRequest(token: TokenID(document.tokenID), secret: SHA256Digest(of: secret), server: server)
    }

    private static func address(_ text: String, _ what: String) throws(APIRefusal) -> NetworkAddress {
        guard let address = NetworkAddress(text) else { throw .badField(what, text, expected: "HOST:PORT, or [HOST]:PORT for IPv6") }
        return address
    }

    private static func hardware(_ text: String?) throws(APIRefusal) -> UniqueIdentifier? {
        guard let text else { return nil }
        guard let hardware = UniqueIdentifier(text) else {
            throw .badField("hardware", text, expected: "the SMBIOS UUID of the server, or omit the value")
        }
        return hardware
    }

    private static func signingRequest(_ pem: String) throws(APIRefusal) -> SigningRequest {
        do {
            return try SigningRequest(pem: Array(pem.utf8))
        } catch {
            // The error's own advice is about files, which a join does not use.
            let reason = error.message.split(separator: ". ").prefix(1).joined()
            throw APIRefusal(
                .badRequest, cause: "The joining server sent an unusable certificate signing request. \(reason).",
                remedy: "Run `ovm pool join` again. If that fails too, check that all servers have the same version of ovm.")
        }
    }

    private static func secret(_ text: String) throws(APIRefusal) -> [UInt8] {
        guard let bytes = Base64URL.decode(text), bytes.count == 32 else {
            // The error does not repeat the secret, because answers may be logged.
            throw APIRefusal(
                .tokenRefused, cause: "The join token's secret is incomplete or damaged.",
                remedy: "Copy the whole token, or create a new one with `ovm pool token create`.")
        }
        return bytes
    }

    private static func code(_ text: String) throws(APIRefusal) -> [UInt8] {
        guard let bytes = Base64URL.decode(text), bytes.count == 32 else {
            throw .badField(
                "signingRequestCode", text,
                expected: """
                    an HMAC-SHA-256 in base64url. Compute it from the certificate signing request, with the join token's secret as key
                    """)
        }
        return bytes
    }
}
