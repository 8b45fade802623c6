import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@Suite("The operations of a move from a SAN")
struct DeviceRemovalTests {
    /// Completes the operation that waits, and returns it.
    @discardableResult
    private static func complete(in scene: inout AgentScene) throws -> StorageOperation {
        let position: Int? = scene.effects.firstIndex { if case .performStorage = $0 { true } else { false } }
        guard let position, case .performStorage(let attempt, let operation) = scene.effects.remove(at: position) else {
            throw AgentScene.NoAnswer()
        }
        scene.step(.storageEnded(attempt, .done(StorageFindings())))
        return operation
    }

    @Test("the agent removes its device of the original, and then copies")
    func removesFirst() throws {
        var scene: AgentScene = try AgentScene(disk: AgentScene().disk, run: 2, coder: AgentScene.Coding(newestFormat: 2))
        scene.elapse(.seconds(3))
        let folder: RepositoryDefinition = RepositoryDefinition(
            name: try #require(RepositoryName("near")),
            place: RepositoryPlace(kind: .folder, location: "/OVS", identity: UniqueIdentifier(high: 6, low: 6)))
        var san: RepositoryDefinition = RepositoryDefinition(
            name: try #require(RepositoryName("far")),
            place: RepositoryPlace(kind: .san, location: "36a", identity: UniqueIdentifier(high: 6, low: 7)))
        san.source = StorageSource(address: "san:36a")
        var sightings: [RepositorySighting] = []
        for definition in [folder, san] {
            _ = try scene.submit(.addRepository(definition))
            try Self.complete(in: &scene)
            sightings.append(
                RepositorySighting(identity: definition.place.identity, capacity: Mebibytes(9_000), free: Mebibytes(9_000), canClone: false)
            )
        }
        scene.step(.factsRead(AgentScene.facts.seeing(sightings)))
        let name: VolumeName = try #require(VolumeName("data"))
        _ = try scene.submit(
            .createVolume(VolumeDefinition(name: name, kind: .disk, repository: .named(san.name), origin: .empty(Mebibytes(100)))))
        try Self.complete(in: &scene)

        _ = try scene.submit(.volume(.named(name), .move(to: .named(folder.name))))

        guard case .move(.removeDevice(let removed)) = try Self.complete(in: &scene),
            case .copy(_, from: let original, _) = try Self.complete(in: &scene)
        else { throw AgentScene.NoAnswer() }
        #expect(removed.path == original.path && original.isMovingAway && original.repository == san.place)
    }
}
