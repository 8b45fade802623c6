import Testing
import VMConfigFile

@Suite("The grammar of xl.cfg and of Python's literals")
struct GrammarTests {
    @Test(
        "a literal is read",
        arguments: [
            ("'a'", SettingValue.text("a")), ("\"it's\"", .text("it's")), ("u'x'", .text("x")), ("ur'\\d'", .text("\\d")),
            ("'a\\'b\\\\c\\n'", .text("a'b\\c\n")), ("'\\x41\\102'", .text("AB")), ("u'\\xe9'", .text("é")), ("'\\u20ac'", .text("€")),
            ("'\\xc3\\xa9'", .text("é")), ("'C:\\windows'", .text("C:\\windows")), ("'''a\nb'''", .text("a\nb")), ("''", .text("")),
            ("12", .number(12)), ("0x1F", .number(31)), ("0755", .number(493)), ("0o17", .number(15)), ("12L", .number(12)),
            ("+3", .number(3)),
            ("-5", .text("-5")), ("1.5", .text("1.5")), ("1000000000000000000000000000000", .text("1000000000000000000000000000000")),
            ("9223372036854775807", .number(.max)), ("True", .number(1)), ("False", .number(0)), ("[]", .list([])),
            ("[ 1, ]", .list([.number(1)])),
            ("[ 'a', # one\n  [ 2, 'b' ],\n]", .list([.text("a"), .list([.number(2), .text("b")])])),
            ("('a', 'b')", .list([.text("a"), .text("b")])),
            ("('a')", .text("a")), ("('a',)", .list([.text("a")])), ("{ 'a': 1, 'b': 'c', }", .text("a=1,b=c")),
            ("'a' \\\n 'b'", .text("ab")),
        ])
    func literal(_ text: String, _ expected: SettingValue) throws {
        let configuration = try configuration("unknown_key = \(text)")

        #expect(configuration.settings.others == [ConfigurationSetting(key: "unknown_key", value: expected)])
    }

    @Test("semicolons, comments, line ends of other systems and a byte order mark are accepted")
    func separators() throws {
        let text = "\u{FEFF}# first\r\nname='a';memory = 64 ;; vcpus=2 # end\r\n\n\tboot = 'c'"

        let settings = try DomainConfigurationText.parse(text, file: "t.cfg").settings

        #expect(settings.name == "a" && settings.memoryMebibytes == 64 && settings.virtualCPUs == 2 && settings.boot == "c")
    }

