import AgentPorts
import Glibc
import Testing

@testable import VolumeStorage

@Suite("The probe of a repository before a restart")
struct ProbeTests {
    @Test("leaves no file behind, and never writes to a mount point without its storage")
    func probes() async throws {
        let scene = try await Scene()
        let before = scene.names("")

        try await scene.storage.probe(scene.place)
        #expect(scene.names("") == before)

        unlink(scene.path(".ovm-repository"))
        await #expect(throws: VolumeError.self) { try await scene.storage.probe(scene.place) }
    }
}
