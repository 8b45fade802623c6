import APIClient
import Foundation
import Testing

@Suite("Root on a server that has joined", .timeLimit(.minutes(5)))
struct RootTests {
    @Test("uses ovm with the pool file of the join, which has no secret, and learns of new servers; a removed server has no rights")
    func needsNoPoolFile() throws {
        let pool = try KilledPool(servers: 3)
        let path = "\(pool.directory("charlie"))/pool.json"
        func root(_ line: String) throws -> ProgramScene.Outcome {
            try pool.scene.run(line.split(separator: " ").map(String.init) + ["--pool", path])
        }
        func admin(_ line: String) throws -> ProgramScene.Outcome {
            try pool.scene.run(line.split(separator: " ").map(String.init) + ["--pool", "\(pool.folder)/pool.json"])
        }
        let begin = try PoolFile(path: path)

        try pool.scene.eventually("the pool to answer") { try root("vm tag set web01 by root").status == 0 }
        let events = try root("event ls --by root/charlie --kind tag-set")
        let token = try root("pool token create")
        let nameless = try root("account rotate-token")
        // Another member serves root too. It forwards the changes in the name of charlie.
        pool.kill("charlie")
        try pool.scene.eventually("another server to answer") { try root("vm tag set web01 by others").status == 0 }
        try pool.start("charlie")
        try pool.scene.eventually("charlie to be removed") {
            _ = try admin("vm stop --all --force --yes")
            return try admin("server delete charlie").status == 0
        }
        let removed = try root("vm ls")

        #expect(begin.token == nil && begin.servers.first?.name == "charlie" && begin.servers.count == 3)
        #expect(events.status == 0 && events.output.contains("root charlie"), "\(events)")
        #expect(token.status == 0 && token.output.hasPrefix("ovm1."), "\(token)")
        #expect(nameless.isOneSentenceOfEach && nameless.errors.contains("Add the name of an account"), "\(nameless)")
        #expect(removed.status != 0, "\(removed)")
    }
}
