import Glibc
import PoolModel
import ServerEnvironment
import Testing

@testable import VolumeStorage

/// The calling thread works on files as the user nobody. So its new files show that owner, as they do on NFS.
@Suite("A filer that shows root as nobody")
struct FilerTrialTests {
    private typealias SetUser = @convention(c) (uid_t) -> Int32
    private typealias Capabilities = @convention(c) (UnsafeMutablePointer<UInt32>, UnsafeMutablePointer<UInt32>) -> Int32

    private func function<Signature>(_ name: String, as type: Signature.Type) throws -> Signature {
        unsafeBitCast(try #require(dlsym(nil, name)), to: type)
    }

    private func trial(keepsRights: Bool) throws -> (result: Result<StorageOffer, ConnectionFailure>, left: [String]) {
        try #require(geteuid() == 0, "this test needs root")
        let folder = try TemporaryFolder()
        chmod(folder.path, 0o777)
        let setUser = try function("setfsuid", as: SetUser.self)
        let getRights = try function("capget", as: Capabilities.self)
        let setRights = try function("capset", as: Capabilities.self)
        // Version 3 of capget(2), for this thread.
        var header: [UInt32] = [0x2008_0522, 0]
        var rights = [UInt32](repeating: 0, count: 6)
        let code = getRights(&header, &rights)
        try #require(code == 0)
        let trial = FilerTrial(source: StorageSource(kind: .nfs, hosts: ["nas"], path: "/vms"), pool: Scene.identity)

        _ = setUser(65_534)
        if keepsRights { _ = setRights(&header, &rights) }
        let result = Result { () throws(ConnectionFailure) in try trial.examine(folder.path) }
        _ = setUser(0)
        return (result, SystemFile.names(in: folder.path, limit: 9))
    }

    @Test("it is accepted with a note if root has its rights")
    func accepts() throws {
        let (result, left) = try trial(keepsRights: true)

        #expect(try result.get().caveats.contains(.otherOwner))
        #expect(left.isEmpty)
    }

    @Test("a link in the place of the trial's folder changes nothing on the server")
    func followsNoLink() throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let ofServer = folder.path + "/server"
        let link = folder.path + "/link"
        try #require(mkdir(ofServer, 0o700) == 0)
        try #require(symlink(ofServer, link) == 0)

        let overrides = FilerTrial.overridesMode(of: link)

        let mode: mode_t = status(ofServer).st_mode & 0o777
        #expect(!overrides)
        #expect(mode == 0o700)
    }

    @Test("it is refused if root is squashed")
    func refuses() throws {
        let (result, left) = try trial(keepsRights: false)

        let failure = #expect(throws: ConnectionFailure.self) { try result.get() }
        #expect(failure?.fault == .denied)
        #expect(failure?.detail.hasSuffix("no_root_squash") == true)
        #expect(left.isEmpty)
    }
}
