import NIOCore
import OpenSSLTransport
import Testing

@Suite("a handshake between two agents")
struct HandshakeTests {
    @Test("both ends learn the identity of the other, over TLS 1.3")
    func bothIdentitiesAreSeen() async throws {
        let pool = try LaboratoryPool()
        let first = try pool.server(1)
        let second = try pool.server(2)

        let link = try await Loopback.open(accepting: pool.peer(first), connecting: pool.peer(second))
        try await eventually("both handshakes end") {
            link.acceptingSeen.seen.handshake != nil && link.connectingSeen.seen.handshake != nil
        }
        await link.close()

        let atFirst = try #require(link.acceptingSeen.seen.handshake)
        let atSecond = try #require(link.connectingSeen.seen.handshake)
        #expect(atFirst.peer?.identity == .server(pool: pool.id, id: 2))
        #expect(atFirst.peer?.publicKeyFingerprint == second.key.publicKeyFingerprint)
        #expect(atFirst.peer?.certificateFingerprint == second.certificate.fingerprint)
        #expect(atSecond.peer?.identity == .server(pool: pool.id, id: 1))
        #expect(atFirst.version == "TLSv1.3" && atSecond.version == "TLSv1.3")
        #expect(link.acceptingSeen.seen.errors.isEmpty && link.connectingSeen.seen.errors.isEmpty)
    }

    /// Tries a handshake over real sockets. Returns the errors of each end.
    private func refuse(
        accepting: TLSContext, connecting: TLSContext, sourceLocation: SourceLocation = #_sourceLocation
    ) async throws -> (accepting: [TLSError], connecting: [TLSError]) {
        let link = try await Loopback.open(accepting: accepting, connecting: connecting)
        try await eventually("both ends close", sourceLocation: sourceLocation) {
            link.acceptingSeen.seen.isInactive && link.connectingSeen.seen.isInactive
        }
        await link.close()
        #expect(link.acceptingSeen.seen.handshake == nil, sourceLocation: sourceLocation)
        #expect(link.acceptingSeen.seen.errors.count == 1, sourceLocation: sourceLocation)
        #expect(link.connectingSeen.seen.errors.count == 1, sourceLocation: sourceLocation)
        return (link.acceptingSeen.seen.tlsErrors, link.connectingSeen.seen.tlsErrors)
    }

    @Test("a peer without a certificate is refused and receives the reason")
    func refusesNoCertificate() async throws {
        let pool = try LaboratoryPool()

        let ends = try await refuse(accepting: pool.peer(pool.server(1)), connecting: pool.queryClient(nil))

        #expect(ends.accepting == [.certificateRefused(.notPresented)])
        #expect(ends.connecting == [.alertReceived(TLSAlert(number: 116))])
        #expect(ends.connecting.first?.message.contains("refused our certificate") == true)
    }

    @Test("a server with an unknown key is refused on both ends, even if the authority issued its certificate")
    func refusesForgedServer() async throws {
        let pool = try LaboratoryPool()
        let member = try pool.peer(pool.server(1))
        _ = try pool.server(2)
        // A removed server has the authority's key and can issue any certificate.
        let forger = try pool.issuing(for: pool.id)
        let forged = try pool.peer(forger.server(2))

        let asConnecting = try await refuse(accepting: member, connecting: forged)
        let asAccepting = try await refuse(accepting: forged, connecting: member)

        let refusal = TLSError.certificateRefused(.unknownServer(.server(pool: pool.id, id: 2)))
        #expect(asConnecting.accepting == [refusal] && asAccepting.connecting == [refusal])
        #expect(asConnecting.connecting == [.alertReceived(TLSAlert(number: 42))])
    }

