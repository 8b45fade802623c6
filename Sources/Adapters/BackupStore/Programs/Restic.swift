import AgentPorts
import FoundationEssentials
import Glibc
import PoolModel
import ServerEnvironment

/// The commands of restic for one target, within one call.
struct Restic {
    private static let catalogBytes = 256 * 1_024 * 1_024
    /// The agent stops when the disk of its data is full. So restic has a cache only while this much space is free.
    private static let spareBytes: Int64 = 2 << 30

    let call: StoreCall
    /// Nil unless the target is in S3.
    let bucket: Bucket?
    /// Nil unless the target is a folder.
    private let folder: String?
    let files: any TargetFiles
    private var options: [String]
    private let variables: [String]
    private let keyChoice: KeyChoice
    /// The options that limit the bandwidth. Somebody waits for a restore, so it does not get them.
    private let limits: [String]
    /// Whether all of its commands are background work, for which nobody waits.
    var isInBackground: Bool = false

    init(_ target: BackupAccess, _ call: StoreCall) throws(BackupError) {
        guard let address = BackupAddress(target.address) else { throw BackupError(.invalid, "the address has a wrong form") }
        let secrets = [target.key, target.accessKeyID, target.secretAccessKey, target.region]
        guard !target.key.isEmpty, secrets.allSatisfy({ $0.utf8.count <= 4_096 && $0.utf8.allSatisfy { $0 >= 0x20 } }) else {
            throw BackupError(.invalid, "the key is empty, or a credential is too long or has a control character")
        }
        var options = ["--compression", target.compresses ? "auto" : "off"]
        // GOGC: restic's memory is mostly its index, and Go would let it double.
        var variables = ["RESTIC_PASSWORD=\(target.key)", "TMPDIR=\(call.work.path)", "GOGC=50", "RESTIC_PROGRESS_FPS=0.02"]
        variables.append("GOMAXPROCS=\(Self.threads(forProcessors: sysconf(Int32(_SC_NPROCESSORS_ONLN))))")
        variables.append("RESTIC_REPOSITORY=\(address.text)")
        var bucket: Bucket?
        switch address {
        case .folder:
            do { try SharedMounts().protect(address.text) } catch { throw BackupError(.unfit, error.message) }
            files = FolderFiles(folder: address.text, call: call)
        case .sftp(let user, let host, let port, let path):
            files = SFTPFiles(folder: path, call: call)
            options += ["-o", "sftp.command=\(try SecureShell.command(user: user, host: host, port: port, target, call.work))"]
        case .s3(let server, let name, let folder):
            // Without them, restic would look for credentials in the files and the metadata service of this server.
            guard !target.accessKeyID.isEmpty, !target.secretAccessKey.isEmpty else {
                throw BackupError(.invalid, "S3 needs an access key and its secret")
            }
            variables += ["AWS_ACCESS_KEY_ID=\(target.accessKeyID)", "AWS_SECRET_ACCESS_KEY=\(target.secretAccessKey)"]
            if !target.region.isEmpty { variables.append("AWS_DEFAULT_REGION=\(target.region)") }
            let authority = target.authority.isEmpty ? [] : ["--cacert", try call.work.write("authority", target.authority.utf8)]
            options += authority
            let objects = Bucket(address: "\(server)/\(name)", folder: folder, options: authority, target, call)
            bucket = objects
            files = objects
        }
        let cache = "\(call.settings.folder)/cache"
        if call.work.freeBytes < Self.spareBytes {
            WorkFolder.remove(cache)
            options.append("--no-cache")
        } else {
            options += ["--cache-dir", cache, "--cleanup-cache"]
        }
        folder = if case .folder = address { address.text } else { nil }
        let kibibytes = String(Int(Int32(clamping: target.bandwidth)) * 125_000 / 1_024)
        limits = target.bandwidth > 0 ? ["--limit-upload", kibibytes, "--limit-download", kibibytes] : []
        self.call = call
        self.bucket = bucket
        self.options = options
        self.variables = variables
        keyChoice = KeyChoice(address: address.text, call)
    }

    /// restic has buffers for each thread of Go, and Go makes one for each CPU. With 128 CPUs, they take more than 1 GiB.
    static func threads(forProcessors count: Int) -> Int { min(max(count, 1), 8) }

