import APIClient
import APIDocuments
import ArgumentParser

/// `ovm group`
struct GroupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "group", abstract: "Manage groups of accounts, their shared virtual machines and their quotas.",
        discussion: """
            Members with the role `user` can manage the group's virtual machines. Members with the role `viewer` can only see them.

            A new virtual machine belongs to its creator's group. If you are in several groups, choose one with `ovm vm create --group`.

              ovm group create shop --memory 64G --vcpus 32
              ovm account set anna --add-group shop
              ovm vm set web01 --group shop
            """,
        subcommands: [List.self, Show.self, Create.self, Change.self, Delete.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the groups, with their members and the resources that they use.",
            discussion: """
                  ovm group ls
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.groups()
                try console.show(list) { AccountText.table(of: list.elements) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a group.",
            discussion: """
                  ovm group show shop
                """)

        @OptionGroup var options: ReadingOptions
        @Argument(help: "The group's name.", completion: .groupNames) var name: String

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let group = try await client.group(name)
                try console.show(group) { AccountText.properties(of: group) }
            }
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Create a group.",
            discussion: """
                --memory and --vcpus limit the total memory and virtual CPUs of the group's running virtual machines. --disk limits the \
                total size of the group's disks, including disks that are not attached.

                  ovm group create shop
                  ovm group create test --memory 64G --vcpus 32 --disk 2T
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The group's name: 1 to 63 characters (A-Z a-z 0-9 . _ -).") var name: String
        @OptionGroup var limits: GroupLimitArguments

        func validate() throws {
            guard limits.memory?.isRelative != true, limits.disk?.isRelative != true else {
                throw ValidationError("A new group has no limit to raise. Enter the size without +.")
            }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let request = CreateGroupRequest(
                    name: name, memoryLimitMiB: limits.memory?.amount, virtualCPULimit: limits.vcpus?.count,
                    diskLimitMiB: limits.disk?.amount
                )
                try console.confirm(try await client.createGroup(request), "Group \"\(name)\" was created.")
            }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Change the limits or the name of a group.",
            discussion: """
                Running virtual machines keep running, even if they exceed a new limit. To change the members of a group, use `ovm account \
                set`.

                  ovm group set shop --memory 128G
                  ovm group set shop --vcpus none
                  ovm group set shop --name store
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The group's name.", completion: .groupNames) var group: String
        @OptionGroup var limits: GroupLimitArguments
        @Option(help: ArgumentHelp("The group's new name.", valueName: "name")) var name: String?

        func validate() throws {
            guard limits.memory != nil || limits.vcpus != nil || limits.disk != nil || name != nil else {
                throw ValidationError("Nothing to change. Add --memory, --vcpus, --disk or --name.")
            }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let changed = try await client.withNewest(API.showGroup, group) {
                    (present, version) async throws(ClientError) -> GroupDocument in
                    let memory = try newLimit(limits.memory, from: present.memoryLimitMiB, "--memory")
                    let disk = try newLimit(limits.disk, from: present.diskLimitMiB, "--disk")
                    let request = ChangeGroupRequest(
                        name: name, memoryLimitMiB: memory, virtualCPULimit: limits.vcpus?.count, diskLimitMiB: disk)
                    return try await client.changeGroup(group, request, expected: version)
                }
                try console.show(changed) { AccountText.properties(of: changed) }
            }
        }

        private func newLimit(_ change: SizeChange?, from present: Int?, _ option: String) throws(ClientError) -> Int? {
            guard let change else { return nil }
            let limit = present ?? 0
            guard limit > 0 || !change.isRelative else {
                throw .badRequest(cause: "Group \"\(group)\" has no limit for \(option) to raise. Enter the size without +.")
            }
            return change.applied(to: limit)
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a group that has no members and no virtual machines.",
            discussion: """
                  ovm group delete shop
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The group's name.", completion: .groupNames) var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                try await client.deleteGroup(name)
                try console.confirm(DoneDocument(), "Group \"\(name)\" was deleted.")
            }
        }
    }
}

/// The limits of a group.
struct GroupLimitArguments: ParsableArguments {
    /// An amount, where 0 stands for no limit.
    struct Limit: Sendable { let count: Int }

    @Option(
        help: ArgumentHelp(
            "The total memory limit for running virtual machines, such as 64G or +8G ('none': no limit).", valueName: "size"),
        transform: { try $0 == "none" ? SizeChange.unlimited : SizeChange(text: $0) })
    var memory: SizeChange?

    @Option(
        help: ArgumentHelp("The total virtual CPU limit for running virtual machines ('none': no limit).", valueName: "count"),
        transform: { text in
            if text == "none" { return Limit(count: 0) }
            guard let count = Int(text), count > 0 else { throw ValidationError("Enter a number above 0, or `none` for no limit.") }
            return Limit(count: count)
        })
    var vcpus: Limit?

    @Option(
        help: ArgumentHelp("The maximum total size of the group's disks, such as 2T or +1T ('none': no limit).", valueName: "size"),
        transform: { try $0 == "none" ? SizeChange.unlimited : SizeChange(text: $0) })
    var disk: SizeChange?
}
