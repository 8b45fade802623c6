import APIClient
import APIDocuments
import ArgumentParser

/// The place and the group of a new disk.
struct VolumePlaceArguments: ParsableArguments {
    @Option(
        help: ArgumentHelp("The repository for the disks that this command creates (default: chosen automatically).", valueName: "name"),
        completion: .repositoryNames)
    var repository: String?
    @Option(
        help: ArgumentHelp(
            "Give access to the members of this group (default: your group, if you have only one).",
            valueName: "group"),
        completion: .groupNames)
    var group: String?
}

/// Runs a command that creates a disk.
struct VolumeCreation {
    let options: ClientOptions
    let reason: ReasonOption
    let wait: WaitOption

    func run(_ request: (PoolClient) async throws -> CreateVolumeRequest) async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let begun = try await client.beginVolume(request(client), acceptsComplete: false)
            let disk = try await client.settled(begun, isAwaited: !wait.noWait)
            try console.confirm(disk, VolumeText.sentence(of: disk))
        }
    }
}

/// Runs a command that deletes volumes.
struct VolumeRemoval {
    let options: ClientOptions
    let reason: ReasonOption
    let wait: WaitOption
    let names: [String]
    var areImages = false

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            var distinct: [String] = []
            for name in names where !distinct.contains(name) {
                distinct.append(name)
                guard names.count > 1 else { break }
                _ =
                    try await areImages
                    ? client.aboutImage { client throws(ClientError) in try await client.volume(name) } : client.volume(name)
            }
            for name in distinct {
                let done =
                    try await areImages
                    ? client.aboutImage { client throws(ClientError) in try await client.deleteVolume(name) } : client.deleteVolume(name)
                let kept = try await client.settle(done, isAwaited: !wait.noWait)
                try console.confirm(
                    done,
                    TaskText.sentence(ofDeleted: "\(areImages ? "ISO file" : "Disk") \"\(name)\"", pending: wait.noWait ? done.task : nil)
                        + kept)
            }
        }
    }
}

/// `ovm disk import`
struct DiskImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Make a disk from a disk image (qcow2, VMDK, VHD, VHDX, raw) or from an OVA file.",
        discussion: """
            If the import is interrupted, run the same command again to resume it.

            Raw data needs a known and complete partition table or file system. Otherwise, add --format raw.

              ovm disk import web01.qcow2
              ovm disk import old.vmdk --name db01-data
              ovm disk import appliance.ova --member disk2.vmdk --name data
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var source: FileSourceArguments
    @Option(help: ArgumentHelp("The disk image to import from an OVA file that contains several.", valueName: "name"))
    var member: String?

    func run() async throws {
        let name = source.name ?? StorageName.volume(for: source.source, without: StorageName.imageEndings)
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let disk = try await PackageImport(source: source, taken: name).run(client) { package in
                let request = CreateVolumeRequest(
                    name: name, repository: source.repository, importFrom: package.name, member: member, group: source.group,
                    format: source.format?.rawValue)
                return try await client.settled(try await client.beginVolume(request, acceptsComplete: false), isAwaited: true)
            }
            try console.confirm(disk, VolumeText.sentence(of: disk))
        }
    }
}

/// Brings a disk image or an OVA file into the pool, and deletes it after something was made of it.
struct PackageImport {
    let source: FileSourceArguments
    /// The name of the disk that is made of the file. The file itself cannot have it.
    var taken: String?
    /// Whether another attempt is likely, for example with a mapping of networks. It then needs no second upload.
    var isKeptAfterRefusal = false

    func run<Made>(_ client: PoolClient, _ make: (VolumeDocument) async throws -> Made) async throws -> Made {
        let package = try await upload(client)
        return try await client.use(
            package: package.name, isKeptAfterRefusal: isKeptAfterRefusal && package.contents?.machine != nil,
            onKept: { Console.note(Self.advice(about: package.name)) }, { try await make(package) })
    }

    static func advice(about name: String) -> String {
        "The uploaded file is kept in the pool as \"\(name)\" for 7 days, for another try. To delete it, run `ovm disk delete \(name)`.\n"
    }

    /// The names that are tried for the file. Another account may have uploaded a file with the same name.
    private static let names = 1...9
    private static let unseenSnapshots =
        "The pool cannot look for snapshots beside a URL. If this disk has one, the file has old data: merge them, and import the result."

    func upload(_ client: PoolClient) async throws -> VolumeDocument {
        let given = StorageName.volume(for: source.source, without: [])
        let name = given == taken ? "\(given.prefix(90)).package" : given
        for number in Self.names {
            let own = number == 1 ? name : "\(name.prefix(98))-\(number)"
            do {
                let uploaded = try await FileTransfer(source: source, kind: "package", name: own).run(client)
                if source.isAddress, uploaded.contents?.machine == nil { Console.warn([Self.unseenSnapshots]) }
                return uploaded
            } catch let error as ClientError where error.isTakenVolumeName && number < Self.names.upperBound {
                continue
            } catch is FileTransfer.NameOfAnotherFile { continue }
        }
        throw ClientError.badRequest(cause: "The pool has too many other files named \"\(name)\". Rename your file.")
    }
}