    /// The lasting cache would hide damage at the target. This one ends with the call.
    var withEmptyCache: Restic {
        var copy = self
        if let position = options.firstIndex(of: "--cache-dir") { copy.options[position + 1] = call.work.path }
        return copy
    }

    /// - Parameter launcher: the words of a program that ends by running restic.
    func program(_ arguments: [String], launcher: [String] = []) -> WatchedProgram {
        let isBackground = isInBackground || ["backup", "prune", "check"].contains(arguments[0])
        let options = isBackground ? self.options + limits : self.options
        var program = WatchedProgram(launcher + [call.settings.restic] + options + arguments, call)
        program.variables = variables + keyChoice.variables
        program.judge = { Faults.lasting(in: $0) }
        if !["cat", "snapshots", "unlock"].contains(arguments[0]) { program.stallLimit = call.settings.stallLimit }
        if isBackground { program.niceness = 5 }
        if !arguments.contains("--no-lock") { program.grace = .seconds(3) }
        return program
    }

    /// Runs restic, and throws unless it succeeds.
    func run(_ program: WatchedProgram, onOutput: (UnsafeRawBufferPointer) throws(BackupError) -> Void) throws(BackupError) {
        do { try runOnce(program, onOutput: onOutput) } catch {
            // restic has not opened the repository, so it has done nothing. A view can be mounted only once.
            guard KeyChoice.mayHelp(after: error), let corrected = try keyChoice.correct(program, of: self), program.view == nil else {
                throw error
            }
            try runOnce(corrected, onOutput: onOutput)
        }
    }

    private func runOnce(_ program: WatchedProgram, onOutput: (UnsafeRawBufferPointer) throws(BackupError) -> Void) throws(BackupError) {
        do throws(BackupError) {
            let end = try program.run(onOutput: onOutput)
            guard end.isSuccess else { throw Faults.error(in: end.errors) }
        } catch {
            if error.kind == .targetFull, error.detail.contains(call.settings.folder + "/") { throw BackupError(.local, error.detail) }
            if [.unreachable, .other].contains(error.kind), let log = SystemFile.text("\(call.work.path)/\(SecureShell.log)") {
                let cause = Faults.error(in: log)
                if [.untrusted, .denied, .unreachable].contains(cause.kind) { throw cause }
            }
            // An answer to HEAD has no text, so restic cannot tell a wrong clock from wrong credentials.
            if [.denied, .other].contains(error.kind), let fault = bucket?.clockFault() { throw fault }
            throw error
        }
    }

    func run(_ arguments: [String]) throws(BackupError) { try run(program(arguments)) { _ in } }

    func output(_ arguments: [String], limit: Int) throws(BackupError) -> [UInt8] {
        var bytes: [UInt8] = []
        try run(program(arguments)) { (part) throws(BackupError) in try bytes.append(part, limit: limit) }
        return bytes
    }

    /// - Parameter kind: `index`, `locks` or `snapshots`.
    func identifiers(of kind: String) throws(BackupError) -> [String] {
        let lines = try output(["list", kind, "--no-lock"], limit: Self.catalogBytes).split(separator: 0x0A)
        return lines.map { String(decoding: $0, as: UTF8.self) }.filter(BackupFindings.isIdentifier)
    }

    func open(mayCreate: Bool) throws(BackupError) -> OpenedTarget {
        guard mayCreate else { return try open() }
        do { return try open() } catch {
            guard error.kind == .noRepository else { throw error }
        }
        if let folder { try Self.requireUnused(folder) }
        let isNew = try NewRepository(for: self).publish()
        var opened = try open()
        opened.isNew = isNew
        return opened
    }

    private func open() throws(BackupError) -> OpenedTarget {
        struct Configuration: Decodable { let id: String }
        let configuration: Configuration = try JSON.read(try output(["cat", "config", "--no-lock"], limit: 4_096))
        guard Names.isIdentifier(configuration.id) else { throw BackupError(.damaged, "the repository has no identity") }
        var opened = OpenedTarget(identity: configuration.id, isNew: false)
        opened.folder = folder.map { StorageRootReading.backupFolder(at: $0) }
        // Credentials without the right to read the retention can still store backups.
        do { opened.objectLock = try bucket?.objectLock() } catch { if error.kind != .denied { throw error } }
        return opened
    }

