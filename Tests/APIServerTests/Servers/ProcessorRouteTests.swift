import APIDocuments
import Foundation
import OpenSSLTransport
import PoolMessages
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolViews

@Suite("The CPUs of servers")
struct ProcessorRouteTests {
    private static let skylake = "bfebfbff:77fef3ff:2c100800:00000121:0000000f:d39ffffb:00000008:00000100"
    /// CPU features without AVX2, AVX-512 and others of that time.
    private static let ivyBridge = "bfebfbff:77fee3ff:2c100800:00000001:00000001:00000281:00000000:00000100"

    private static func document(_ features: String, vendor: String = "GenuineIntel") -> ProcessorDocument {
        ProcessorDocument(
            vendor: vendor, model: "Xeon", sockets: 2, coresPerSocket: 8, threadsPerCore: 2, numaNodes: 2, features: features,
            liveDomainTypes: ["pv", "hvm"])
    }

    /// A pool in which beta has older CPUs than alpha.
    private static func scene() async throws -> Scene {
        let scene = try await Scene()
        for (number, features) in [(1, skylake), (2, ivyBridge)] as [(UInt64, String)] {
            let facts = Scene.facts(memory: 4_096)
            let told = ServerFacts(
                totalMemory: facts.totalMemory, reservedMemory: facts.reservedMemory, processors: 32, cards: facts.cards,
                bridges: facts.bridges, storageRoots: facts.storageRoots, domainTypes: facts.domainTypes, hypervisor: facts.hypervisor,
                processor: try ProcessorFacts(document(features)))
            await scene.gateway.apply(
                .serverFacts(server: ServerID(number), session: SessionNumber(1), told), .server(ServerID(number)))
        }
        return scene
    }

    private static func join(_ scene: Scene, _ processor: ProcessorDocument?, dryRun: Bool) async throws -> Scene.Answer {
        let created = try await scene.send("POST", "/v1/tokens").document(TokenCreatedDocument.self)
        let token = try JoinTokenText(text: created.token)
        let signing = try SigningRequest(key: try PrivateKey.generate())
        let code = Cryptography.authenticationCode(for: signing.der, key: token.secret)
        let document = JoinRequestDocument(
            pool: token.poolText, tokenID: token.tokenID, secret: token.secretText, name: "gamma", peerAddress: "10.0.0.3:8899",
            apiAddress: "10.0.0.3:4443", storage: "00000000-0000-0000-0000-000000000003",
            signingRequest: String(decoding: signing.pem, as: UTF8.self), signingRequestCode: Base64URL.encode(code),
            time: APITime(milliseconds: FakeClock.start), hypervisor: "simulated", processor: processor)
        return try await scene.send(
            "POST", "/v1/join" + (dryRun ? "?dryRun=true" : ""), bytes: Array(try APIJSON.encode(document)), as: nil)
    }

    @Test("a server shows its CPUs and the features that others lack; a list shows only the CPUs")
    func shows() async throws {
        let scene = try await Self.scene()

        let alpha = try await scene.send("GET", "/v1/servers/alpha").document(ServerDocument.self)
        let beta = try await scene.send("GET", "/v1/servers/beta").document(ServerDocument.self)
        let list = try await scene.send("GET", "/v1/servers").document(Page<ServerDocument>.self).elements

        #expect(alpha.facts?.processor == Self.document(Self.skylake))
        #expect(alpha.processorGaps?.map(\.server) == ["beta"])
        #expect(alpha.processorGaps?.first?.features.starts(with: ["fma", "abm", "3dnowprefetch"]) == true)
        #expect(alpha.processorGaps?.first?.vendor == nil)
        #expect(beta.processorGaps == nil)
        #expect(alpha.hiddenFeatures == alpha.processorGaps?.first?.features && beta.hiddenFeatures == nil)
        #expect(list.map(\.facts?.processor?.features) == [Self.skylake, Self.ivyBridge])
        #expect(list.allSatisfy { $0.processorGaps == nil })
    }

