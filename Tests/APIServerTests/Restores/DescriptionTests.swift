import AgentPorts
import APIDocuments
import Backups
import FoundationEssentials
import OpenSSLTransport
import PoolModel
import PoolStateMachine
import PoolViews
import Testing
import VMConfigFile

@testable import Adoption
@testable import APIServer
@testable import MachineDrafts
@testable import Restores

@Suite("The origin and the secrets of descriptions")
struct DescriptionTests {
    private let old: StorageScene
    private let new: StorageScene

    init() async throws {
        old = try await StorageScene()
        new = try await StorageScene()
        await old.scene.gateway.apply(.createGroup(GroupDefinition(name: try #require(GroupName("shop")))), Scene.admin)
    }

    private func create(_ name: String, _ lines: String = "") async throws {
        var request = CreateMachineRequest(
            configuration: "name = '\(name)'\nmemory = 64\ntype = 'hvm'\nvif = ['bridge=xenbr0']\n\(lines)\n")
        request.group = "shop"
        request.tags = ["env=prod"]
        let made = try await old.scene.send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(request)))
        try #require(made.status == 201, "\(made.text)")
    }

    private func view(_ pool: StorageScene) async -> PoolView { PoolView(await pool.scene.gateway.state, seenBy: .everything) }

    /// The descriptions of the old pool, as the owner of this key stores them.
    private func texts(signedBy key: PrivateKey?) async throws -> [String: String] {
        let state = await view(old)
        let main = try state.repository(atPath: "main")
        var writer = DescriptionWriter()
        var texts = writer.descriptions(for: [main], in: state)[main.id] ?? [:]
        for (name, text) in texts { texts[name] = DescriptionSigner(key).stored(text, named: name, at: state.appliedIndex) }
        return texts
    }

    private func adopt(_ texts: [String: String], _ files: [StoredFile] = [], confirming codes: [String] = []) async throws
        -> [AdoptedObjectDocument]
    {
        let state = await view(new)
        var plan = AdoptionPlan(of: try state.repository(atPath: "main"), for: nil, .none)
        try plan.add(AdoptionPlan.Content(survey: RepositorySurvey(files: files), descriptions: texts), [], state)
        for step in plan.order {
            guard let command = plan.command(of: step, confirmed: codes, state) else { continue }
            for each in plan.newGroups(of: step) + [command] { await new.scene.gateway.apply(each, Scene.admin) }
            plan.adopted(step, by: command, as: TaskID(1), state)
        }
        return plan.document.objects
    }

    @Test("the pool's own signature needs no confirmation, but no change of the text or of its name keeps it")
    func trustsOwnSignature() async throws {
        try await create("web")
        let own = try await texts(signedBy: new.scene.authority.key)
        let (name, text) = try #require(own.first)
        let forgeries = [
            [name: text.replacing("env=prod", with: "env=test")], [name: text + "vcpus = 2\n"], ["machine-other.cfg": text],
            [name: text.replacing("# ovm index: ", with: "# ovm index: 9")], try await texts(signedBy: nil),
        ]

        for forged in forgeries {
            let object = try #require(try await adopt(forged).first)
            #expect(object.status == "left-out" && object.confirmation != nil)
            #expect(["no valid signature", "\"shop\"", "\"xenbr0\"", "the tag"].allSatisfy { object.notes.joined().contains($0) })
        }
        #expect(await view(new).machinesInOrder.isEmpty)
        #expect(try await adopt(own).map(\.status) == ["adopted"])
    }

    @Test("one code confirms all machines of a lost pool, and no planted one")
    func confirmsLostPool() async throws {
        for name in ["a", "b", "forged", "unsigned"] { try await create(name) }
        var stored = try await texts(signedBy: old.scene.authority.key)
        for (name, key) in [("forged", try PrivateKey.generate()), ("unsigned", nil)] {
            stored.merge(try await texts(signedBy: key).filter { $0.value.contains("# ovm name: \(name)\n") }) { $1 }
        }

        let asked = try await adopt(stored)
        let first = try #require(asked.first { $0.name == "a" })
        _ = try await adopt(stored, confirming: [try #require(first.confirmation)])

        #expect(Set(asked.compactMap(\.confirmation)).count == 3)
        #expect(first.notes.joined().contains(old.scene.authority.key.publicKeyFingerprint.description))
        #expect(await view(new).machinesInOrder.map(\.name.text) == ["a", "b"])
    }

    @Test("a new authority signs each description again")
    func renewsSignature() throws {
        let (former, present) = (DescriptionSigner(old.scene.authority.key), DescriptionSigner(new.scene.authority.key))
        let text = "# ovm name: a\n\n"
        let stored = former.stored(text, named: "a", at: LogIndex(3))

        #expect(former.isCurrent(stored, text) && !former.isCurrent(stored, text + "b"))
        #expect(!present.isCurrent(stored, text) && !present.isCurrent(Description.dated(text, at: LogIndex(3)), text))
    }

    @Test("an adopted template has no mask in the place of a password")
    func dropsMaskOfTemplate() async throws {
        let made = try await old.createMachine(#"{"name": "golden", "memoryMiB": 64, "disks": [{"sizeMiB": 9}]}"#)
        try await old.end(made.task)
        let template = try await old.scene.send("POST", "/v1/templates", #"{"name": "base", "fromMachine": "golden"}"#)
        try await old.end(template.document(TemplateDocument.self).task)
        var stored = try await texts(signedBy: nil)
        for key in Array(stored.keys) where key.hasPrefix("template-") { stored[key]?.append("extra = 'quiet password=*** ro'\n") }
        let files = Array(await view(old).volumes).map { volume in
            var file = StoredFile(file: volume.file, bytes: 9 << 20, allocatedBytes: 0, changed: .zero)
            file.label = volume.label
            return file
        }

        var objects: [AdoptedObjectDocument] = []
        for _ in 0..<3 {
            let codes = objects.compactMap(\.confirmation)
            objects += try await adopt(stored, files, confirming: codes)
        }

        let notes = objects.flatMap(\.notes).joined()
        let adopted = try #require(await view(new).templates.first)
        #expect(try MachineReading.parse(adopted.configuration).settings.extraArguments == "quiet ro")
        #expect(notes.contains("`extra`") && !notes.contains("ovm vm edit base"), "\(notes)")
    }

    @Test("a description has no secret; the display gets a new password, and the adoption names the disk", arguments: [false, true])
    func keepsNoSecret(hasPlainPassword: Bool) async throws {
        try await create("erp", "vnc = 1\nvncpasswd = 'hush'\ndisk = ['rbd:vms/erp:key=hush,raw,xvda,w']")
        var stored = try await texts(signedBy: old.scene.authority.key)
        #expect(!stored.values.joined().contains("hush"))
        // Release 0.1.0 has written the password.
        if hasPlainPassword { stored = stored.mapValues { $0.replacing("vncpasswd = '***'", with: "vncpasswd = 'hush'") } }
        try #require(stored.values.joined().contains("hush") == hasPlainPassword)

        var codes: [String] = []
        for _ in ["the origin", "the disk"] { codes += try await adopt(stored, confirming: codes).compactMap(\.confirmation) }
        let notes = try await adopt(stored, confirming: codes).flatMap(\.notes).joined()

        let adopted = try #require(await view(new).machinesInOrder.first)
        let password = try MachineReading.parse(adopted.configuration).settings.others.first { $0.key == "vncpasswd" }?.value.flatText
        #expect(password?.count == 8, "\(adopted.configuration)")
        #expect(notes.contains("new password") && notes.contains("in the disk xvda"), "\(notes)")
        let former = await view(old)
        let saved = SavedMachine(try #require(former.machinesInOrder.first), former)
        #expect(try CompletionReview(adopted, saved, await view(new)).question == nil)
        let subject = BackupSubject(kind: .machine, identifier: adopted.uuid, name: "erp", labels: [:])
        let backup = StoredBackup(id: String(repeating: "b", count: 64), subject: subject, time: .zero, sequence: 1, disks: [])
        let source = RestoreSource(ListedBackup(backup, at: try #require(BackupName("vault"))))
        var restore = try MachineRestore(source, saved, repository: nil, beside: SurvivingFiles(), await view(new), .none)
        #expect(MachineRestore.mayComplete(adopted, await view(new)))
        for command in try restore.complete(adopted) { await new.scene.gateway.apply(command, Scene.admin) }
        #expect(await view(new).machinesInOrder.first?.configuration.contains("key=hush") == true)
    }
}