    @Test("a member with a known key is accepted, even with an expired certificate of another authority")
    func acceptsKnownKey() async throws {
        let pool = try LaboratoryPool()
        let key = try pool.server(2).key
        let certificate = try LaboratoryPool().authority.issueServerCertificate(
            id: 2, for: SigningRequest(key: key), at: CertificateTime.now.advanced(by: .seconds(-7200)), validity: .seconds(3600))
        let renewed = try pool.peer(TLSCredential(certificate: certificate, key: key))

        let link = try await Loopback.open(accepting: pool.peer(pool.server(1)), connecting: renewed)
        try await eventually("the handshake ends") { link.acceptingSeen.seen.handshake != nil }
        await link.close()

        #expect(link.acceptingSeen.seen.handshake?.peer?.identity.serverID == 2)
    }

    @Test("on the query port an expired certificate is refused, on either end")
    func refusesExpired() async throws {
        let pool = try LaboratoryPool()
        let expired = try pool.server(2, issuedIn: .seconds(-7200), validity: .seconds(3600))
        let sound = try pool.server(1)

        let asConnecting = try await refuse(accepting: pool.queryServer(sound), connecting: pool.queryClient(expired))
        let asAccepting = try await refuse(accepting: pool.queryServer(expired), connecting: pool.queryClient(sound))

        for error in [asConnecting.accepting.first, asAccepting.connecting.first] {
            guard case .certificateRefused(let refusal) = error else {
                Issue.record("not refused: \(String(describing: error))")
                continue
            }
            #expect(refusal.isExpired)
            #expect(refusal.message.hasPrefix("The remote server's certificate has expired."))
        }
        #expect(asConnecting.connecting == [.alertReceived(TLSAlert(number: 45))])
    }

    @Test("on the query port a certificate that is not valid yet is refused")
    func refusesNotYetValid() async throws {
        let pool = try LaboratoryPool()
        let early = try pool.queryClient(pool.server(2, issuedIn: .seconds(7200)))

        let ends = try await refuse(accepting: pool.queryServer(pool.server(1)), connecting: early)

        guard case .certificateRefused(let refusal) = ends.accepting.first else {
            Issue.record("accepted: \(ends.accepting)")
            return
        }
        #expect(refusal.isNotYetValid)
    }

    @Test("on the query port a certificate issued by a clock 30 s ahead is accepted")
    func acceptsClocksApart() async throws {
        let pool = try LaboratoryPool()
        let ahead = try pool.queryClient(pool.server(2, issuedIn: .seconds(30)))

        let link = try await Loopback.open(accepting: pool.queryServer(pool.server(1)), connecting: ahead)
        try await eventually("the handshake ends") { link.acceptingSeen.seen.handshake != nil }
        await link.close()

        #expect(link.acceptingSeen.seen.handshake?.peer?.identity.serverID == 2)
    }

    @Test("an operator is refused as a peer")
    func refusesWrongRole() async throws {
        let pool = try LaboratoryPool()

        let ends = try await refuse(accepting: pool.peer(pool.server(1)), connecting: pool.peer(pool.operator("alice")))

        #expect(ends.accepting == [.certificateRefused(.wrongRole(.operator(pool: pool.id, name: "alice")))])
    }

    @Test("an identity of another pool is refused, even with the same authority")
    func refusesForeignPool() async throws {
        let pool = try LaboratoryPool()
        let misused = try pool.issuing(for: LaboratoryPool.secondPool)
        let foreign = try pool.peer(misused.server(2))

        let ends = try await refuse(accepting: pool.peer(pool.server(1)), connecting: foreign)

        #expect(ends.accepting == [.certificateRefused(.foreignPool(.server(pool: LaboratoryPool.secondPool, id: 2)))])
    }

    @Test("the authority's own certificate is refused as a peer")
    func refusesAuthorityAsPeer() async throws {
        let pool = try LaboratoryPool()
        let own = try TLSCredential(certificate: pool.authority.certificate, key: pool.authority.key)

        let ends = try await refuse(accepting: pool.peer(pool.server(1)), connecting: pool.peer(own))

        #expect(ends.accepting == [.certificateRefused(.noIdentity)])
    }
}
