import APIClient
import APIDocuments
import ArgumentParser

/// `ovm template`
struct TemplateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "template", abstract: "Manage templates for new virtual machines.",
        discussion: """
              ovm template import debian-12-genericcloud-amd64.qcow2 --name debian12
              ovm vm create web02 --template debian12 --ssh-key ~/.ssh/id_ed25519.pub
            """,
        subcommands: [Create.self, Import.self, List.self, Show.self, TemplateSetCommand.self, Approve.self, Remove.self])

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Make a template from a virtual machine.",
            discussion: """
                First log in to the guest and delete any keys and passwords that new virtual machines must not inherit. Then stop the \
                virtual machine and run this command. The command copies the disks into a new template, and does not change the virtual \
                machine.

                  ovm template create web01
                  ovm template create web01 --name web --description "nginx, as of May"
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var machine: String
        @Option(help: "The template's name (default: the virtual machine's name).")
        var name: String?
        @Option(help: ArgumentHelp("A description of the template.", valueName: "text"))
        var description: String?
        @OptionGroup var place: VolumePlaceArguments

        func run() async throws {
            let request = CreateTemplateRequest(
                name: name ?? machine, description: description, fromMachine: machine, repository: place.repository, group: place.group)
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let template = try await client.makeTemplate(request, isAwaited: !wait.noWait)
                try console.confirm(template, TemplateText.sentence(of: template))
            }
        }
    }

    struct Import: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "import", abstract: "Make a template from an OVA file or a disk image.",
            discussion: """
                The command reads the same files as `ovm vm import`, and names everything that it leaves out. A disk image (qcow2, VMDK, \
                VHD, VHDX or raw) gives a template with 1 GiB of memory and 1 virtual CPU.

                If the upload is interrupted, run the same command again to resume it.

                  ovm template import win.ova
                  ovm template import debian-12-genericcloud-amd64.qcow2 --name debian12
                  ovm template import https://example.org/appliance.ova --sha256 DIGITS
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var source: FileSourceArguments
        @Option(help: ArgumentHelp("A description of the template.", valueName: "text"))
        var description: String?
        @OptionGroup var choices: ImportArguments

        func run() async throws {
            let name = source.name ?? StorageName.volume(for: source.source, without: StorageName.imageEndings)
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let leaveOut = try choices.leftOutOfUpload(of: source)
                let template = try await PackageImport(source: source, isKeptAfterRefusal: true).run(client) { package in
                    var request = CreateTemplateRequest(
                        name: name, description: description, fromPackage: package.name, domainType: choices.type?.rawValue,
                        repository: source.repository, group: source.group)
                    request.format = source.format?.rawValue
                    request.machine = choices.machine
                    request.size = choices.size
                    request.networks = choices.networks
                    request.leaveOut = leaveOut
                    (request.firmware, request.os) = (choices.hardware.firmware, choices.hardware.os)
                    return try await client.makeTemplate(request, isAwaited: true)
                }
                try console.confirm(template, TemplateText.sentence(of: template))
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the templates that you can use.",
            discussion: """
                  ovm template ls
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.templates()
                try console.show(list) { TemplateText.table(of: list.elements) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a template. The JSON and YAML output includes its vm.cfg.",
            discussion: """
                  ovm template show debian12
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Argument(help: "The template's name.", completion: .templateNames) var name: String

        func run() async throws {
            let name = name
            try await ClientSession.look(options, watch) { client, console in
                let template = try await client.template(name)
                try console.show(template) { TemplateText.properties(of: template) }
            }
        }
    }

    struct Approve: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "approve", abstract: "Let all accounts use a template.",
            discussion: """
                  ovm template approve debian12
                  ovm template approve debian12 --withdraw
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The template's name.", completion: .templateNames) var name: String
        @Flag(help: "Withdraw the approval. Virtual machines created from the template are not affected.")
        var withdraw = false

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let template = try await client.approveTemplate(name, !withdraw)
                try console.confirm(template, "Template \"\(name)\" is \(withdraw ? "no longer " : "")approved.")
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a template and its disks. Virtual machines created from it are not affected.",
            discussion: """
                  ovm template delete debian11
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @Argument(help: "The template's name.", completion: .templateNames) var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let done = try await client.deleteTemplate(name)
                try await client.settle(done, isAwaited: !wait.noWait)
                try console.confirm(done, TaskText.sentence(ofDeleted: "Template \"\(name)\"", pending: wait.noWait ? done.task : nil))
            }
        }
    }
}

extension PoolClient {
    /// Creates a template, and waits for its disks.
    fileprivate func makeTemplate(_ request: CreateTemplateRequest, isAwaited: Bool) async throws -> TemplateDocument {
        let begun = try await createTemplate(request)
        Console.warn(begun.notes ?? [])
        guard isAwaited, let task = begun.task else { return begun }
        if request.fromPackage == nil {
            _ = try await finish(task)
        } else {
            try await finishImport(task, of: begun.name)
        }
        var made = try await template(begun.name)
        made.notes = begun.notes
        return made
    }
}