    @Test("+= extends lists and strings, sets a new key, and starts again after =")
    func appending() throws {
        let configuration = try configuration("a += [1]\na += [2]\nb = 'x'; b += 'y'\nc = [1]; c = [2]; c += [3]")

        #expect(
            configuration.settings.others == [
                ConfigurationSetting(key: "a", value: .list([.number(1), .number(2)])), ConfigurationSetting(key: "b", value: .text("xy")),
                ConfigurationSetting(key: "c", value: .list([.number(2), .number(3)])),
            ])
    }

    @Test("every assignment is kept as given, with its position")
    func assignments() throws {
        let assignments = try configuration("a = 1\n  b += [ 'ä', 'x' ]").assignments

        #expect(assignments.map(\.key) == ["name", "memory", "a", "b"])
        #expect(assignments[3].position == SourcePosition(line: 3, column: 3) && assignments[3].operation == .append)
        let elements = [
            ConfigurationValue(.text("ä"), at: SourcePosition(line: 3, column: 10)),
            ConfigurationValue(.text("x"), at: SourcePosition(line: 3, column: 15)),
        ]
        #expect(assignments[3].value == ConfigurationValue(.list(elements), at: SourcePosition(line: 3, column: 8)))
    }

    @Test(
        "text that is not a literal is refused with its position",
        arguments: [
            ("a = os.environ['x']", "1:5: A vm.cfg cannot contain code, such as the expression os.environ[...]."),
            ("a = f'x'", "1:5: A vm.cfg cannot contain code, such as the formatted string"),
            ("import os", "1:1: A vm.cfg cannot contain code, such as the Python statement `import`."),
            ("print('a')", "1:1: A vm.cfg cannot contain code, such as the Python statement `print`"),
            ("os.system('x')", "1:1: A vm.cfg cannot contain code, such as the call os.system(...)."),
            ("a = 512 * 2", "1:9: A vm.cfg cannot contain code, such as the operator \"*\""),
            ("a = 'x' % 3", "1:9: A vm.cfg cannot contain code, such as the operator \"%\""),
            ("a = 1 if b else 2", "1:7: A vm.cfg cannot contain code, such as the Python keyword `if`"),
            ("a = 'x'.upper()", "1:8: A vm.cfg cannot contain code, such as the operator \".\""),
            ("a = web01", "1:5: The word web01 is not in quotes."),
            ("a = [ 1, foo(2) ]", "1:10: A vm.cfg cannot contain code, such as the call foo(...)."),
            ("a = [ x for x in y ]", "1:7: The word x is not in quotes."),
            ("a = 'x", "1:5: The string has no closing quote."), ("a = 'x\n'", "1:5: The string has no closing quote."),
            ("a = [ 1, 2\nb = 3", "2:1: The word \"b\" is unexpected here."),
            ("\na = [ 1, [ 2 ]", "2:5: The bracket is never closed."),
            ("a = ", "1:5: The file ends too early."), ("a =\n1", "1:4: The line ends too early."),
            ("a = 08", "1:5: The value \"08\" is not a valid number"),
            ("a = 0x", "1:5: The value \"0x\" is not a valid number"), ("a = 1e3", "1:5: The value \"1e3\" is not a valid number"),
            ("a = 1.5G", "1:5: The value \"1.5G\" is not a valid number. Write the number without a unit."),
            (
                "a = 1web",
                """
                1:5: The value "1web" is not a valid number. If the value is text, put it in quotes. \
                If it is a number, write only digits, without leading zeros.
                """
            ),
            ("a = web.example.org", "1:5: The value web.example.org is not in quotes."),
            ("= 1", "1:1: The character \"=\" is not allowed here."),
            ("a == 1", "1:3: The key `a` is followed by \"==\"."), ("a 1", "1:3: The \"=\" after the key `a` is missing."),
            ("a = 1, 2", "1:6: The character \",\" is not allowed here."), ("a = ]", "1:5: The character \"]\" is not allowed here."),
            ("a = 'ü' é", "1:9: The character \"é\" is not allowed here."),
            ("a = '\\x4'", "1:6: A backslash is followed by an invalid character code"),
            ("a = '\\ud800'", "1:6: A backslash is followed by an invalid character code"),
            ("a = '\\xff'", "1:5: The escape sequences in this string do not form valid UTF-8."),
            ("a = '\\0'", "1:6: A backslash is followed by an invalid character code"),
            ("a = { 1 }", "1:9: The character \"}\" is not allowed here."),
            ("a = 'x'; a += [1]", "1:15: This value cannot be appended"),
            ("a = 5; a += 5", "1:13: This value cannot be appended"),
            ("a = -", "1:5: The value \"-\" is not a valid number"), ("\u{1}", "1:1: The character \"\\u{1}\" is not allowed here."),
        ])
    func refused(_ text: String, _ expected: String) {
        let message = refusal(text)

        #expect(message?.hasPrefix("t.cfg:\(expected)") == true, "\(message ?? "accepted")")
    }

    @Test("a byte that is not UTF-8 is refused with its position")
    func invalidByte() {
        let bytes = Array("name = 'x'\na = 'ä".utf8) + [0xE4, 0x27]

        let error = #expect(throws: DomainConfigurationError.self) { try DomainConfigurationText.parse(bytes: bytes, file: "t.cfg") }

        #expect(error?.line == 2 && error?.column == 7)
    }

    @Test("a message has no control characters and only the beginning of a long text")
    func printable() throws {
        let message = try #require(refusal("name = '\\x1b[2J\(String(repeating: "x", count: 1_000))/'"))

        #expect(message.contains("\\u{1b}[2J") && message.utf8.count < 300)
    }
}