    @Test("a server without information about its CPUs is not compared")
    func isSilent() async throws {
        let scene = try await Scene()

        let alpha = try await scene.send("GET", "/v1/servers/alpha").document(ServerDocument.self)
        let checked = try await Self.join(scene, Self.document(Self.skylake), dryRun: true).document(JoinCheckedDocument.self)

        #expect(alpha.facts != nil && alpha.facts?.processor == nil && alpha.processorGaps == nil)
        #expect(checked.warnings == nil)
    }

    @Test("a joining server is accepted with warnings about missing CPU features, also with dryRun", arguments: [true, false])
    func warns(dryRun: Bool) async throws {
        let scene = try await Self.scene()

        _ = try await scene.createMachine(preferred: ["alpha"])
        _ = try await scene.send("POST", "/v1/vms/web01/start")

        let old = try await Self.join(scene, Self.document(Self.ivyBridge.replacing("00000281", with: "00000081")), dryRun: dryRun)
        let warnings = try #require(
            try dryRun ? old.document(JoinCheckedDocument.self).warnings : old.document(JoinAnswerDocument.self).warnings)

        #expect(old.status == 200)
        let expected: [Message] = [
            .baselineLowered(server: "gamma", features: ["erms"], rest: 0),
            .machinesAboveBaseline(server: "gamma", vms: ["web01"], rest: 0),
        ]
        #expect(warnings.map(\.code) == expected.map(\.code))
        #expect(warnings.map(\.whole) == expected.map(\.words))
    }

    @Test("another vendor causes a warning, but missing information does not")
    func namesMakers() async throws {
        let scene = try await Self.scene()

        let other = try await Self.join(scene, Self.document(Self.ivyBridge, vendor: "AuthenticAMD"), dryRun: true)
            .document(JoinCheckedDocument.self)
        let none = try await Self.join(scene, nil, dryRun: true).document(JoinCheckedDocument.self)
        let silent = try await Self.join(scene, Self.document("", vendor: ""), dryRun: true).document(JoinCheckedDocument.self)

        let expected: Message = .vendorsDiffer(server: "gamma", vendor: "AuthenticAMD", other: "GenuineIntel")
        #expect(other.warnings == [FindingDocument(expected)])
        #expect(none.warnings == nil && silent.warnings == nil)
    }

    @Test("`cpu` is checked, reaches the vm.cfg, and the answers say where the machine can migrate")
    func setsMode() async throws {
        let scene = try await Self.scene()
        _ = try await scene.createMachine(preferred: ["alpha"])
        func machine() async throws -> MachineDocument { try await scene.send("GET", "/v1/vms/web01").document() }

        #expect(try await scene.send("PATCH", "/v1/vms/web01", #"{"cpu": "hots"}"#).status == 400)
        #expect(try await scene.send("PATCH", "/v1/vms/web01", #"{"cpu": "host"}"#).status == 200)
        let off = try await machine()
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        let started = try await machine()

        #expect(off.cpu == "host" && off.configuration?.contains("cpu_features") == true)
        #expect(off.migrationTargets == [MigrationTargetsDocument(server: "alpha", targets: [])])
        #expect(started.processorGaps?.map(\.server) == ["beta"] && started.hiddenFeatures == nil)
        #expect(try await scene.send("PATCH", "/v1/vms/web01", #"{"cpu": "baseline"}"#).status == 409)
    }

    @Test("invalid information about CPUs is refused")
    func refuses() async throws {
        let scene = try await Self.scene()
        var bad: [ProcessorDocument] = Array(repeating: Self.document(Self.skylake), count: 7)
        bad[0].features = "BFEBFBFF"
        bad[1].sockets = 0
        bad[2].vendor = "a\nb"
        bad[3].liveDomainTypes = ["king"]
        bad[4].liveDomainTypes = ["pv", "pv", "pv", "pv"]
        bad[5].model = String(repeating: "x", count: 129)
        let offer = #"{"standard": "x", "maximum": ""}"#
        bad[6].pvOffer = try JSONDecoder().decode(FeatureOfferDocument.self, from: Data(offer.utf8))

        for document in bad { #expect(try await Self.join(scene, document, dryRun: false).status == 400) }

        #expect(await scene.gateway.state.activeServers.count == 2)
    }
}
