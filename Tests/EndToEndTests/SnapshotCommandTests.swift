import Foundation
import Testing

@Suite("The commands for snapshots with a real pool", SharedPool())
struct SnapshotCommandTests {
    private let scene: ProgramScene

    init() throws { scene = try ProgramScene() }

    private func ovm(_ line: String) throws -> ProgramScene.Outcome {
        try scene.run(line.split(separator: " ").map(String.init) + ["--pool", SharedPool.file], variables: ["VISUAL": "true"])
    }

    @discardableResult
    private func output(_ line: String) throws -> String {
        let outcome = try ovm(line)
        try #require(outcome.status == 0, "\(line): \(outcome.errors)")
        return outcome.output
    }

    private func file(of disk: String) throws -> URL {
        let document = try JSONSerialization.jsonObject(with: Data(try output("disk show \(disk) -o json").utf8)) as? [String: Any]
        return URL(filePath: try #require(document?["path"] as? String))
    }

    /// Fills disks of 2 MiB with random bytes, as their guest would.
    private func scribble(on disks: [String]) throws -> [Data] {
        try disks.map { disk in
            let data = try FileHandle(forReadingFrom: URL(filePath: "/dev/urandom")).read(upToCount: 2 << 20) ?? Data()
            try data.write(to: try file(of: disk))
            return data
        }
    }

    private func content(of disks: [String]) throws -> [Data] { try disks.map { try Data(contentsOf: try file(of: $0)) } }

    @Test("a rollback and a clone have each byte of the snapshot, and the rollback can be undone")
    func rollsBack() throws {
        let disks = ["ledger-disk1", "ledger-disk2"]
        try output("vm create ledger --memory 64M --disk 2M --disk 2M --start")
        let first = try scribble(on: disks)
        try output("snapshot create ledger first --expires 1d")
        let second = try scribble(on: disks)
        let running = try ovm("snapshot rollback ledger first")
        try output("vm stop ledger --force")
        try output("vm set ledger --memory 128M")
        try output("disk create later --size 2M")
        try output("vm disk attach ledger later")
        try output("vm rename ledger books")

        try output("snapshot rollback books first --keep-as second")
        #expect(try content(of: disks) == first)
        #expect(try output("vm show books").contains(#/memory +64 MiB/#) && !output("vm show books").contains("later"))
        try output("snapshot clone books second copy")
        #expect(try content(of: ["copy-disk1", "copy-disk2"]) == second)
        try output("snapshot rollback books second")
        #expect(try content(of: disks) == second)

        #expect(running.isOneSentenceOfEach && running.errors.contains("`ovm vm stop ledger`"), "\(running.errors)")
        #expect(try output("snapshot ls books").contains(#/books +first +ready .* crash-consistent/#))
        #expect(try ovm("vm delete books").errors.contains("`ovm snapshot delete books --all`"))
        #expect(try ovm("snapshot delete books first frist").status == 1)
        #expect(try output("snapshot delete books first").contains("\"first\""))
        try output("vm delete books --disks")
        try output("vm delete copy --disks")
        #expect(try output("disk ls --all -o name").split(separator: "\n").allSatisfy { !$0.contains("ledger") && !$0.contains("books") })
        try output("disk delete later")
    }

    @Test("the generation ID is new whenever the disks may be older or copied, and stays otherwise")
    func renewsGenerationID() throws {
        var known: [String] = []
        func expect(new isNew: Bool, of name: String = "dc", after lines: String...) throws {
            for line in lines { try output(line) }
            let shown = try output("vm show \(name)")
            let id = String(try #require(shown.firstMatch(of: #/generation ID +(\S+)/#)).output.1)
            #expect(isNew ? !known.contains(id) : known.last == id, "\(lines)")
            known.append(id)
        }

        try expect(new: true, after: "vm create dc --memory 64M --disk 2M --os windows --start")
        #expect(try ovm("vm set dc --new-generation-id").status == 1)
        try expect(new: false, after: "snapshot create dc warm --memory", "vm reboot dc --force", "vm stop dc --force")
        #expect(try ovm("snapshot rollback dc warm").errors.contains("`ovm vm stop dc --force`"))
        try expect(new: true, after: "vm stop dc --force")
        try expect(new: true, after: "snapshot rollback dc warm --no-memory")
        try expect(new: false, after: "disk create dc-data --size 2M", "vm disk attach dc dc-data")
        try expect(new: true, after: "vm disk detach dc xvdb", "vm disk attach dc dc-data")
        try output("vm show dc --config").write(toFile: "\(scene.folder)/old.cfg", atomically: false, encoding: .utf8)
        try expect(new: false, after: "disk clone dc-disk1 dc-copy", "vm disk detach dc xvda")
        try expect(new: true, after: "vm disk attach dc dc-copy")
        let document = try JSONSerialization.jsonObject(with: Data(try output("vm show dc -o json").utf8)) as? [String: Any]
        let version = try #require(document?["configurationVersion"] as? String)
        try expect(new: true, after: "vm edit dc -f \(scene.folder)/old.cfg --based-on \(version)")
        try expect(new: true, after: "vm set dc --new-generation-id")
        try expect(new: true, of: "dc2", after: "snapshot clone dc warm dc2")
        for line in [
            "vm disk detach dc xvdb", "vm delete dc --disks", "vm delete dc2 --disks", "disk delete dc-copy", "disk delete dc-data",
        ] {
            try output(line)
        }
    }

    @Test("a snapshot with memory leaves the machine running, and the guest resumes from it after a rollback")
    func restoresMemory() throws {
        try output("vm create cache --memory 64M --disk 2M --start")
        let written = try scribble(on: ["cache-disk1"])

        try output("snapshot create cache warm --memory")
        #expect(try output("vm show cache").contains("Running"))
        _ = try scribble(on: ["cache-disk1"])
        try output("vm stop cache --force")
        try output("snapshot rollback cache warm")

        #expect(try output("vm resume cache").contains("Running") && content(of: ["cache-disk1"]) == written)
        try output("vm stop cache --force")
        try output("vm delete cache --disks")
    }
}
