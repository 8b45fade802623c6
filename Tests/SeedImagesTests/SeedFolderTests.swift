import FoundationEssentials
import Glibc
import NetworkPorts
import PoolModel
import SystemBasics
import Testing

@testable import SeedImages

final class SeedFolderTests {
    private let base: String
    private let seed: Seed
    private var folder: String { "\(base)/xen/seeds" }

    init() throws {
        base = FileManager.default.temporaryDirectory.path + "/ovm-seeds-\(UUID())"
        try FileManager.default.createDirectory(atPath: base, withIntermediateDirectories: true)
        var seed = Seed(machine: UniqueIdentifier(high: 1, low: 2), hostName: "web", user: "alice")
        seed.userData = Array("#!/bin/sh\necho the-secret\n".utf8)
        self.seed = seed
    }

    deinit { _ = ProgramStart(path: "/bin/rm", arguments: ["-rf", base]).run() }

    @Test("the image has the label cidata, and the user data byte for byte", arguments: [0, 64 * 1_024])
    func content(size: Int) async throws {
        var seed = seed
        seed.userData = (0..<size).map { UInt8(truncatingIfNeeded: $0 * 7) }

        let path = try await SeedFolder(folder: folder).write(seed)

        let image = try bytes(path)
        #expect(image.count == 1 << 20)
        #expect(String(decoding: image[32_808..<32_815], as: UTF8.self) == "cidata ")
        let arguments = ["-no_rc", "-report_about", "SORRY", "-osirrox", "on", "-indev", path, "-extract", "/", "\(base)/files"]
        #expect(ProgramStart(path: "/usr/bin/xorriso", arguments: arguments, streams: .log("\(base)/log")).run() == 0)
        chmod("\(base)/files", 0o700)
        #expect(try names("\(base)/files") == ["meta-data", "network-config", "user-data", "vendor-data"])
        #expect(try bytes("\(base)/files/user-data") == seed.userData)
    }

    @Test("equal seeds give equal bytes, in another folder and at another time")
    func reproducible() async throws {
        let script = try program(#"for last; do :; done; touch -d 2011-11-11 "$last" "$last"/*; TZ=XXX-9 exec xorriso "$@""#)

        let first = try bytes(try await SeedFolder(folder: folder).write(seed))
        let second = try bytes(try await SeedFolder(folder: "\(base)/other", program: script).write(seed))

        #expect(first == second)
        // The dates of the volume: creation, change, expiry and start.
        #expect(Set((0..<4).map { String(decoding: first[(33_581 + 17 * $0)...].prefix(4), as: UTF8.self) }) == ["2000", "0000"])
    }

    @Test("only the owner can read an image, also if the folder was open before")
    func modes() async throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)

        let path = try await SeedFolder(folder: folder).write(seed)

        let modes = try [folder, path].map { try FileManager.default.attributesOfItem(atPath: $0)[.posixPermissions] as? UInt }
        #expect(modes == [0o700, 0o600])
        #expect(try names(folder) == ["\(seed.machine).iso"])
    }

    @Test("a symbolic link in place of the folder is refused")
    func link() async {
        symlink(base, "\(base)/link")

        await #expect(throws: NetworkError.self) { try await SeedFolder(folder: "\(base)/link").write(seed) }
    }

    @Test("a guest keeps the image that it has open")
    func replacement() async throws {
        let seeds = SeedFolder(folder: folder)
        let path = try await seeds.write(seed)
        let (before, open) = (try bytes(path), try FileStream(reading: path))
        defer { open.close() }
        var changed = seed
        changed.hostName = "shop"

        #expect(try await seeds.write(changed) == path)

        #expect(try open.read(upTo: 2 << 20) == before)
        #expect(try bytes(path) != before)
    }

    @Test("keep spares new images, and deletes old images and the draft of a crashed agent")
    func keep() async throws {
        let seeds = SeedFolder(folder: folder)
        var other = seed
        other.machine = UniqueIdentifier(high: 3, low: 4)
        for seed in [seed, other] { _ = try await seeds.write(seed) }
        mkdir("\(folder)/draft", 0o700)
        try Data(seed.userData).write(to: URL(filePath: "\(folder)/draft/user-data"))

        await seeds.keep(only: [])
        #expect(try names(folder) == ["\(seed.machine).iso", "\(other.machine).iso"])

        let later = SeedFolder(folder: folder, program: "/usr/bin/xorriso", grace: .zero)
        _ = try await later.write(seed)
        await later.keep(only: [other.machine])
        #expect(try names(folder) == ["\(other.machine).iso"])
    }

    @Test("many writes at once do not disturb each other")
    func concurrent() async throws {
        let seeds = SeedFolder(folder: folder)

        try await withThrowingDiscardingTaskGroup { [seed] group in
            for number in 1...12 as ClosedRange<UInt64> {
                group.addTask { _ = try await seeds.write(Seed(machine: .init(high: number, low: 0), hostName: seed.hostName, user: "a")) }
                group.addTask { await seeds.keep(only: []) }
            }
        }

        #expect(try names(folder).count == 12)
    }

    @Test(
        "a failure has a cause, shows no secret and leaves no file",
        arguments: [
            ("echo \"$@\" >&2; exit 3", "status 3"), ("exec tail -f /dev/null", "in time"), ("exec cat /dev/zero", "do not fit"),
            (nil, "Install the package xorriso"),
        ] as [(String?, String)])
    func failure(script: String?, cause: String) async throws {
        let timeout = Duration.milliseconds(cause == "in time" ? 50 : 60_000)
        let seeds = SeedFolder(folder: folder, program: try script.map(program) ?? "\(base)/missing", timeout: timeout)

        let error = await #expect(throws: NetworkError.self) { try await seeds.write(seed) }

        #expect(error?.message.contains(cause) == true)
        #expect(error?.message.contains("the-secret") == false)
        #expect(try names(folder) == [])
    }

    private func program(_ script: String) throws -> String {
        // A process of its own writes the file. A child of another test could otherwise hold it open, and the start would fail.
        let arguments = ["-c", #"printf '#!/bin/sh\n%s\n' "$1" >"$0" && chmod 700 "$0""#, "\(base)/program", script]
        try #require(ProgramStart(path: "/bin/sh", arguments: arguments).run() == 0)
        return "\(base)/program"
    }

    private func bytes(_ path: String) throws -> [UInt8] { Array(try Data(contentsOf: URL(filePath: path))) }
    private func names(_ folder: String) throws -> [String] { try FileManager.default.contentsOfDirectory(atPath: folder).sorted() }
}
