import Foundation
import Testing

@Suite("ovm vm config, without a pool")
struct ConfigurationCommandTests {
    private let scene: ProgramScene
    private let file: String

    init() throws {
        scene = try ProgramScene()
        file = "\(scene.folder)/db.cfg"
    }

    @Test("convert prints a canonical xl.cfg, with warnings on standard error; a second conversion changes nothing and has no warnings")
    func converts() throws {
        let text = """
            vnc = 1  # a comment
            OVM_simple_name = 'db'; name = "db"
            builder = 'hvm'; memory = '64'; vcpus = 1

            """
        try text.write(toFile: file, atomically: true, encoding: .utf8)

        let first = try scene.run("vm", "config", "convert", file)
        try first.output.write(toFile: file, atomically: true, encoding: .utf8)
        let second = try scene.run("vm", "config", "convert", file)

        #expect(
            first.output == """
                vnc = 1
                OVM_simple_name = "db"
                name = "db"
                type = "hvm"
                memory = 64
                vcpus = 1

                """)
        #expect(first.errors.isEmpty && first.status == 0 && second.status == 0 && second.output == first.output && second.errors.isEmpty)
    }

    @Test("convert --for xl turns settings that xl cannot read into comments, with a warning")
    func convertsForXL() throws {
        try "name = 'db'; memory = 64\nOVM_os_type = 'x'\n".write(toFile: file, atomically: true, encoding: .utf8)

        let outcome = try scene.run("vm", "config", "convert", "--for", "xl", file)

        #expect(outcome.status == 0 && outcome.output.contains("\n# OVM_os_type = \"x\"\n"))
        #expect(outcome.errors.hasPrefix("warning: \(file):2:1: xl cannot read the key `OVM_os_type`"))
    }

    @Test("an error has the file, line, column, found text and expected text, and there is no output")
    func refuses() throws {
        try "name = 'db'\nmemory = 512 * 2\n".write(toFile: file, atomically: true, encoding: .utf8)

        let outcome = try scene.run("vm", "config", "convert", file)

        #expect(outcome.status == 1 && outcome.output.isEmpty)
        #expect(outcome.errors.hasPrefix("\(file):2:14: A vm.cfg cannot contain code, such as the operator \"*\". The value must"))
    }

    @Test("check shows each file with unsupported settings, and continues after an error; JSON has one document per file")
    func checks() throws {
        let (good, bad) = ("\(scene.folder)/good.cfg", "\(scene.folder)/bad.cfg")
        try "name = 'web'\nmemory = 64\nkernel = '/boot/vmlinuz'\nhap = 'maybe'\n".write(toFile: good, atomically: true, encoding: .utf8)
        try "name = 'db'\nmemory = lots\n".write(toFile: bad, atomically: true, encoding: .utf8)

        let mixed = try scene.run("vm", "config", "check", bad, good)
        let documents = try scene.run("vm", "config", "check", "-o", "json", good, good)

        #expect(mixed.status == 1 && mixed.errors.hasPrefix("\(bad):2:10: "), "\(mixed.errors)")
        #expect(mixed.output.contains("good.cfg:4:1: The key `hap` is ignored"), "\(mixed.output)")
        #expect(mixed.output.contains("web") && !mixed.output.contains("db"), "\(mixed.output)")
        #expect(documents.status == 0 && documents.errors.isEmpty)
        let texts = documents.output.replacing("}\n{", with: "}\u{0}{").split(separator: "\u{0}")
        let names = try texts.map { try JSONSerialization.jsonObject(with: Data($0.utf8)) as? [String: Any] }.map { $0?["name"] as? String }
        #expect(names == ["web", "web"], "\(documents.output)")
    }

    @Test(
        "check reports each unused key of an old file once, and nothing that keeps its meaning",
        arguments: [("oracle-hvm.cfg", ["xvdd"]), ("xm-hvm-windows.cfg", ["vncconsole"]), ("xl-hvm.cfg", ["xvdb", "on_xend_stop"])])
    func checksOldFiles(_ name: String, _ unused: [String]) throws {
        let outcome = try scene.run("vm", "config", "check", "\(LayoutRoot.path)/Tests/VMConfigFileTests/Samples/\(name)")

        let warnings = outcome.output.split(separator: "\n").filter { $0.hasPrefix("warning: ") }
        #expect(warnings.count == unused.count, "\(warnings)")
        for word in unused { #expect(warnings.filter { $0.contains(word) }.count == 1, "\(word): \(warnings)") }
    }

    @Test("a file that is too long is refused, not cut")
    func refusesLongFiles() throws {
        let comment = "#" + String(repeating: "x", count: 1_048_576) + "\n"
        try ("name = 'db'\n" + comment + "memory = 64\n").write(toFile: file, atomically: true, encoding: .utf8)

        let outcome = try scene.run("vm", "config", "convert", file)

        #expect(outcome.status == 1 && outcome.output.isEmpty)
        #expect(outcome.errors.hasPrefix("ovm: \(file) is larger than 1 MiB."))
    }
}
