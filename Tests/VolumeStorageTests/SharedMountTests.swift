import AgentPorts
import Foundation
import Glibc
import PoolModel
import ServerEnvironment
import Testing

@testable import VolumeStorage

/// XFS stands for the shared storage here. The suite `storage` has real NFS.
@Suite("Links and devices on shared storage", .enabled(if: SmallXFS.blockedReason == nil, "\(SmallXFS.blockedReason ?? "")"))
struct SharedMountTests {
    private let shared: SmallXFS
    private let own: TemporaryFolder

    init() throws {
        shared = try SmallXFS(isMounted: true)
        own = try TemporaryFolder()
        write("secret", to: "\(own.path)/key")
        try #require(symlink("\(own.path)/key", "\(shared.path)/link") == 0)
        try #require(mknod("\(shared.path)/device", S_IFCHR | 0o600, status("/dev/null").st_rdev) == 0)
        try #require(openable() == ["link", "device"])
    }

    private func openable() -> [String] {
        ["link", "device"].filter { name in
            let descriptor = open("\(shared.path)/\(name)", O_RDONLY | O_CLOEXEC)
            return descriptor >= 0 && close(descriptor) == 0
        }
    }

    @Test("root cannot open them after the first look at a repository")
    func protectsRepository() async throws {
        let scene = try await Scene(at: shared.path) { $0.sharedMounts = SharedMounts(types: ["xfs"]) }

        #expect(await scene.storage.sightings(of: [scene.place]).count == 1)

        #expect(openable() == [])
    }

    @Test("root cannot open them after the check of a disk, also if its path already leads out of the storage")
    func protectsDisk() async throws {
        let storage = Scene.storage { $0.sharedMounts = SharedMounts(types: ["xfs"]) }
        try #require(symlink("../..\(shared.path)", "\(own.path)/OVS") == 0 && symlink(own.path, "\(shared.path)/folder") == 0)
        let path = "\(own.path)/OVS/folder/key"
        try #require(read(path) == "secret")

        #expect(try await storage.targets(of: [path], on: ServerID(1)).isEmpty)

        #expect(openable() == [] && read(path) == nil)
    }

    @Test("other mounts keep their links")
    func leavesOthers() async throws {
        try SharedMounts(types: ["xfs"]).protect("\(own.path)/key")
        try SharedMounts().protect("\(shared.path)/link")

        #expect(openable() == ["link", "device"])
    }
}
