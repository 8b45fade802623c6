import AgentPorts
import Foundation
import PoolModel
import Testing
import XenAdapter

@Suite("Console logs of Xen")
struct ConsoleLogTests {
    private let folder = FileManager.default.temporaryDirectory.appending(path: "ovm-logs-\(UUID().uuidString)").path

    init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }

    private func write(_ file: String, _ text: String, time: Int = 1_000) throws {
        try text.write(toFile: "\(folder)/\(file)", atomically: false, encoding: .utf8)
        let date = Date(timeIntervalSince1970: TimeInterval(time))
        try FileManager.default.setAttributes([.modificationDate: date], ofItemAtPath: "\(folder)/\(file)")
    }

    private var files: [String] { get throws { try FileManager.default.contentsOfDirectory(atPath: folder).sorted() } }

    /// Does what the start of a machine does, before xenconsoled writes.
    private func start(_ machine: UInt64, as name: String, pool: UInt64 = 1) throws {
        let owner = DomainOwnership(pool: PoolID(high: 0, low: pool), machine: VirtualMachineID(machine), epoch: PlacementEpoch(1))
        ConsoleLogFolder(folder).claim(try #require(VirtualMachineName(name)), for: owner)
    }

    private func log(of machine: UInt64) throws -> String {
        String(decoding: try ConsoleLogFolder(folder).tail(of: VirtualMachineID(machine), in: PoolID(high: 0, low: 1)), as: UTF8.self)
    }

    /// The machines were deleted 1,000 seconds after 1970.
    private func tidy(placed: Set<String>, deleted: [UInt64]) {
        let times = Dictionary(uniqueKeysWithValues: deleted.map { (VirtualMachineID($0), PoolTime(milliseconds: 1_000_000)) })
        ConsoleLogFolder(folder).tidy(ConsoleLogReview(pool: PoolID(high: 0, low: 1), placed: placed, deleted: times))
    }

    @Test("a machine that gets a used name cannot read the log of the former owner")
    func separatesOwners() throws {
        defer { unlinkFolder() }
        try start(1, as: "web")
        try write("guest-web.log", "secret")
        try write("guest-web--incoming.log", "secret")
        #expect(throws: ConsoleFailure.self) { try log(of: 2) }

        try start(2, as: "web")
        #expect(try files.filter { $0.hasPrefix("guest-") } == [])
        try write("guest-web.log", "public")

        #expect(try log(of: 2) == "public")
        #expect(throws: ConsoleFailure.self) { try log(of: 1) }
    }

    @Test("the log follows its machine through a restart and a rename")
    func followsMachine() throws {
        defer { unlinkFolder() }
        try start(1, as: "web")
        try write("guest-web.log", "boot")

        try start(1, as: "web")
        try start(1, as: "shop")

        #expect(try log(of: 1) == "boot")
        #expect(try files.count == 2 && files[0] == "guest-shop.log")
    }

    @Test("the logs of an unmanaged domain and of another pool reach no machine")
    func ignoresStrangers() throws {
        defer { unlinkFolder() }
        try start(2, as: "db", pool: 9)
        try write("guest-db.log", "another pool")
        try write("guest-web.log", "xl")

        try start(1, as: "web")

        for machine: UInt64 in [1, 2] { #expect(throws: ConsoleFailure.self) { try log(of: machine) } }
        #expect(try files.filter { $0.hasPrefix("guest-") } == ["guest-db.log", "guest-web.log.old"])
    }

    @Test("after a migration, the newest log counts, whatever its name")
    func readsNewest() throws {
        defer { unlinkFolder() }
        try start(1, as: "web")
        try write("guest-web.log", "old", time: 1_000)
        try write("guest-web--incoming.log", "new", time: 2_000)

        #expect(try log(of: 1) == "new")
    }

    @Test("the log of a deleted machine is deleted, unless a later domain has written to it")
    func deletes() throws {
        defer { unlinkFolder() }
        for (number, name) in ["gone", "again", "placed", "other"].enumerated() {
            try start(UInt64(number), as: name)
            try write("guest-\(name).log", name)
        }
        for file in try files { try write(file, "", time: file == "guest-again.log" ? 2_000 : 1_000) }

        tidy(placed: ["placed"], deleted: [0, 1, 2])

        #expect(try files.prefix(3) == ["guest-again.log", "guest-other.log", "guest-placed.log"])
        #expect(try files.count == 6, "each log keeps its claim")
    }

    @Test("a deletion leaves the logs of other machines, also of a machine with the same number in another pool")
    func deletesByOwner() throws {
        defer { unlinkFolder() }
        try start(1, as: "web")
        try start(2, as: "former")
        try start(3, as: "foreign", pool: 2)
        for file in try files + ["guest-web.log", "guest-former.log", "guest-foreign.log"] { try write(file, "") }

        // Machine 1 was renamed, and machine 3 got the name `web` but never ran. Machine 2 was renamed before its deletion.
        tidy(placed: [], deleted: [2, 3])

        #expect(try files.filter { $0.hasPrefix("guest-") } == ["guest-foreign.log", "guest-web.log"])
    }

    @Test("a long log is shortened to its end, and xenconsoled goes on behind it")
    func shortens() throws {
        defer { unlinkFolder() }
        let text = String(repeating: "x", count: ConsoleLimits.storedLogBytes) + "end"
        try write("guest-web.log", text)
        let daemon = open("\(folder)/guest-web.log", O_WRONLY | O_APPEND)
        defer { close(daemon) }

        tidy(placed: ["web"], deleted: [])
        _ = Array(" more".utf8).withUnsafeBytes { Foundation.write(daemon, $0.baseAddress, $0.count) }

        let left = try String(contentsOfFile: "\(folder)/guest-web.log", encoding: .utf8)
        #expect(left.utf8.count == ConsoleLimits.keptLogBytes + 5 && left.hasSuffix("xend more"))
    }

    private func unlinkFolder() {
        do { try FileManager.default.removeItem(atPath: folder) } catch { Issue.record("\(error)") }
    }
}
