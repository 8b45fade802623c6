import APIClient
import Foundation
import Testing

@Suite("ovm login, with the built program")
struct LoginTests {
    private static let password = "correct horse battery\n"

    @Test("with a password, somebody logs in, creates a group and shares a virtual machine; after the logout the token is invalid")
    func logsIn() throws {
        let scene = try ProgramScene()
        let pool = try scene.beginPool()
        let server = try #require(try PoolFile(path: pool).servers.first)
        let (file, copy) = ("\(scene.folder)/out-eva.json", "\(scene.folder)/out-copy.json")
        func ovm(_ line: String, _ pool: String, input: String? = nil) throws -> ProgramScene.Outcome {
            try scene.run(line.split(separator: " ").map(String.init) + ["--pool", pool], input: input)
        }
        let configuration = "\(scene.folder)/out-vm.cfg"
        try "name = 'web01'\nmemory = 64\n".write(toFile: configuration, atomically: true, encoding: .utf8)
        try #require(try ovm("vm create -f \(configuration)", pool).status == 0)

        let early = try ovm("account create eva --role user --group shop --password", pool, input: "short\n")
        let created = try ovm("account create eva --role administrator --password", pool, input: Self.password)
        let login = "login --name eva --server \(server.query) --server-key \(server.key)"
        let wrong = try ovm(login, file, input: "wrong horse battery\n")
        let begun = try ovm(login, file, input: Self.password)
        let group = try ovm("group create shop --memory 1G", file)
        let joined = try ovm("account set eva --add-group shop", file)
        let shared = try ovm("vm set web01 --group shop --owner eva", file)
        let events = try ovm("event ls --object vm/web01", file)
        try FileManager.default.copyItem(atPath: file, toPath: copy)
        let ended = try ovm("logout", file)

        // The group is checked before the password.
        #expect(early.isOneSentenceOfEach && early.errors.contains("There is no group \"shop\"."), "\(early)")
        #expect(created.status == 0 && created.output.contains("ovm login --name eva"), "\(created)")
        #expect(wrong.isOneSentenceOfEach && wrong.errors.contains("The name or the password is wrong."), "\(wrong)")
        #expect(begun.status == 0 && begun.errors.contains("You are logged in as eva (administrator)"), "\(begun)")
        #expect(group.status == 0 && joined.output.contains(#/groups +shop/#), "\(group)\(joined)")
        #expect(shared.output == "web01: owner eva, group shop\n", "\(shared)")
        #expect(events.output.contains("operator eva"), "\(events)")
        #expect(ended.output == "You are logged out.\n", "\(ended)")
        #expect(try ovm("vm ls", file).errors.contains("You are not logged in"))
        #expect(try ovm("vm ls", copy).errors.contains("has expired or is unknown"))

        // The administrator's pool file has a token beside the session.
        let both = "\(scene.folder)/both.json"
        try FileManager.default.copyItem(atPath: pool, toPath: both)
        try #require(try ovm("login --name eva", both, input: Self.password).status == 0)
        let kept = try ovm("logout", both)
        #expect(ended.errors.isEmpty && kept.errors.contains("will use the token or certificate in \(both)."), "\(kept)")
    }
}
