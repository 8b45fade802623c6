import AgentCore
import Foundation
import PoolModel
import Testing
import XenAdapter

@Suite("Images of suspended guests") struct SavedStateFileTests {
    private func withFile(_ body: (SavedStateFile, String) throws -> Void) throws {
        let folder = NSTemporaryDirectory() + "/image-\(UUID())"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let savedState = SavedStateLocation(root: nil, pool: UniqueIdentifier(high: 1, low: 2), stem: "web01-7", epoch: PlacementEpoch(3))
        try body(SavedStateFile(savedState, own: folder), "\(folder)/\(UniqueIdentifier(high: 1, low: 2))")
    }

    @Test("a saved state is below its storage root or in the server's own folder, with one folder per pool")
    func hasPlace() {
        let pool = UniqueIdentifier(high: 1, low: 2)
        let paths = ["/OVS", "/", nil].map {
            SavedStateLocation(root: $0, pool: pool, stem: "web01-7", epoch: PlacementEpoch(3)).path(own: "/own")
        }

        #expect(paths == ["/OVS/suspended", "/suspended", "/own"].map { "\($0)/\(pool)/web01-7-3.state" })
    }

    @Test("a saved state gets its final name after it is complete, only its owner can read it, and it can be deleted repeatedly")
    func writes() throws {
        try withFile { (file, folder) throws in
            var during: [String] = []
            try file.write(bytes: 1) { (descriptor) throws(FileFailure) in
                during = FileManager.default.subpaths(atPath: folder) ?? []
                #expect(write(descriptor, "memory", 6) == 6)
            }
            let mode = try FileManager.default.attributesOfItem(atPath: file.path)[.posixPermissions] as? Int
            let content = try String(contentsOfFile: file.path, encoding: .utf8)
            try file.remove()
            try file.remove()

            #expect(during == ["web01-7-3.state.unfinished"] && mode == 0o600 && content == "memory")
            #expect(FileManager.default.subpaths(atPath: folder) == [])
        }
    }

    @Test("the saved states of a machine are found by name and number, including unfinished ones")
    func findsAll() throws {
        try withFile { (file, folder) throws in
            try file.write(bytes: 1) { (_) throws(FileFailure) in }
            for name in [
                "web01-7-12.state.unfinished", "web01-7-x.state", "web01-71-1.state", "web01-7-.state",
                "web01-7-4.core",
            ] {
                #expect(FileManager.default.createFile(atPath: "\(folder)/\(name)", contents: nil))
            }

            let found = SavedStateFile.all(in: folder, stem: "web01-7")

            #expect(found.map(\.epoch) == [PlacementEpoch(3), PlacementEpoch(12)])
            #expect(found.map(\.savedState.path) == ["web01-7-3", "web01-7-12"].map { "\(folder)/\($0).state" })
            try found[1].savedState.remove()
            #expect(SavedStateFile.all(in: folder, stem: "web01-7").map(\.epoch) == [PlacementEpoch(3)])
        }
    }

    @Test("a failed saved state is deleted, and a saved state that would fill the disk is rejected")
    func leavesNothing() throws {
        try withFile { (file, folder) throws in
            #expect(throws: FileFailure(reason: "it failed")) {
                try file.write(bytes: 1) { (_) throws(FileFailure) in throw FileFailure(reason: "it failed") }
            }
            let full = #expect(throws: FileFailure.self) {
                try file.write(bytes: 1 << 60) { (_) throws(FileFailure) in Issue.record("it was begun") }
            }

            #expect(full?.reason.contains("iB free, but the guest's memory needs") == true)
            #expect(FileManager.default.subpaths(atPath: folder) == [])
        }
    }
}
