import Foundation
import Testing

@Suite("ovm device")
struct PassthroughCommandTests {
    @Test("a named device goes to one machine at a time")
    func passesThrough() throws {
        let scene = try ProgramScene()
        let directory = "\(scene.folder)/a"
        try #require(try BootstrapTests.bootstrap(scene, "a").status == 0)
        let host = #"{"devices": [{"address": "0000:03:00.0", "product": "8086:10d3", "label": "card"}]}"#
        try host.write(toFile: "\(directory)/simulated.json", atomically: true, encoding: .utf8)
        _ = try scene.start("simulated-host", "--data", directory)
        try scene.eventually("the simulated host") { FileManager.default.fileExists(atPath: "\(directory)/simulated.sock") }
        try scene.begin(agentIn: directory)
        func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) + ["--pool", "\(directory)/pool.json"] }
        @discardableResult
        func output(_ line: String, status: Int = 0) throws -> String {
            let outcome = try scene.run(words(line))
            try #require(Int(outcome.status) == status, "\(line): \(outcome.errors)")
            return outcome.output
        }
        try scene.eventually("the pool to take the device") { try scene.run(words("device add card --pci alpha:03:00.0")).status == 0 }
        for name in ["one", "two"] {
            try "name = '\(name)'\nmemory = 64\n".write(toFile: "\(scene.folder)/out-vm.cfg", atomically: true, encoding: .utf8)
            try output("vm create -f \(scene.folder)/out-vm.cfg --device card")
        }

        #expect(try output("vm set one --device crad -o json", status: 1).contains("no-such-device"))
        try output("vm start one")

        #expect(try output("server devices alpha").contains("used by one"))
        #expect(try output("vm start two -o json", status: 1).contains("no-server-fits"))
        #expect(try output("vm suspend one -o json", status: 1).contains("device-binds-guest"))
        try output("vm set one --device none --at-next-start")
        try output("vm reboot one --force")
        try output("vm start two")
        #expect(try output("device show card").contains("in-use (two)"))
    }
}
