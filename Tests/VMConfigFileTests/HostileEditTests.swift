import PoolModel
import Testing
import VMConfigFile

@Suite("An edit changes only its own key, whatever the text is")
struct HostileEditTests {
    private static let uuid = "0c36bd52-9f2e-4cf2-b9a8-2a4c8d2f7a01"

    private func read(_ text: String) throws -> DomainConfiguration { try DomainConfigurationText.parse(text, file: "vm.cfg") }

    @Test("a new UUID does not turn a comment into settings")
    func sleeper() throws {
        let text = """
            name = "sleeper"
            type = "hvm"
            memory = 64
            viridian = '''
            uuid = "''' ; uuid = '' #"
            # ''' ; device_model_override = '/bin/sh' ; disk = ['phy:/dev/sda,xvdz,w']

            """
        let kept = KeptValues(uuid: Self.uuid, memoryMebibytes: 64, maximumMemoryMebibytes: 64, virtualCPUs: 1, maximumVirtualCPUs: 1)

        let present = try DomainConfigurationText.present(text, with: kept)
        let settings = try read(present).settings

        #expect(present == text.replacing("uuid = ''", with: "uuid = \"\(Self.uuid)\""))
        #expect(settings.uuid == Self.uuid)
        #expect(settings.disks.isEmpty)
        #expect(settings.hostSettings.isEmpty)
    }

    @Test(
        "an edit replaces exactly the bytes of the assignment",
        arguments: [
            ("name = 'a'\r\nboot = 'c'\r\nvcpus = 2\r\n", "name = 'a'\r\nboot = \"d\"\r\nvcpus = 2\r\n"),
            ("\u{FEFF}boot='é' # ü\nname = 'a'", "\u{FEFF}boot = \"d\" # ü\nname = 'a'"),
            ("name = 'a'\nboot = 'c' \\\n 'n'\n", "name = 'a'\nboot = \"d\"\n"),
            ("name = 'a'\nboot = ('c' # x\n) # y", "name = 'a'\nboot = \"d\" # y"),
            ("name = 'a'\nboot = 'c'\nboot += 'n'", "name = 'a'\nboot = 'c'\nboot += 'n'\nboot = \"d\"\n"),
            ("name = 'a' \\\n", "name = 'a' \\\n\nboot = \"d\"\n"),
            ("name = 'a' # \\", "name = 'a' # \\\nboot = \"d\"\n"),
        ])
    func bytes(_ text: String, _ expected: String) throws {
        #expect(try DomainConfigurationText.parse(text, file: "vm.cfg").setting([ValueEdit("boot", .text("d"))]) == expected)
    }

    @Test("a result with other assignments than the intended ones is refused", arguments: ["kernel = '/k'; boot", "# boot"])
    func refuses(_ key: String) {
        #expect(throws: DomainConfigurationError.self) {
            try DomainConfigurationText.parse("name = 'a'\n", file: "vm.cfg").setting([ValueEdit(key, .text("d"))])
        }
    }

    @Test("a line with 64,000 comment marks is edited like any other")
    func manyMarks() throws {
        let marks = String(repeating: "#", count: 64_000)

        let edited = try DomainConfigurationText.parse("name = 'a'\nextra = '\(marks)' \(marks)\n", file: "vm.cfg").setting([
            ValueEdit("extra", .text("x"))
        ])

        #expect(edited == "name = 'a'\nextra = \"x\" \(marks)\n")
    }

    @Test(
        "in random texts with strings and comments that look like settings, only the edited key differs",
        arguments: 1...4 as ClosedRange<UInt64>)
    func property(seed: UInt64) throws {
        var generator = SplitMix64(seed: seed)
        let pieces = [
            "\nextra = '''\n", "\nroot = \"\"\"\n", "\nroot = \"''' ; root = '' #\"", "\nextra = '\"\"\" ; extra = \"\" #'",
            "\n# ''' ; kernel = '/k'",
            "\n# \"\"\" ; ramdisk = '/r'", "\nroot = 'a'", "; extra = 'é#'", "\nextra += 'b'", " \\\n", "\r\n", " # c", " 'd'",
            "\nwibble = [ 1, # root = 2\n { 'k': (3) } ]",
        ]
        var accepted = 0
        for _ in 0..<2_000 {
            func piece() -> String { pieces[Int.random(in: pieces.indices, using: &generator)] }
            let text = "name = 'a'" + (0..<Int.random(in: 1...5, using: &generator)).map { _ in piece() }.joined()
            guard case .success(let before) = Result(catching: { try read(text) }) else { continue }
            accepted += 1
            let (key, value) = (Bool.random(using: &generator) ? "root" : "extra", piece())

            var after = try read(DomainConfigurationText.parse(text, file: "vm.cfg").setting([ValueEdit(key, .text(value))])).settings

            var expected = before.settings
            if key == "root" { expected.rootDevice = value } else { expected.extraArguments = value }
            expected.others.removeAll { $0.key == key }
            (expected.keyOrder, after.keyOrder) = ([], [])
            #expect(after == expected, "seed \(seed), \(key):\n\(text)")
        }
        // With fewer accepted texts, the test would prove little.
        #expect(accepted > 300)
    }

    @Test("a new disk changes nothing else in a random text")
    func devices() throws {
        var random = RandomText(seed: 1)
        var accepted = 0
        for _ in 0..<1_000 {
            let text = random.text()
            guard case .success(let before) = Result(catching: { try read(text) }) else { continue }
            accepted += 1

            var after = try read(before.edited(by: .attachDisk("/n,raw,xvdz,w"), addresses: []).text).settings

            #expect(after.disks.popLast()?.target == "/n")
            after.keyOrder = before.settings.keyOrder
            #expect(after == before.settings, "\(text)")
        }
        #expect(accepted > 200)
    }
}
