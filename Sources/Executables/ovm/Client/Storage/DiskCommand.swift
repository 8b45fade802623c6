import APIClient
import APIDocuments
import ArgumentParser

/// `ovm disk`
struct DiskCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "disk", abstract: "Manage disks.",
        discussion: """
            To create a disk together with a virtual machine, use `ovm vm create --disk SIZE`. To attach a disk later, use `ovm vm disk \
            attach`.

              ovm disk create data --size 40G
              ovm vm disk attach web01 data
              ovm disk resize data --size 80G
            """,
        subcommands: [
            Create.self, Clone.self, DiskImportCommand.self, Resize.self, DiskMoveCommand.self, DiskRenameCommand.self, DiskSetCommand.self,
            List.self, Show.self, Remove.self, DiskRestoreCommand.self, DiskDownloadCommand.self,
        ])

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Create an empty disk.",
            discussion: """
                The disk is thin-provisioned: it uses storage space only for data that the guest has written.

                  ovm disk create data --size 40G
                  ovm disk create logs --size 200G --repository slow
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @Argument(help: "The disk's name: 1 to 100 characters (A-Z a-z 0-9 . _ -).") var name: String
        @Option(help: ArgumentHelp("The size, such as 512M or 40G.", valueName: "size"), transform: MemoryArgument.init(text:))
        var size: MemoryArgument
        @OptionGroup var place: VolumePlaceArguments

        func run() async throws {
            let request = CreateVolumeRequest(name: name, repository: place.repository, sizeMiB: size.mebibytes, group: place.group)
            try await VolumeCreation(options: options, reason: reason, wait: wait).run { _ in request }
        }
    }

    struct Clone: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "clone", abstract: "Copy a disk.",
            discussion: """
                On XFS and on LVM thin pools, a copy within the same repository is instant and initially takes no extra space. Such an \
                instant copy works even while the disk is in use. In that case, the copy is like a disk after a power cut \
                (crash-consistent).

                On other storage, or between two repositories, all data is copied. Between two repositories, first stop any \
                virtual machine that writes to the disk.

                  ovm disk clone data data-test
                  ovm disk clone data data-new --size 80G
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @Argument(help: "The disk to copy.", completion: .diskNames) var original: String
        @Argument(help: "The name of the copy.") var name: String
        @Option(
            help: ArgumentHelp("A larger size for the copy, such as 80G or +10G (default: the original's size).", valueName: "size"),
            transform: SizeChange.init(text:))
        var size: SizeChange?
        @OptionGroup var place: VolumePlaceArguments

        func run() async throws {
            try await VolumeCreation(options: options, reason: reason, wait: wait).run { client in
                let total = try await size?.mebibytes { try await client.volume(original).sizeMiB }
                return CreateVolumeRequest(name: name, repository: place.repository, sizeMiB: total, copyOf: original, group: place.group)
            }
        }
    }

    struct Resize: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resize", abstract: "Make a disk larger, even while its virtual machine runs.",
            discussion: """
                You cannot make a disk smaller. After this command, enlarge the partition and the file system in the guest.

                  ovm disk resize data --size 80G
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @Argument(help: "The disk's name.", completion: .diskNames) var name: String
        @Option(
            help: ArgumentHelp("The new size, such as 80G, or +10G for that much more.", valueName: "size"),
            transform: SizeChange.init(text:))
        var size: SizeChange

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                var total = size.amount
                let begun = try await client.withNewest(API.showVolume, name) {
                    (present, version) async throws(ClientError) -> VolumeDocument in
                    total = size.applied(to: present.sizeMiB)
                    return try await client.changeVolume(name, ChangeVolumeRequest(sizeMiB: total), expected: version)
                }
                let disk = try await client.settled(begun, isAwaited: !wait.noWait)
                try console.confirm(disk, VolumeText.sentence(of: disk, enlargedTo: total))
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the disks, and show which machines use them.",
            discussion: """
                  ovm disk ls
                  ovm disk ls --unused
                  ovm disk ls --vm web01
                  ovm disk ls --all
                  ovm disk ls --deleted
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Option(help: ArgumentHelp("Only disks of this virtual machine.", valueName: "name"), completion: .machineNames)
        var vm: String?
        @Option(help: ArgumentHelp("Only disks in this repository.", valueName: "name"), completion: .repositoryNames)
        var repository: String?
        @Flag(help: "Only disks that no virtual machine uses.")
        var unused = false
        @Flag(help: "Also list ISO files, template disks, exports, and files uploaded for an import (disk images and OVA files).")
        var all = false
        @Flag(help: "List the deleted disks and ISO files that `ovm disk restore` can bring back.")
        var deleted = false

        func validate() throws {
            if deleted, vm != nil || unused { throw ValidationError("No machine uses a deleted disk. Omit --vm and --unused.") }
        }

        func run() async throws {
            let vm = vm
            let repository = repository
            let unused = unused
            let all = all
            let deleted = deleted
            try await ClientSession.look(options, watch, limits: deleted ? .awaitingStorage : ClientLimits()) { client, console in
                guard !deleted else {
                    let bin = try await client.bin(of: repository)
                    return try console.show(bin) { RepositoryText.table(of: bin) }
                }
                var list = try await client.volumes(kind: all ? nil : "disk", repository: repository, machine: vm)
                if unused { list.elements.removeAll { !$0.machines.isEmpty || $0.template != nil } }
                try console.show(list) { VolumeText.table(of: list.elements, isMixed: all) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a disk.",
            discussion: """
                  ovm disk show data
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Argument(help: "The disk's name.", completion: .volumeNames) var name: String

        func run() async throws {
            let name = name
            try await ClientSession.look(options, watch) { client, console in
                let disk = try await client.volume(name)
                try console.show(disk) { VolumeText.properties(of: disk) }
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete disks.",
            discussion: """
                If a disk is attached to a virtual machine, detach it first: `ovm vm disk detach`.

                A deleted disk stays in the repository's bin for a day, and still uses space. `ovm disk restore` brings it back, and \
                `ovm storage empty-bin` frees the space.

                The pool deletes only a file that it has made or adopted for this disk. Any other file stays.

                  ovm disk delete data
                  ovm disk delete web01-disk1 web01-disk2
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @Argument(help: "The disks' names.", completion: .volumeNames) var names: [String]

        func run() async throws { try await VolumeRemoval(options: options, reason: reason, wait: wait, names: names).run() }
    }
}
