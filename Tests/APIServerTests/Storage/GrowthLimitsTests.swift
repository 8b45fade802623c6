import APIDocuments
import Testing
import VMConfigFile

@testable import APIServer
@testable import MachineDrafts

@Suite("Room to grow for new machines")
struct GrowthLimitsTests {
    private let storage: StorageScene

    init() async throws { storage = try await StorageScene() }

    private func limits(_ body: String) async throws -> [Int] {
        let needs = try await storage.createMachine(body).machine.requirements
        return [needs.maximumMemoryMiB, needs.maximumVirtualCPUs]
    }

    @Test(
        "an hvm machine gets spare virtual CPUs only for Linux, and spare memory only on request",
        arguments: [
            (#""os": "linux""#, [512, 4]), (#""os": "linux", "virtualCPUs": 6"#, [512, 12]),
            (#""os": "linux", "virtualCPUs": 20"#, [512, 32]), (#""os": "linux", "virtualCPUs": 40"#, [512, 40]),
            (#""os": "windows""#, [512, 1]), (#""os": "other""#, [512, 1]), (#""virtualCPUs": 2"#, [512, 2]),
            (#""os": "linux", "maximumMemoryMiB": 600, "maximumVirtualCPUs": 1"#, [600, 1]),
        ])
    func options(fields: String, expected: [Int]) async throws {
        #expect(try await limits(#"{"name": "a", "memoryMiB": 512, \#(fields)}"#) == expected)
    }

    @Test(
        "a template's type decides, and its own limits stay; its original and a clone get nothing",
        arguments: [
            ("type = 'pv'", [512, 1], [1_024, 4]), ("type = 'pvh'", [512, 1], [512, 4]), ("type = 'hvm'", [512, 1], [512, 1]),
            ("type = 'hvm'; guest_os_type = 'linux'", [512, 1], [512, 4]), ("type = 'pv'; guest_os_type = 'solaris'", [512, 1], [512, 1]),
            ("type = 'pv'; maxmem = 512; maxvcpus = 2", [512, 2], [512, 2]),
        ])
    func templates(settings: String, original: [Int], expected: [Int]) async throws {
        try await storage.make(#"{"name": "system", "sizeMiB": 10, "repository": "local"}"#)
        let text = "name = 'golden'; memory = 512; vcpus = 1; disk = ['/local/disks/system.img,raw,xvda,w']; \(settings)"
        let golden = try await limits(#"{"configuration": "\#(text)"}"#)
        let template = try await storage.scene.send("POST", "/v1/templates", #"{"name": "base", "fromMachine": "golden"}"#)
        try await storage.end(template.document(TemplateDocument.self).task)

        let made = try await limits(#"{"name": "a", "template": "base"}"#)
        let clone = try await storage.scene.send("POST", "/v1/vms/golden/clone", #"{"name": "b"}"#).document(MachineCreatedDocument.self)

        #expect(made == expected && golden == original)
        #expect([clone.machine.requirements.maximumMemoryMiB, clone.machine.requirements.maximumVirtualCPUs] == original)
    }

    @Test("spare memory for an hvm machine comes with a note")
    func warns() async throws {
        let made = try await storage.createMachine(#"{"name": "a", "memoryMiB": 512, "maximumMemoryMiB": 1024}"#)

        #expect(made.notes?.count == 1)
    }

    @Test(
        "the boot order and the description go into the vm.cfg",
        arguments: [#""name": "a", "memoryMiB": 64"#, #""configuration": "name = 'a'; type = 'hvm'; memory = 64; boot = 'c'""#])
    func bootOrderAndDescription(fields: String) async throws {
        let made = try await storage.createMachine(#"{\#(fields), "bootOrder": "nc", "description": "the \"shop\""}"#)
        let settings = try MachineReading.parse(try #require(made.machine.configuration)).settings

        #expect(settings.boot == "nc" && settings.oracle.summary == #"the "shop""#)
    }

    @Test(
        "bad values are refused, and no machine is created",
        arguments: [
            #""memoryMiB": 512, "maximumMemoryMiB": 256"#, #""memoryMiB": 512, "virtualCPUs": 2, "maximumVirtualCPUs": 1"#,
            #""memoryMiB": 512, "maximumVirtualCPUs": 513"#, #""memoryMiB": 512, "bootOrder": "x""#,
            #""memoryMiB": 512, "description": "a\nb""#, #""configuration": "name = 'a'", "maximumMemoryMiB": 512"#,
        ])
    func refuses(fields: String) async throws {
        let answer = try await storage.scene.send("POST", "/v1/vms", #"{"name": "a", \#(fields)}"#)

        #expect(answer.status == 400)
        #expect(try await storage.scene.send("GET", "/v1/vms/a").status == 404)
    }
}
