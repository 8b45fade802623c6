import APIClient
import APIDocuments
import OpenSSLTransport

// The things that somebody needs to try out the pool in a browser: an account, and a template for new virtual machines.
extension DemoPool {
    /// The account of the demonstration.
    struct Visitor: Sendable {
        let name: String
        let password: String
    }

    /// Creates an account with a random password. Only the person who runs the demonstration sees it.
    func createVisitor() async throws {
        // Without the letters that look like a digit. 32 of them need no remainder, so all passwords are equally likely.
        let letters = Array("abcdefghijkmnpqrstuvwxyz23456789")
        let parts = (0..<3).map { _ in String(Cryptography.randomBytes(4).map { letters[Int($0) % letters.count] }) }
        let visitor = Visitor(name: "demo", password: parts.joined(separator: "-"))
        let request = CreateAccountRequest(name: visitor.name, role: "administrator", password: visitor.password)
        _ = try await ask { try await $0.createAccount(request) }
        self.visitor = visitor
    }

    /// Makes a template from a new virtual machine. Its disk is empty, because simulated guests need no system.
    func createTemplate() async throws {
        let (source, template) = ("template-source", "linux")
        let machine = CreateMachineRequest(name: source, memoryMiB: 1_024, virtualCPUs: 1, disks: [NewDiskRequest(sizeMiB: 1_024)])
        let created = try await ask { try await $0.createMachine(machine) }
        if let task = created.task { try await awaitTask(task, of: source) }
        let request = CreateTemplateRequest(name: template, description: "A simulated Linux", fromMachine: source)
        _ = try await ask { try await $0.createTemplate(request) }
        _ = try await wait(for: "the template \"\(template)\"") {
            try await self.ask { try await $0.template(template) }.status == "ready" ? true : nil
        }
        if !settings.isSmall { _ = try await ask { try await $0.approveTemplate(template, true) } }
        _ = try await ask { try await $0.deleteMachine(source, withDisks: true) }
        say("The template \(template) is ready for new virtual machines")
    }

    func awaitTask(_ task: UInt64, of machine: String) async throws {
        let ended = try await wait(for: "the disks of virtual machine \"\(machine)\"") {
            let task = try await self.ask { try await $0.task(task) }
            return task.hasEnded ? task : nil
        }
        guard ended.status == "done" else {
            throw DemoError(
                """
                The disks of the virtual machine "\(machine)" were not created. \
                \(ended.wholeCause ?? "See the agents' logs in \(settings.folder).")
                """
            )
        }
    }

    /// Prints the address of the web UI, and the account for it.
    func inviteVisitor() {
        guard let visitor, let server = servers.first else { return }
        say("")
        say("Or open the web UI: https://\(server.query)/")
        say("  name:     \(visitor.name)")
        say("  password: \(visitor.password)")
        if !settings.isSmall { say("To see the pool as a plain user, log in as \(DemoHospital.user) with the same password.") }
        say("The browser warns you, because the pool has its own certificate authority. Continue anyway.")
    }
}
