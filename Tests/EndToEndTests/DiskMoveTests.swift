import APIDocuments
import Foundation
import Testing

@Suite("A disk moves between the repositories of a real agent")
struct DiskMoveTests {
    @Test("its data, its name and its machine follow, while the machine runs and while it is off")
    func moves() throws {
        let pool = try KilledPool(servers: 1)
        @discardableResult func ovm(_ line: String, status: Int32 = 0) throws -> String {
            let outcome = try pool.scene.run(line.split(separator: " ").map(String.init) + ["--pool", "\(pool.folder)/pool.json"])
            try #require(outcome.status == status, "\(line): \(outcome.errors)")
            return outcome.output
        }
        func disk() throws -> VolumeDocument {
            try APIJSON.decode(VolumeDocument.self, from: Data(try ovm("disk show shop-disk1 -o json").utf8))
        }
        func ask(_ line: String) throws -> ProgramScene.Outcome {
            try pool.scene.run(line.split(separator: " ").map(String.init) + ["--pool", "\(pool.folder)/pool.json"])
        }
        try pool.scene.eventually("the pool to answer") { try ask("pool master").status == 0 }
        try FileManager.default.createDirectory(atPath: "\(pool.scene.folder)/fast", withIntermediateDirectories: false)
        try ovm("vm create shop --memory 256M --disk 8M --start")
        try ovm("storage create \(pool.scene.folder)/fast --name fast")
        try pool.scene.eventually("the server to see it") { try ask("storage show fast -o json").output.contains("canClone") }
        let first = try disk()
        try FileHandle(forWritingTo: URL(filePath: first.path)).write(contentsOf: Data("ledger".utf8))
        let content = FileManager.default.contents(atPath: first.path)
        let shown = try ovm("vm show shop")
        let generationID = try #require(shown.firstMatch(of: #/generation ID +(\S+)/#)).output.1

        try ovm("disk move shop-disk1 --to fast")
        let second = try disk()
        #expect(second.repository == "fast" && second.machines == ["shop"] && !FileManager.default.fileExists(atPath: first.path))
        #expect(try ovm("vm show shop --config").contains(second.path))
        try ovm("disk move shop-disk1 --to fast", status: 1)
        try ovm("vm stop shop --force")
        try ovm("disk move shop-disk1 --to \(first.repository)")

        #expect(try ovm("vm show shop").contains(generationID))
        #expect(try disk().path == first.path && FileManager.default.contents(atPath: first.path) == content)
        try ovm("vm start shop")
        try ovm("storage check")
    }
}
