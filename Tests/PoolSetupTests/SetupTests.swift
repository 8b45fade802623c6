import AgentPorts
import APIDocuments
import Foundation
import PoolModel
import RaftCore
import ServerEnvironment
import Synchronization
import Testing

@testable import PoolSetup

/// Creates the storage as a file, after calling the test's function.
private struct InterruptedFounding: StorageFounding {
    let meanwhile: @Sendable () -> Void

    func create(path: String, initial: RaftStoredState) throws(LogStoreError) {
        meanwhile()
        guard FileManager.default.createFile(atPath: path, contents: Data("stored".utf8)) else {
            throw .cannotOpen(path: path, reason: "the test's folder is gone")
        }
    }
}

@Suite("Two setups in one directory")
final class SetupTests {
    private let folder: String

    init() throws {
        folder = "/tmp/ovm-setup-\(UUID().uuidString.prefix(8))"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
    }

    deinit {
        // A folder that cannot be deleted remains visible in /tmp.
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("could not remove \(folder)") }
    }

    private func setup(storageRoots: [String]? = nil) throws -> ServerSetup {
        let ports = try FreePorts.choose(2)
        return try ServerSetup(
            directory: DataDirectory("\(folder)/data"), name: "alpha", peerAddress: "127.0.0.1:\(ports[0])",
            apiAddress: "127.0.0.1:\(ports[1])", hypervisor: .simulated, storageRoots: storageRoots)
    }

    private func files() -> [String] {
        (FileManager.default.enumerator(atPath: "\(folder)/data")?.allObjects.compactMap { $0 as? String } ?? []).sorted()
    }

    @Test("a bootstrap during another one is refused, and deletes none of its files")
    func secondComesMeanwhile() throws {
        let setup = try setup()
        let second = try PoolBootstrap(setup: setup, poolName: "p", storage: InterruptedFounding {})
        let refusal = Mutex<SetupError?>(nil)
        let first = try PoolBootstrap(
            setup: setup, poolName: "p",
            storage: InterruptedFounding {
                do throws(SetupError) { _ = try second.run() } catch { refusal.withLock { $0 = error } }
            })

        _ = try first.run()

        #expect(refusal.withLock { $0 } == .environment(.inUse(path: "\(folder)/data")))
        #expect(Set(files()).isSuperset(of: ["agent.json", "pool.json", "pool.sqlite", "certificates/authority.key", "lock"]))
    }

    @Test("the given storage roots are in agent.json; an invalid one is refused")
    func keepsStorageRoots() throws {
        let setup = try setup(storageRoots: ["/OVS", "/srv/xen"])

        _ = try PoolBootstrap(setup: setup, poolName: "p", storage: InterruptedFounding {}).run()

        #expect(try AgentConfiguration(setup.directory).storageRoots == ["/OVS", "/srv/xen"])
        let refusal = #expect(throws: SetupError.self) { try self.setup(storageRoots: ["srv"]) }
        #expect(
            refusal?.message == """
                srv cannot be a storage root. Set --storage-root to a path that begins with a slash. \
                The path must not end with a slash, or contain // or a folder named `.` or `..`.
                """)
    }

    @Test("a setup that made its first check before another one finished is refused, and changes nothing")
    func secondHasLookedBefore() throws {
        let late = try setup()
        try late.check()
        _ = try PoolBootstrap(setup: setup(), poolName: "p", storage: InterruptedFounding {}).run()
        let before = files()

        #expect(throws: SetupError.environment(.alreadyFounded(path: "\(folder)/data"))) { _ = try late.takeDirectory() }

        #expect(files() == before)
    }
}
