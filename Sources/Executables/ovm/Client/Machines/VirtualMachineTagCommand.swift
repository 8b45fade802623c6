import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm tag`
struct VirtualMachineTagCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tag", abstract: "Manage the tags of virtual machines.",
        discussion: """
            A tag has a key and a value. The key has 1 to 128 letters, digits, dots, underscores, slashes or hyphens. The value has at \
            most 1,024 bytes.

            In the examples below, the key is "owner/team" and the value is "storage". The second example changes only virtual machines \
            that already have the tag rack=3.

              ovm vm tag set web01 owner/team storage
              ovm vm tag set 'web*' owner/team storage --tag rack=3
              ovm vm tag ls web01 --prefix owner/
            """,
        subcommands: [Set.self, Get.self, Remove.self, List.self])

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set a tag.",
            discussion: """
                  ovm vm tag set web01 owner/team storage
                  ovm vm tag set web01 owner/team=storage
                  ovm vm tag set 'web*' owner/team storage --tag rack=3

                Each example sets the key owner/team to the value "storage". The last example changes every virtual machine that matches \
                'web*' and already has the tag rack=3.
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var target: TaggedMachines
        @Argument(help: "The tag's key, or key=value.", completion: .tagKeys) var key: String
        @Argument(help: "The tag's value.") var value: String?

        /// The key and the value, which may be one word. A key has no `=`.
        private var pair: (key: String, value: String)? {
            if let value { return (key, value) }
            let parts = key.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            return parts.count == 2 ? (parts[0], parts[1]) : nil
        }

        func validate() throws {
            guard pair == nil else { return }
            throw ValidationError("The command needs a value after \"\(key)\". Write `ovm vm tag set \(target.name) \(key) VALUE`.")
        }

        func run() async throws {
            guard let (key, value) = pair else { return }
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                guard let name = target.single() else {
                    let names = try await target.chosen(client, console, BulkConfirmation(verb: "tag"))
                    let line = { (machine: MachineDocument) in
                        TextTable.printable("\(machine.name) now has the tag \"\(key)=\(value)\".") + "\n"
                    }
                    return try await MachineBulk.show(names, console, line: line) { name throws(ClientError) in
                        _ = try await client.putTag(key, value, on: name)
                        return try await client.machine(name)
                    }
                }
                let tag = try await client.putTag(key, value, on: name)
                try await console.confirm(tag, "\(name) now has the tag \"\(tag.key)=\(tag.value)\".") { try await client.machine(name) }
            }
        }
    }

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Print the value of a tag.",
            discussion: """
                  ovm vm tag show web01 owner/team
                """)

        @OptionGroup var options: ReadingOptions
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String
        @Argument(help: "The tag's key.", completion: .tagKeys) var key: String

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let tag = try await client.tag(key, of: name)
                guard !console.answers.isForPeople else { return try Console.write(data: tag.value + "\n") }
                try console.show(tag) { "" }
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Remove a tag.",
            discussion: """
                  ovm vm tag delete web01 owner/team
                  ovm vm tag delete '*' env --tag env=test

                The last example removes the tag "env" from all virtual machines that have env=test.
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var target: TaggedMachines
        @Argument(help: "The tag's key.", completion: .tagKeys) var key: String

        func run() async throws {
            let key = key
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                guard let name = target.single() else {
                    let names = try await target.chosen(client, console, BulkConfirmation(verb: "remove the tag from"))
                    let line = { (machine: MachineDocument) in "\(machine.name) no longer has the tag \"\(key)\".\n" }
                    return try await MachineBulk.show(names, console, line: line) { name throws(ClientError) in
                        try await client.deleteTag(key, of: name)
                        return try await client.machine(name)
                    }
                }
                try await client.deleteTag(key, of: name)
                try await console.confirm(DoneDocument(), "\(name) no longer has the tag \"\(key)\".") { try await client.machine(name) }
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the tags of a virtual machine.",
            discussion: """
                  ovm vm tag ls web01
                  ovm vm tag ls web01 --prefix owner/
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String
        @Option(help: "Only keys that begin with this text.", completion: .tagKeys) var prefix: String?

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.tags(of: name, prefix: prefix)
                try console.show(list) { PoolText.table(of: list.tags) }
            }
        }
    }
}

/// The virtual machines whose tags a command changes. Only one name is possible, because the key follows it.
struct TaggedMachines: ParsableArguments, MachineSelecting {
    @Argument(help: "The virtual machine's name, or a quoted pattern such as 'web*'.", completion: .machineNames)
    var name: String
    @OptionGroup var conditions: MachineConditions
    @Flag(help: "Show the selected virtual machines, and change nothing.")
    var dryRun = false

    var selector: MachineSelector { conditions.selector(names: [name]) }
}