    /// A repository must not appear below a mistyped folder, among other files, or in place of storage that is not mounted.
    private static func requireUnused(_ folder: String) throws(BackupError) {
        if let mount = MountTable().missingMount(above: folder) {
            throw BackupError(.unfit, "/etc/fstab lists \(mount), but it is not mounted")
        }
        let parent = String(folder[...(folder.lastIndex(of: "/") ?? folder.startIndex)])
        guard SystemFile.exists(parent) else { throw BackupError(.unfit, "\(parent) does not exist") }
        // Another creation may have been interrupted, or may have ended just now.
        let harmless = ["lost+found", "config"] + NewRepository.folders
        let names = SystemFile.names(in: folder, limit: 64)
        if let name = names.first(where: { !harmless.contains($0) && !$0.hasPrefix(".") && !$0.hasPrefix(Names.draftPrefix) }) {
            throw BackupError(.unfit, "it has other files, such as \(name)")
        }
    }

    func catalog(of subject: UniqueIdentifier?) throws(BackupError) -> Catalog {
        let host = subject.map { ["--host", $0.description, "--host", DoubtMark.host] } ?? []
        var bytes: [UInt8] = []
        var listing = program(["snapshots", "--json", "--no-lock"] + host)
        // restic only warns of a snapshot that it cannot load. One that is gone was forgotten just now.
        listing.judge = { line in
            guard line.contains("could not load snapshot") || line.hasPrefix("Ignoring") else { return Faults.lasting(in: line) }
            let error = Faults.error(in: line)
            return error.kind == .damaged ? nil : error
        }
        try run(listing) { (part) throws(BackupError) in try bytes.append(part, limit: Self.catalogBytes) }
        return try Catalog(bytes)
    }

    func file(_ name: String, of backup: String, limit: Int) throws(BackupError) -> [UInt8] {
        try output(try Self.dump(name, of: backup), limit: limit)
    }

    func manifest(of backup: String) throws(BackupError) -> Manifest {
        try Manifest(try file(Manifest.name, of: backup, limit: Manifest.mostBytes))
    }

    /// The arguments that print a file, or a folder as tar.
    static func dump(_ name: String, of backup: String) throws(BackupError) -> [String] {
        guard Names.isIdentifier(backup), Names.isFileName(name) else { throw BackupError(.notFound) }
        return ["dump", "--no-lock", backup, "/\(name)"]
    }

    /// Also deletes all drafts. No backup may run meanwhile.
    func forget(_ backups: [String]) throws(BackupError) {
        guard backups.allSatisfy(Names.isIdentifier) else { throw BackupError(.invalid, "the identifier of a backup has a wrong form") }
        let catalog = try catalog(of: nil)
        var chosen = catalog.drafts
        for wanted in backups {
            let found = catalog.backups.filter { $0.id.hasPrefix(wanted) }
            guard found.count <= 1 else { throw BackupError(.invalid, "several backups begin with \(wanted)") }
            chosen += found.map(\.id)
        }
        try forget(snapshots: chosen)
    }

    private func forget(snapshots: [String]) throws(BackupError) {
        for start in stride(from: 0, to: snapshots.count, by: 1_000) { try run(["forget"] + snapshots[start...].prefix(1_000)) }
    }

    /// A mark goes only here, because a backup that is lost may come back until its data is pruned.
    func prune() throws(BackupError) {
        let catalog: Catalog = try catalog(of: nil)
        try forget(snapshots: catalog.drafts + catalog.needlessMarks)
        do { try run(["prune"]) } catch {
            guard error.kind == .targetFull else { throw error }
            // This only deletes whole packs, so it needs almost no space.
            try run(["prune", "--max-repack-size", "0"])
        }
    }
}

/// Reads the JSON of restic and of a manifest.
enum JSON {
    static func read<Value: Decodable>(_ bytes: some Sequence<UInt8>) throws(BackupError) -> Value {
        do { return try JSONDecoder().decode(Value.self, from: Data(bytes)) } catch {
            throw BackupError(.damaged, "the target has a document that cannot be read")
        }
    }
}
