import Testing
import VMConfigFile

@Suite("Warnings about losses")
struct LossTests {
    @Test(
        "each loss has a warning with its position",
        arguments: [
            ("builder = 'hvm'; type = 'pv'", 11, "The key `builder` is ignored, because it contradicts type = \"pv\"."),
            ("uuid = None", 1, "The key `uuid` is ignored, because its value is None."),
            ("wibble = [ None ]", 10, "The key `wibble` contains `None`, which ovm reads as an empty string."),
            ("wibble = { 'a': None }", 10, "The key `wibble` contains `None`, which ovm reads as an empty string."),
            ("disk = ''", 8, "The value of `disk` is an empty string, not a list. Write disk = []."),
            ("disk = [ '/a,,xvda,discard,no-discard' ]", 10, "The disk parameter `discard` is set twice. The last value is used."),
            ("disk = [ '/a,,xvda,trusted,untrusted' ]", 10, "The disk parameter `trusted` is set twice. The last value is used."),
            ("disk = [ '/a,,xvda,cdrom,devtype=disk' ]", 10, "The disk parameter `devtype` is set twice. The last value is used."),
            ("disk = [ '/a,,xvda,w,access=ro' ]", 10, "The disk parameter `access` is set twice. The last value is used."),
            ("disk = [ '/a,,xvda,backend=' ]", 10, "The disk parameter `backend` is empty, so the default is used."),
            ("vif = [ 'mac=' ]", 9, "The interface parameter `mac` is empty, so the default is used."),
            ("vif = [ 'trusted,untrusted' ]", 9, "The interface parameter \"trusted\" is set twice. The last value is used."),
            ("vif = [ 'rate=9b/s' ]", 9, "The rate \"9b/s\" is in bits. It is rounded down to whole bytes (1B/s), as in xl."),
        ])
    func named(_ line: String, _ column: Int, _ message: String) throws {
        let warnings = try configuration(line).warnings

        #expect(warnings.contains(ConfigurationWarning(line: 2, column: column, message: message)), "\(warnings)")
    }

    @Test("a text for xl has unreadable keys as comments and warns about them; a text for the pool keeps all keys")
    func conversion() throws {
        let configuration = try configuration("OVM_os_type = 'x'\n  OVM_os_type = 'y'\nguest_os_type = 'linux'")

        let forXL = try configuration.converted(for: .xl)
        let forPool = try configuration.converted(for: .pool)

        let repeated = "The key `OVM_os_type` is set again. This value replaces the one in line 2."
        let lost = "xl cannot read the key `OVM_os_type`, so the key is commented out in the converted file."
        #expect(forPool.warnings == [ConfigurationWarning(line: 3, column: 3, message: repeated)])
        #expect(forXL.warnings == [ConfigurationWarning(line: 2, column: 1, message: lost)] + forPool.warnings)
        #expect(forXL.text.contains("\n# OVM_os_type = \"y\"\n") && forPool.text.contains("\nOVM_os_type = \"y\"\n"))
    }

    @Test("a shared disk stays shared in a text for the pool, but a text for xl loses this, with a warning")
    func sharedDisks() throws {
        let configuration = try configuration("disk = [ '/a,,xvda,w' ]\ndisk += [ '/b,,xvdb,w!', '/c,,xvdc,r!' ]")

        let forPool = try configuration.converted(for: .pool)
        let forXL = try configuration.converted(for: .xl)

        #expect(configuration.warnings == [] && forPool.warnings == [])
        #expect(forXL.warnings.map { [$0.line, $0.column] } == [[3, 11], [3, 26]])
        #expect(
            forXL.warnings.first?.message
                == """
                The disk xvdb has the access mode w! (shared), which xl does not support. The converted file uses rw, so the disk is \
                no longer marked as shared.
                """)
        #expect(!forXL.text.contains("!"))
    }

    @Test("a text for xl has control characters as bytes, because xl misreads every escape with digits")
    func controlCharacters() throws {
        let configuration = try configuration("extra = '\\x1b\\x07\\x7f'")

        #expect(configuration.canonicalText(for: .xl).contains("extra = \"\u{1B}\\a\u{7F}\"\n"))
        #expect(configuration.canonicalText().contains("extra = \"\\x1b\\a\\x7f\"\n"))
    }

    @Test("a text is refused if its canonical form would be beyond a limit")
    func beyondLimits() throws {
        let target = String(repeating: "x", count: ConfigurationLimits.stringBytes - 20)
        let configuration = try configuration("disk = [ '/\(target),,xvda' ]")

        let error = #expect(throws: DomainConfigurationError.self) { try configuration.converted(for: .pool) }

        #expect(error?.message.hasPrefix("t.cfg:1:1: The file would be too large after the conversion") == true)
    }
}
