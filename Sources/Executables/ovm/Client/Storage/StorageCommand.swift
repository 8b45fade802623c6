import APIClient
import APIDocuments
import ArgumentParser

/// `ovm storage`
struct StorageCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "storage", abstract: "Manage the repositories, which store the pool's disks and ISO files.",
        discussion: """
            A repository is a folder, an LVM thin pool, a LUN of a SAN, or a pool of Ceph. A virtual machine can migrate \
            only to servers that can access its disks.

              ovm storage create /OVS
              ovm storage ls
              ovm storage check
            """,
        subcommands: [
            Add.self, StorageAdoptCommand.self, List.self, Show.self, Check.self, Rename.self, Change.self, EmptyBin.self, Remove.self,
            StorageScanCommand.self, StorageAcceptCommand.self,
        ])

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Add NFS, SMB, a LUN, Ceph, a folder or an LVM thin pool as a repository.",
            discussion: """
                With an address, each server first tries the storage, and then keeps it connected. That is for administrators. \
                `ovm storage scan` lists addresses. A LUN must be empty, and an SMB share takes no disks.

                A plain folder must exist. If you mount it yourself, use the same path on all servers. Existing files in \
                the folder do not change.

                A repository belongs to one pool. If that pool is lost, or has stopped all machines with disks there, add --take-over. \
                `ovm storage adopt` then brings back the machines, templates and disks.

                  ovm storage create nfs://nas/vol/vms
                  ovm storage create 'nfs://nas/vol/vms?version=3'
                  ovm storage create smb://files/iso --user ovm
                  ovm storage create san:WWN --iscsi 10.0.1.5,10.0.2.5
                  ovm storage create ceph://mon1,mon2/vms --user ovm --key-file ovm.key
                  ovm storage create /OVS
                  ovm storage create /srv/fast --name fast --server alpha
                  ovm storage create vg0/thin
                  ovm storage create /OVS --take-over
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @Argument(
            help: ArgumentHelp("An address, the path of a folder, or an LVM thin pool as VOLUME_GROUP/THIN_POOL.", valueName: "location"))
        var path: String
        @Option(help: "The name: 1 to 63 characters from A-Z a-z 0-9 . _ - (default: the last part of the path).")
        var name: String?
        @Option(
            help: ArgumentHelp(
                "The server that sets up the repository (default: any server that can access the storage).", valueName: "server"),
            completion: .serverNames)
        var server: String?
        @Flag(help: "Take the repository away from the pool that owns it. Machines of that pool must not run any more.")
        var takeOver = false

        @Option(
            name: .customLong("path"), help: ArgumentHelp("NFS and SMB: the mount point (default: /srv/ovm/NAME).", valueName: "folder"))
        var mountPoint: String?
        @OptionGroup var access: StorageSourceOptions

        private var isAddress: Bool { !path.hasPrefix("/") && path.contains(":") }

        func validate() throws {
            guard !isAddress else { return }
            guard access.isEmpty, mountPoint == nil else {
                throw ValidationError("--path, --iscsi and credentials need an address, such as nfs://nas/vol/vms.")
            }
            guard !path.hasPrefix("/") else { return }
            guard path.split(separator: "/", omittingEmptySubsequences: false).count == 2 else {
                throw ValidationError("Enter an address (nfs://nas/vms), a folder's absolute path (/OVS) or an LVM thin pool (vg0/thin).")
            }
        }

        func run() async throws {
            var request = CreateRepositoryRequest(
                name: name ?? StorageName.repository(at: path), server: server, takeOver: takeOver ? true : nil)
            if isAddress {
                request.source = try access.request(for: path)
                request.path = mountPoint
            } else if path.hasPrefix("/") {
                request.path = path
            } else {
                request.thinPool = path
            }
            try await ClientSession.run(options, reason: reason.reason, limits: .awaitingStorage) { client, console in
                var added = try await client.addRepository(request)
                let warnings = added.warnings
                Console.warn(warnings?.map(\.whole))
                if let task = added.task {
                    guard !wait.noWait else { return try console.confirm(added, "Task \(task) is preparing repository \"\(added.name)\".") }
                    _ = try await client.finish(task)
                    added = try await client.repository(added.name)
                    added.warnings = warnings
                }
                try console.confirm(added, RepositoryText.sentence(of: added))
                if takeOver { Console.note("To bring back its machines, templates and disks, run `ovm storage adopt \(added.name)`.\n") }
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the repositories with their free space.",
            discussion: """
                  ovm storage ls
                  ovm storage ls --watch
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.repositories()
                try console.show(list) { RepositoryText.table(of: list.elements) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a repository with its disks and ISO files.",
            discussion: """
                  ovm storage show OVS
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Argument(help: "The repository's name.", completion: .repositoryNames) var name: String

        func run() async throws {
            let name = name
            try await ClientSession.look(options, watch) { client, console in
                let repository = try await client.repository(name)
                let volumes = console.answers.isForPeople ? try await client.volumes(repository: name).elements : []
                try console.show(repository) {
                    let properties = RepositoryText.properties(of: repository)
                    return TextBlocks(volumes.isEmpty ? [properties] : [properties, VolumeText.table(of: volumes, isMixed: true)])
                }
            }
        }
    }

    struct Check: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check", abstract: "Check repositories for missing files and unknown files.",
            discussion: """
                A file is missing if the pool lists a disk or an ISO file that is no longer in the repository. A file is unknown if it is \
                in the repository, but the pool does not list it.

                The command names the machines that use each file, and deletes nothing. The exit status is 1 if a file is missing, has \
                another size than its disk, or was not made for that disk.

                  ovm storage check
                  ovm storage check OVS --all
                """)

        @OptionGroup var options: ClientOptions
        @Flag(help: "List all files, not only the missing and unknown files.")
        var all = false
        @Argument(help: "The repositories' names (default: all).", completion: .repositoryNames) var names: [String] = []

        func run() async throws {
            try await ClientSession.run(options, limits: .awaitingStorage) { client, console in
                let checked = names.isEmpty ? try await client.repositories().names : names
                let found = try await client.checkStorage(checked, keepsAll: all)
                try console.show(found) { RepositoryText.text(of: found) }
                guard found.repositories.allSatisfy({ $0.missing.isEmpty && !$0.files.contains(where: \.isAtOdds) }) else {
                    throw ExitCode(1)
                }
            }
        }
    }

    struct Rename: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rename", abstract: "Rename a repository. Its path stays the same.",
            discussion: """
                  ovm storage rename OVS main
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The repository's name.", completion: .repositoryNames) var repository: String
        @Argument(help: "The new name.") var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let renamed = try await client.renameRepository(repository, to: name)
                try console.confirm(renamed, "Repository \"\(repository)\" is now called \"\(renamed.name)\".")
            }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set the limits, the hosts or the credentials of a repository.",
            discussion: """
                A disk takes space only for written data. So the disks together may be larger than the repository, by default twice as \
                large. If the guests then fill their disks, they get errors. With 100, the disks always fit.

                Copies slow down by themselves when guests wait for the storage. A copy limit also applies to the running ones.

                Each server tries new hosts or credentials first. Storage with a user needs its secret for each such change.

                  ovm storage set OVS --overcommit 400
                  ovm storage set OVS --copy-limit 200
                  ovm storage set vms --key-file new.key
                  ovm storage set lun1 --iscsi 10.0.1.5,10.0.2.5
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The repository's name.", completion: .repositoryNames) var name: String
        @Option(help: ArgumentHelp("The limit for the sizes of all disks, in percent of the capacity: 100 to 10000.", valueName: "percent"))
        var overcommit: Int?
        @Option(help: ArgumentHelp("The limit for the copies of each server, in MiB per second. 0 removes it.", valueName: "rate"))
        var copyLimit: Int?
        @Option(help: "The new address of the same storage.") var address: String?
        @OptionGroup var access: StorageSourceOptions

        func validate() throws {
            guard overcommit != nil || copyLimit != nil || address != nil || !access.isEmpty else {
                throw ValidationError("Name a change, for example with --overcommit or --password-file.")
            }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason, limits: .awaitingStorage) { client, console in
                var request = ChangeRepositoryRequest(overcommitPercent: overcommit)
                request.copyLimitMiBPerSecond = copyLimit
                var sentences: [String] = []
                if address != nil || !access.isEmpty {
                    guard let known = try await client.repository(name).source else {
                        throw ClientError.badRequest(cause: "Repository \"\(name)\" has no address. Only its limits can change.")
                    }
                    request.source = try access.request(for: address ?? known)
                    sentences.append("New connections to repository \"\(name)\" use the new values.")
                }
                if let overcommit {
                    sentences.append("The disks in repository \"\(name)\" may now have \(overcommit) % of its capacity together.")
                }
                if let copyLimit {
                    let limit: String = copyLimit == 0 ? "no limit" : "a limit of \(copyLimit) MiB/s on each server"
                    sentences.append("The copies in repository \"\(name)\" now have \(limit).")
                }
                try console.confirm(try await client.changeRepository(name, request), sentences.joined(separator: " "))
            }
        }
    }

    struct EmptyBin: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "empty-bin", abstract: "Free the space of a repository's deleted disks. They cannot be restored afterwards.",
            discussion: """
                  ovm disk ls --deleted --repository OVS
                  ovm storage empty-bin OVS
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The repository's name.", completion: .repositoryNames) var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let done = try await client.emptyBin(of: name)
                try await client.settle(done)
                try console.confirm(done, "The bin of repository \"\(name)\" is empty.")
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Remove a repository from the pool, without deleting its files.",
            discussion: """
                You cannot remove a repository while a virtual machine uses a disk in it. After the removal, the pool no \
                longer lists the repository's disks, ISO files and templates. To get them back, add the repository again, and run \
                `ovm storage adopt NAME`.

                  ovm storage delete old --reason "replaced"
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The repository's name.", completion: .repositoryNames) var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let done = try await client.removeRepository(name)
                let text = """
                    Repository "\(name)" is no longer in the pool. Its files are unchanged. Its disks, ISO files and templates have left \
                    with it. To get them back, add it again, and run `ovm storage adopt \(name)`.
                    """
                try console.confirm(done, text)
            }
        }
    }
}
