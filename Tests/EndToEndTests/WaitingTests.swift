import Foundation
import Testing

@Suite("A command that waits for a task", .timeLimit(.minutes(5)))
struct WaitingTests {
    @Test("shows why the task waits, and after Ctrl-C how to watch and cancel the task")
    func isInterrupted() throws {
        let pool = try KilledPool(servers: 3)
        let file = "\(pool.folder)/pool.json"
        func ovm(_ words: String...) throws -> ProgramScene.Outcome { try pool.scene.run(words + ["--pool", file]) }
        func isShown(_ status: String) throws -> Bool {
            try ovm("vm", "ls", "--status", status, "-o", "name").output.split(separator: "\n").contains("web01")
        }
        try pool.scene.eventually("web01 to run") { try isShown("Running") }
        let shown = try ovm("vm", "show", "web01", "-o", "json").output
        let server = String(try #require(shown.firstMatch(of: #/"server" ?: ?"([a-z]+)"/#)?.1))
        pool.kill(server)
        try pool.scene.eventually("\(server) to be unreachable") { try isShown("Unknown") }

        let stop = try pool.scene.launch(["vm", "stop", "web01", "--pool", file])
        try pool.scene.eventually("the cause of the delay") {
            try String(contentsOfFile: stop.output + ".err", encoding: .utf8).contains("as soon as the server is back.")
        }
        stop.process.interrupt()
        let ended = try pool.scene.end(of: stop)
        let task = String(try #require(ended.errors.firstMatch(of: #/Task ([0-9]+) continues\./#)?.1, "\(ended.errors)"))
        let cancelled = try ovm("task", "cancel", task)
        let watched = try ovm("task", "watch", task)

        #expect(stop.process.terminationReason == .uncaughtSignal && ended.status == SIGINT, "\(ended)")
        #expect(ended.errors.contains("`ovm task watch \(task)`") && ended.errors.contains("`ovm task cancel \(task)`"), "\(ended.errors)")
        #expect(cancelled.status == 0 && cancelled.output.contains("was cancelled"), "\(cancelled)")
        #expect(watched.status == 1 && watched.errors.contains("The task was cancelled before the server received it."), "\(watched)")
    }
}
