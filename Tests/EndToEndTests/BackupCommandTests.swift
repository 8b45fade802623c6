import Foundation
import Testing

@Suite("Backups with real agents and real restic", SharedPool(), .serialized)
struct BackupCommandTests {
    private let scene: ProgramScene

    init() throws { scene = try ProgramScene() }

    private var folder: String { URL(filePath: SharedPool.file).deletingLastPathComponent().path }

    private func ovm(_ line: String, input: String? = nil) throws -> ProgramScene.Outcome {
        try scene.run(line.split(separator: " ").map(String.init) + ["--pool", SharedPool.file], input: input)
    }

    @discardableResult
    private func output(_ line: String) throws -> String {
        let outcome = try ovm(line)
        try #require(outcome.status == 0, "\(line): \(outcome.output)\(outcome.errors)")
        return outcome.output
    }

    private func backups(of name: String) throws -> [Substring] { try output("backup ls \(name) -o name").split(separator: "\n") }

    /// Restores a disk without ovm.
    private func disk(of backup: Substring, key: Substring, bytes: Int) throws -> Data {
        let (process, image) = (Process(), "\(scene.folder)/out.img")
        process.executableURL = URL(filePath: "/bin/bash")
        process.environment = ["RESTIC_PASSWORD": String(key), "RESTIC_REPOSITORY": "\(folder)/nas", "PATH": "/usr/bin:/bin"]
        process.arguments = [
            "-ec",
            """
            set -o pipefail; truncate -s \(bytes) \(image)
            restic --no-cache --no-lock dump \(backup) /xvda |
                tar -x --to-command='dd of=\(image) bs=4M seek=${TAR_FILENAME##*/} conv=notrunc status=none'
            """,
        ]
        try process.run()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0)
        return try Data(contentsOf: URL(filePath: image))
    }

    @Test("a plan stores each byte and keeps its counts, and only the sheet opens the target again")
    func followsPlan() throws {
        try FileManager.default.createDirectory(atPath: "\(folder)/nas", withIntermediateDirectories: true)
        let sheet = try output("backup target create nas \(folder)/nas")
        let key = try #require(sheet.firstMatch(of: #/Key: +(\S+)/#)?.1, "\(sheet)")
        try output("vm create shop --memory 64M --disk 12M --tag backup=test")
        try output("backup plan create test --tag backup=test --to nas --time-zone Europe/Berlin --keep last=1 --off")
        let image = URL(filePath: "\(folder)/storage/disks/shop-disk1.img")

        try output("backup plan run test")
        let first = try backups(of: "shop")
        let file = try FileHandle(forWritingTo: image)
        try file.seek(toOffset: 9_000_000)
        try file.write(contentsOf: Data((0..<100_000).map { UInt8(truncatingIfNeeded: $0 * $0 / 7) }))
        try file.close()
        try output("backup plan run test")
        try scene.eventually("the first backup expires") { try !backups(of: "shop").contains(first[0]) }
        let last = try #require(try backups(of: "shop").first)

        #expect(try disk(of: last, key: key, bytes: 12 << 20) == Data(contentsOf: image))
        #expect(try output("backup target ls -o json").contains("backup-target-on-own-disk"))
        #expect(try ovm("backup delete \(last) 00000000 --force").status == 1)
        #expect(try output("backup show \(last.prefix(8))").contains(last))
        #expect(try output("backup plan show test").contains("last=1") && output("backup target show nas -o name") == "nas\n")
        #expect(try ovm("backup delete \(last)").errors.contains("--force"))
        #expect(try !(output("event ls -o json") + output("backup target ls -o json") + output("task ls -o json")).contains(key))

        try output("backup plan delete test")
        try scene.eventually("the target is idle") { try ovm("backup target delete nas --yes").status == 0 }
        #expect(try ovm("backup target create nas \(folder)/nas --existing", input: "a-wrong-key\n").isOneSentenceOfEach)
        // This is the command after an interruption: its sheet and the repository exist already.
        let printed = sheet.components(separatedBy: "\n").dropLast(2).joined(separator: "\n")
        try printed.write(toFile: "\(scene.folder)/out-sheet", atomically: true, encoding: .utf8)
        try output("backup target create nas \(folder)/nas --sheet \(scene.folder)/out-sheet")
        // A refusal does not prove that no target has the key.
        #expect(try ovm("backup target create nas \(folder)/nas --sheet \(scene.folder)/out-kept").status == 1)
        #expect(FileManager.default.fileExists(atPath: "\(scene.folder)/out-kept"))
        #expect(try ovm("backup target create nas \(folder)/nas").output.contains(#/Key: +\S+/#))
        #expect(try backups(of: "shop") == [last])
    }
}
