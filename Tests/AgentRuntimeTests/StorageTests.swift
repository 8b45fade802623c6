import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import AgentRuntime

@Suite("An agent's work on the pool's storage", .timeLimit(.minutes(2)))
struct StorageTests {
    private static let place = RepositoryPlace(kind: .folder, location: "/OVS", identity: UniqueIdentifier(high: 6, low: 6))
    private static let attempt = StorageAttempt(job: TaskID(7), number: 1)

    /// Storage that records the calls. Uploads never end by themselves.
    private final class FakeVolumes: VolumePort {
        private let calls = Mutex<[String]>([])
        var log: [String] { calls.withLock { $0 } }

        private func note(_ call: String) { calls.withLock { $0.append(call) } }

        func sightings(of places: [RepositoryPlace]) async -> [RepositorySighting] {
            places.map { RepositorySighting(identity: $0.identity, capacity: Mebibytes(1_000), free: Mebibytes(900), canClone: true) }
        }

        func perform(
            _ operation: StorageOperation, as attempt: StorageAttempt, progress: @escaping @Sendable (Int) -> Void
        ) async -> StorageOperationResult {
            switch operation {
            case .prepare(let place): return .done(StorageFindings(identity: place.identity))
            case .receive:
                note("begin")
                progress(10)
                do { try await Task.sleep(for: .seconds(3_600)) } catch { note("cancelled") }
                return .cancelled
            default: return .done(StorageFindings(size: Mebibytes(100)))
            }
        }

        func keepUploads() { note("keep") }
        func received(for job: TaskID) async -> Int64? { nil }
        func receive(_ bytes: [UInt8], at offset: Int64, for job: TaskID) async throws(VolumeError) -> Int64 { offset }
        func files(in place: RepositoryPlace) async throws(VolumeError) -> [StoredFile] { [] }
    }

    private static func write(_ command: PoolCommand, _ scene: LoopScene) async throws {
        let admin = Principal.operator(name: "admin", account: AccountID(2), token: nil)
        let written = await scene.loop.write(command, principal: admin, reason: "", idempotency: nil, expected: nil)
        guard case .outcome(.done, _) = written.answer else {
            Issue.record("\(written.answer)")
            throw FakePast.Unexpected()
        }
    }

    private static func look<Value: Sendable>(_ scene: LoopScene, _ body: @escaping @Sendable (PoolState) -> Value?) async -> Value? {
        guard case .value(let value, _) = await scene.loop.read(.stale, { state, _ in body(state) }) else { return nil }
        return value
    }

    @Test("a new repository is seen at once, volumes are made there, and a stop keeps uploads before it cancels them")
    func makesVolumes() async throws {
        let volumes = FakeVolumes()
        let scene = try LoopScene(volumes: volumes)
        let running = Task { try await scene.loop.run() }
        let name = try #require(RepositoryName("main"))
        func volume(_ text: String, _ kind: VolumeKind, _ origin: VolumeOrigin) throws -> PoolCommand {
            .createVolume(
                VolumeDefinition(name: try #require(VolumeName(text)), kind: kind, repository: .named(name), origin: origin))
        }

        try await Self.write(.addRepository(RepositoryDefinition(name: name, place: Self.place, server: nil)), scene)
        try await LoopScene.eventually("the repository to be seen") {
            await Self.look(scene) { $0.servers[ServerID(1)]?.facts?.repositories.first?.identity } == Self.place.identity
        }
        try await Self.write(try volume("web", .disk, .empty(Mebibytes(100))), scene)
        try await LoopScene.eventually("the disk") { await Self.look(scene) { $0.volumes.values.first?.state } == .ready }
        try await Self.write(try volume("cd", .iso, .upload(bytes: 1_000, nil)), scene)
        try await LoopScene.eventually("the upload to begin") { volumes.log == ["begin"] }
        scene.loop.stop()
        try await running.value

        #expect(Array(volumes.log.prefix(3)) == ["begin", "keep", "cancelled"])
        let isOpen = await scene.loop.core.state.servers[ServerID(1)]?.isSessionOpen
        #expect(isOpen == false, "the session ends after the operations")
    }

    @Test("the end of the sequence cancels an operation, which still reports its result")
    func cancels() async throws {
        let volumes = FakeVolumes()
        let (cancellation, cancelling) = AsyncStream.makeStream(of: Never.self)
        let label = VolumeLabel(identity: Self.place.identity, name: try #require(VolumeName("cd")), kind: .iso)
        let upload = StorageOperation.receive(
            VolumePlace(repository: Self.place, file: "iso/cd.iso", label: label), kind: .iso, bytes: 1_000, nil)
        async let result = StorageWorker(volumes: volumes).perform(
            upload, as: Self.attempt, progress: { _ in }, cancellation: cancellation)
        try await LoopScene.eventually("the upload to begin") { volumes.log == ["begin"] }

        cancelling.finish()

        #expect(await result == .cancelled)
        #expect(volumes.log == ["begin", "cancelled"])
    }

    @Test("a server without access to storage reports that as a failure")
    func hasNoStorage() async {
        let (cancellation, _) = AsyncStream.makeStream(of: Never.self)

        let result = await StorageWorker(volumes: nil).perform(
            .prepare(Self.place), as: Self.attempt, progress: { _ in }, cancellation: cancellation)

        guard case .failed(let cause) = result else { return #expect(Bool(false), "\(result)") }
        #expect(cause == .serverCannotManageStorage)
    }
}
