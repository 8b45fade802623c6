import PoolModel
import Testing
import VMConfigFile

@Suite("Hostile texts")
struct HostileTests {
    /// A text that repeats one unit. A failed test shows only the unit.
    struct Filled: Sendable, CustomTestStringConvertible {
        let unit: String
        let start: String
        let end: String

        var text: String {
            let count = (ConfigurationLimits.textBytes - start.utf8.count - end.utf8.count) / unit.utf8.count
            return start + String(repeating: unit, count: count) + end
        }

        var testDescription: String { "\(start)\(unit)...\(end)" }
    }

    private static func filled(_ unit: String, start: String = "", end: String = "") -> Filled {
        Filled(unit: unit, start: start, end: end)
    }

    @Test(
        "a mebibyte of one repeated unit is refused with the position and the limit",
        arguments: [
            (filled("[", start: "a = "), "1:21: The brackets are nested more than 16 levels"),
            (filled("(", start: "a = "), "1:21: The brackets are nested more than 16 levels"),
            (filled("{'a':", start: "a = "), "1:85: The brackets are nested more than 16 levels"),
            (filled("x", start: "a = '", end: "'"), "1:5: A quoted value is longer than"),
            (filled("''", start: "a = [", end: "]"), ""),
            (filled("1,", start: "a = [", end: "]"), "1:2054: The list has more than 1024 elements"),
            (filled("a=1\n"), "8193:1: The file has more than 8192 settings"), (filled("a", end: "=1"), "1:1: The key is longer than"),
            (filled("a+=[1]\n"), "8193:1:"), (filled("9", start: "memory = "), "1:10:"),
            (filled("'a' ", start: "a = "), "1:5: A quoted value is longer than"),
            (filled("#"), "1:1048577: The key `name` is missing"),
            (filled("\n"), ""), (filled(";"), ""), (filled("\\\n"), ""),
            (filled("a."), "1:1: A vm.cfg cannot contain code, such as the expression"),
            (filled("é", start: "a = "), "1:5:"),
            (filled("tap:", start: "name='a';disk=['", end: "/a']"), "1:"), (filled("0", start: "a = 0x"), "1:5:"),
            (filled("-", start: "a = "), "1:5:"),
        ])
    func limits(_ filled: Filled, _ expected: String) {
        let message = refusal(filled.text)

        #expect(message?.hasPrefix("t.cfg:\(expected)") == true, "\(message?.prefix(200) ?? "accepted")")
        #expect((message?.utf8.count ?? 0) < 1_000)
    }

    @Test("a text of more than a mebibyte is not read at all")
    func tooLong() {
        let text = String(repeating: " ", count: ConfigurationLimits.textBytes + 1)

        #expect(refusal(text)?.hasPrefix("t.cfg:1:1: The file is larger than 1 MiB.") == true)
    }

    @Test("unusual forms that no sample has are accepted")
    func exoticIsAccepted() {
        #expect(refusal(Self.exotic) == nil)
    }

    @Test("long device strings and many appended lists are read in linear time")
    func longDevices() throws {
        let parameters = String(repeating: "backend=b,", count: 6_000)
        let prefixes = String(repeating: "tap:", count: 15_000)
        let disks = (0..<7).map { "'\(parameters)vdev=xvd\("abcdefg".dropFirst($0).first ?? "a"),target=/x'" }
        let text =
            "disk = [\(disks.joined(separator: ",")), '\(prefixes)/a,xvdz,w']\n" + String(repeating: "vif += ['mtu=1500']\n", count: 1_000)

        let settings = try configuration(text).settings

        #expect(settings.disks.count == 8 && settings.interfaces.count == 1_000)
    }

    @Test("warnings above the limit are counted, not listed")
    func manyWarnings() throws {
        let warnings = try configuration(String(repeating: "wibble = 1\n", count: 8_000)).warnings

        #expect(warnings.count == ConfigurationLimits.warnings + 1)
        #expect(warnings.last?.message == "7744 more warnings are not listed.")
    }

    /// Unusual forms that no sample has.
    private static let exotic = """
        name = 'x'; memory = 0100; maxmem = '0x100L'; uuid = '0004FB0000060000A1C3E7D29B5F4C08'
        disk = [ { 'uname': 'tap:qcow2:/a', 'dev': 'hda', 'mode': 'w!' }, 'iscsi:iqn,xvdb', '/c,qed,xvdc,ro!,backendtype=qdisk,\
        no-discard,colo' ]
        vif = ( { 'mac': '00163e000001', 'rate': '1Mb/s@2' }, 'netdev=e,ip=10.0.0.1 10.0.0.2,trusted=1,devid=4,flag,x=y=z,vlan=10p', )
        a = { 'k': [ 1, -2, { 'n': None } ], 3: 4.5 }; b = u'\\xe9\\u20ac'; c = 'x' "y" r'\\z'
        b += '\\x41\\101'; root = '/dev/x'; extra = \"\"\"a
        b\"\"\"; viridian = [ 'base' ]; rtc_timeoffset = -3600; OVM_high_availability = 'yes'; d = None
        """

    @Test(
        "a changed sample never crashes the reader, and an accepted one keeps its settings after writing",
        arguments: Samples.accepted + ["refused.cfg", "exotic"])
    func mutations(_ name: String) throws {
        let original = name == "exotic" ? Array(Self.exotic.utf8) : try Samples.bytes(name)
        let seed = UInt64.random(in: 0...UInt64.max)
        var generator = SplitMix64(seed: seed)
        let pieces = [
            "'", "\"", "[", "]", "{", "}", "(", ",", ":", "=", "+=", ";", "#", "\n", "\\", "\\x0", "u'", "True", "None", "-", "0",
            "9999999999", "target=", "tap:", "\u{301}", "!",
        ]
        var accepted = 0

        for round in 0..<400 {
            var bytes = original
            for _ in 0..<Int.random(in: 1...4, using: &generator) {
                let place = Int.random(in: 0..<bytes.count, using: &generator)
                switch Int.random(in: 0..<4, using: &generator) {
                case 0: bytes[place] = UInt8.random(in: 0...255, using: &generator)
                case 1: bytes.remove(at: place)
                case 2: bytes.insert(contentsOf: Array((pieces.randomElement(using: &generator) ?? "'").utf8), at: place)
                default: bytes.removeSubrange(place..<min(place + Int.random(in: 1...40, using: &generator), bytes.count))
                }
                if bytes.isEmpty { bytes = [0x0A] }
            }

            guard let first = try? DomainConfigurationText.parse(bytes: bytes, file: name) else { continue }
            accepted += 1
            let again = try? DomainConfigurationText.parse(first.canonicalText(), file: name)

            #expect(again?.settings == first.settings, "seed \(seed), round \(round)")
            #expect(!first.summaryText().isEmpty)
        }
        if Samples.accepted.contains(name) { #expect(accepted > 0, "seed \(seed)") }
    }
}
