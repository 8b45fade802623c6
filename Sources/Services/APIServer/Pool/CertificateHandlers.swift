import AgentCore
import APIDocuments
import AgentPorts
import OpenSSLTransport
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The requests about the organisation's certificate for the query port.
struct CertificateHandlers: Handlers {
    static let routes = [
        Route(API.showCertificate, showCertificate),
        Route(API.setCertificate, setCertificate),
        Route(API.removeCertificate, removeCertificate),
    ]

    let api: PoolAPI

    func showCertificate(_ request: APIRequest) async throws(APIRefusal) -> Reply<WebCertificateDocument> {
        try await reads.answer(request, Self.view)
    }

    func setCertificate(_ request: APIRequest, _ wanted: SetCertificateRequest) async throws(APIRefusal) -> Reply<WebCertificateDocument> {
        return try await writes.write(.setCertificate(try Self.read(wanted, at: clock.now().wall)), for: request, Self.view)
    }

    func removeCertificate(_ request: APIRequest) async throws(APIRefusal) -> Reply<WebCertificateDocument> {
        try await writes.write(.setCertificate(nil), for: request, Self.view)
    }

    private static let view: View<WebCertificateDocument> = { state, _ throws(APIRefusal) in
        WebCertificateDocument(names: state.webCertificate?.names ?? [], expiresAt: state.webCertificate.map { APITime($0.expiresAt) })
    }

    private static func read(_ wanted: SetCertificateRequest, at now: PoolTime) throws(APIRefusal) -> WebCertificate {
        guard max(wanted.chain.utf8.count, wanted.privateKey.utf8.count) <= WebCertificate.bytes.upperBound else {
            throw APIRefusal(
                .tooLarge, cause: "The chain or the key is larger than 32 KiB.", remedy: "Check that you sent the right files.")
        }
        let credential: WebCredential
        do throws(WebCredential.Fault) {
            credential = try WebCredential(chain: Array(wanted.chain.utf8), key: Array(wanted.privateKey.utf8))
        } catch {
            throw refusal(for: error)
        }
        let (start, end) = (credential.lifetime.notBefore, credential.lifetime.notAfter)
        guard start.secondsSinceEpoch * 1_000 <= now.milliseconds, now.milliseconds < end.secondsSinceEpoch * 1_000 else {
            throw APIRefusal(
                .badRequest, cause: "The certificate is valid only from \(start) until \(end).", remedy: "Use one that is valid now.")
        }
        guard !credential.lacksIssuer else {
            throw APIRefusal(
                .badRequest, cause: "The chain lacks the issuer of the certificate. Clients refuse it without an intermediate.",
                remedy: "Append the certificates of the issuers to the file, or use the file with the full chain.")
        }
        return WebCertificate(
            chain: credential.chainText, privateKey: Array(wanted.privateKey.utf8),
            names: Array(credential.names.prefix(WebCertificate.mostNames)),
            expiresAt: PoolTime(milliseconds: end.secondsSinceEpoch * 1_000))
    }

    private static func refusal(for fault: WebCredential.Fault) -> APIRefusal {
        let (cause, remedy) =
            switch fault {
            case .noCertificate: ("The chain has no certificate in PEM, or a damaged one.", "Check the file with `openssl x509 -in CHAIN`.")
            case .unreadableKey:
                ("The key is not in PEM, or it has a passphrase.", "Remove a passphrase with `openssl pkey -in KEY -out NEW`.")
            case .otherKey: ("The key does not belong to the first certificate of the chain.", "Use the key of that certificate.")
            case .wrongOrder:
                ("The chain is in the wrong order or too long.", "Put the server's certificate first, and then at most seven issuers.")
            case .noNames: ("The certificate has no DNS name.", "Use one whose subjectAltName has the names of your servers.")
            case .notForBrowsers:
                ("Browsers would refuse this certificate.", "Use one for TLS servers (serverAuth), with RSA, P-256 or P-384.")
            case .weak: ("A key or a signature in the chain is too weak.", "Use RSA with at least 2048 bits or ECDSA, and SHA-256.")
            }
        return APIRefusal(.badRequest, cause: cause, remedy: remedy)
    }
}
