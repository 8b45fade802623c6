import APIClient
import Foundation
import Testing

/// The exit status of the real program: 0 success, 1 refused, 2 wrong usage, 3 no master reachable, 4 outcome unknown.
@Suite("The client's exit status", .serialized, .timeLimit(.minutes(5)))
struct ExitStatusTests {
    private let scene: ProgramScene

    init() throws { scene = try ProgramScene() }

    /// Whether the message says that the outcome is unknown, and does not call the request failed or refused.
    private func saysUnknown(_ outcome: ProgramScene.Outcome) -> Bool {
        outcome.saysCauseAndRemedy && outcome.errors.contains("The outcome of the request is unknown")
            && outcome.errors.contains("check the result. If the command did not do all of its work, repeat") && outcome.output.isEmpty
            && !outcome.errors.lowercased().contains("fail") && !outcome.errors.contains("No Server Pool Master can be reached")
    }

    @Test("4: the server accepts a write but never answers; 3: the same for a read")
    func answersAreLost() async throws {
        let port = try await AnswerlessPort.open()
        let file = "\(scene.folder)/pool.json"
        try port.writePoolFile(to: file)

        let write = try scene.run("pool", "set", "--voter-limit", "3", "--pool", file)
        let methods = port.taken
        let reading = try scene.run("vm", "show", "web01", "--pool", file)
        try await port.close()

        #expect(write.status == 4, "\(write.status) \(write.errors)")
        #expect(saysUnknown(write), "\(write.errors)")
        #expect(methods.count > 1 && methods.allSatisfy { $0 == "PATCH" }, "\(methods)")
        #expect(reading.status == 3, "\(reading.status) \(reading.errors)")
    }

    @Test("4: no server answers any more after a stop was accepted")
    func losesSightOfTask() async throws {
        let port = try await AnswerlessPort.open(butFor: "POST /v1/vms/web01/stop", accepted: #"{"task":\#(Self.task)}"#)
        let file = "\(scene.folder)/pool.json"
        try port.writePoolFile(to: file)

        let write = try scene.run("vm", "stop", "web01", "--pool", file)
        try await port.close()

        #expect(write.status == 4, "\(write.status) \(write.errors)")
        #expect(write.errors.contains("Task 7 was started, but its result is unknown"), "\(write.errors)")
        #expect(write.errors.contains("`ovm task show 7`") && !write.errors.contains("fail") && write.output.isEmpty, "\(write.errors)")
    }

    private static let task =
        #"{"id":7,"kind":"stop","target":"web01","principal":"operator admin","status":"running","startedAt":"2011-06-30T08:05:09.120Z"}"#

    @Test("3: no server listens, so a write was certainly not sent")
    func nobodyListens() async throws {
        let port = try await AnswerlessPort.open()
        let file = "\(scene.folder)/pool.json"
        try port.writePoolFile(to: file)
        try await port.close()

        for line in [["pool", "master"], ["pool", "set", "--voter-limit", "3"]] {
            let outcome = try scene.run(line + ["--pool", file])

            #expect(outcome.status == 3, "\(line): \(outcome.status) \(outcome.errors)")
            #expect(outcome.saysCauseAndRemedy && outcome.errors.contains("No Server Pool Master can be reached"), "\(outcome.errors)")
        }
    }

    @Test(
        "2: a wrong command line sends no request",
        arguments: [
            ["vm", "start"], ["vm", "show"], ["vm", "strat", "web01"], ["pool", "set"], ["vm", "ls", "-o", "xml"], ["vm", "set", "web01"],
        ])
    func wrongUsage(line: [String]) throws {
        let outcome = try scene.run(line + ["--pool", "\(scene.folder)/none.json"])

        #expect(outcome.status == 2, "\(outcome.status) \(outcome.errors)")
        #expect(!outcome.errors.isEmpty && outcome.output.isEmpty)
    }

    @Test("two servers without a majority: 4 for an accepted write, 3 for a write that was not accepted and for a read")
    func losesMajority() throws {
        let pool = try KilledPool(servers: 2)
        let file = "\(pool.folder)/pool.json"
        func ovm(_ line: String...) throws -> ProgramScene.Outcome { try scene.run(line + ["--pool", file]) }
        try scene.eventually("the pool to be whole") { try ovm("vm", "tag", "set", "web01", "before", "yes").status == 0 }
        let master = try ovm("pool", "master", "--no-headers").output.split(separator: " ").first.map(String.init)
        let other = try #require(pool.file.servers.map(\.name).first { $0 != master })

        let refused = try ovm("vm", "show", "none")
        // For half a second after its last contact, the master still believes that it leads, and accepts writes that it cannot commit. So
        // the commands have started, and only wait for the end of their input, when the other agent is suspended. If the computer is too
        // busy even for that, the test repeats it.
        var toMaster = pool.file
        toMaster.servers.removeAll { $0.name == other }
        let masterFile = "\(pool.folder)/master.json"
        try toMaster.write(to: masterFile)
        var writes: [ProgramScene.Outcome] = []
        for round in 1...5 where !writes.contains(where: { $0.status == 4 }) {
            pool.resume(other)
            try scene.eventually("the pool to go on") { try ovm("vm", "tag", "set", "web01", "round", "\(round)").status == 0 }
            let waiting = try (1...3).map { number in
                let input = Pipe()
                let launched = try scene.launch(["vm", "create", "--file", "-", "--pool", masterFile], pipe: input)
                input.fileHandleForWriting.write(Data("name = 'late\(round)\(number)'\nmemory = 64\n".utf8))
                return (program: launched, input: input.fileHandleForWriting)
            }
            for command in waiting { try scene.eventually("a command to read its input") { try isEmpty(command.input) } }
            pool.suspend(other)
            for command in waiting { try command.input.close() }
            writes += try waiting.map { try $0.program.outcome() }
        }
        let later = try ovm("pool", "master")
        let lateWrite = try ovm("vm", "tag", "set", "web01", "late", "yes")
        pool.resume(other)

        #expect(refused.status == 1, "\(refused.errors)")
        #expect(writes.allSatisfy { $0.status == 4 && saysUnknown($0) || $0.status == 3 }, "\(writes)")
        #expect(writes.contains { $0.status == 4 }, "\(writes)")
        #expect(later.status == 3 && later.errors.contains("No Server Pool Master can be reached"), "\(later.status) \(later.errors)")
        #expect(lateWrite.status == 3, "\(lateWrite.status) \(lateWrite.errors)")
        try scene.eventually("the pool to be whole again") { try ovm("vm", "tag", "set", "web01", "after", "yes").status == 0 }
    }
    /// Whether the program at the other end has read everything that this end of a pipe got.
    private func isEmpty(_ pipe: FileHandle) throws -> Bool {
        var count: Int32 = 0
        try #require(ioctl(pipe.fileDescriptor, UInt(FIONREAD), &count) == 0)
        return count == 0
    }
}
