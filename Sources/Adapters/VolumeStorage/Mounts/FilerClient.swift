import AgentPorts
import Glibc
import PoolModel
import ServerEnvironment
import SystemBasics

/// Runs the programs of NFS and SMB for one source.
struct FilerClient {
    private static let versions = ["4.2", "4.1", "3"]
    private static let outputBytes = 256 << 10
    private static let probePause = Duration.seconds(10)
    /// The programs have one exit status for all faults. These are their words, in lower case.
    private static let causes: [(fault: ConnectionFault, words: [String])] = [
        (.denied, ["denied", "not permitted", "logon_failure", "status_account", "status_password", "key has"]),
        (.notFound, ["no such file", "not a directory", "no such device or address"]),
        (.unreachable, ["timed out", "refused", "unreachable", "no route", "resolve", "is down", "in progress"]),
        (.unreachable, ["could not connect", "suitable address", "do_connect", "clnt_create", "temporarily unavailable"]),
        (.unsuitable, ["not supported"]),
    ]

    let source: StorageSource
    private let settings: VolumeStorageSettings
    private let deadline: ContinuousClock.Instant
    /// An IPv6 address keeps its brackets.
    private let host: String
    private let port: String?

    /// - Parameter time: for all calls together.
    init(_ source: StorageSource, _ settings: VolumeStorageSettings, within time: Duration) {
        self.source = source
        self.settings = settings
        deadline = ContinuousClock.now + time
        let address = source.hosts.first ?? ""
        let colon = address.hasSuffix("]") ? nil : address.lastIndex(of: ":")
        host = String(address[..<(colon ?? address.endIndex)])
        port = colon.map { String(address[$0...].dropFirst()) }
    }

    private var bareHost: String { host.filter { $0 != "[" && $0 != "]" } }

    /// The source as mount(8) writes it.
    private var device: String {
        source.kind == .smb ? "//\(bareHost)\(source.path)" : "\(host):\(source.path.isEmpty ? "/" : source.path)"
    }

    func isSource(of mount: MountTable.Entry) -> Bool { mount.device.split(separator: "/") == device.split(separator: "/") }

    // MARK: Mounts

    /// Returns the version of NFS that it has used. With an empty `version`, that is the newest one that the filer has.
    @discardableResult
    func mount(at point: String, version wanted: String) throws(ConnectionFailure) -> String {
        let common = "hard,nosuid,nodev,noexec" + (port.map { ",port=\($0)" } ?? "")
        guard source.kind == .nfs else {
            let file = try writeCredentials()
            defer { if let file { unlink(file) } }
            let login = file.map { "credentials=\($0)" } ?? "guest"
            // A shared session would accept a wrong password, and would hang together with other mounts.
            let options = "\(common),nosharesock,file_mode=0600,dir_mode=0700"
            // A guest has no key for `seal`.
            if file != nil {
                do throws(ConnectionFailure) {
                    try run("/sbin/mount.cifs", of: "cifs-utils", [device, point, "-o", "\(options),seal,\(login)"])
                    return ""
                } catch {
                    // Linux refuses `seal` with EOPNOTSUPP if the filer cannot encrypt. A second wrong password would lock the account
                    // sooner, and a filer that comes back now must not stay unencrypted.
                    guard ![.denied, .unreachable].contains(error.fault) else { throw error }
                }
            }
            try run("/sbin/mount.cifs", of: "cifs-utils", [device, point, "-o", "\(options),\(login)"])
            return ""
        }
        var failures: [ConnectionFailure] = []
        for version in wanted.isEmpty ? Self.versions : [wanted] {
            // The locks of NFS 3 outlive a dead server, and would keep its machines from starting elsewhere.
            let options = "\(common),retry=0,nosharecache,vers=\(version)" + (version == "3" ? ",nolock" : "")
            do throws(ConnectionFailure) {
                try run("/sbin/mount.nfs", of: "nfs-common", [device, point, "-o", options])
                return version
            } catch {
                failures.append(error)
                // A filer that comes back now must not get an older version for good.
                if error.fault == .unreachable { break }
            }
        }
        throw failures.first { $0.fault != .unsuitable } ?? failures.first ?? ConnectionFailure(fault: .other)
    }

    /// Fails while a file is open.
    func unmount(_ point: String) throws(ConnectionFailure) {
        try run("/bin/umount", of: "mount", ["--no-canonicalize", "--internal-only", point])
    }

    /// Removes a temporary mount with all mounts below it, also after the deadline.
    func discardMount(_ point: String) {
        let client = FilerClient(source, settings, within: .seconds(30))
        defer { rmdir(point) }
        guard settings.mountTable.entry(at: point) != nil else { return }
        do throws(ConnectionFailure) {
            try client.run("/bin/umount", of: "mount", ["--no-canonicalize", "--internal-only", "--lazy", point])
        } catch {
            // The next run of the agent tries again.
        }
    }

    // MARK: Lists

    /// The paths of the exports of NFS 3.
    func exports() throws(ConnectionFailure) -> [String] {
        let lines = try run("/sbin/showmount", of: "nfs-common", ["--exports", "--no-headers", bareHost]).split(separator: "\n")
        return lines.filter { $0.hasPrefix("/") }.map { $0.split(separator: " ").dropLast().joined(separator: " ") }
    }

    /// The paths of the shares, without the hidden ones.
    func shares() throws(ConnectionFailure) -> [String] {
        let file = try writeCredentials()
        defer { if let file { unlink(file) } }
        var arguments = ["-s", "/dev/null", "-g", "-L", bareHost]
        arguments += file.map { ["-A", $0] } ?? ["-N"]
        if let port { arguments += ["-p", port] }
        // After the list of an IPv6 address, smbclient fails because it cannot ask for workgroups there.
        let list: String = try run(
            "/usr/bin/smbclient", of: "smbclient", arguments, harmlessEnd: "IPv6 address -- no workgroup available\n")
        return list.split(separator: "\n").compactMap { line -> String? in
            let fields = line.split(separator: "|")
            return fields.count >= 2 && fields[0] == "Disk" && !fields[1].hasSuffix("$") ? "/\(fields[1])" : nil
        }
    }

    // MARK: Programs

    /// Returns the path of a new file that only root can read. Nil without a user.
    private func writeCredentials() throws(ConnectionFailure) -> String? {
        guard !source.user.isEmpty else { return nil }
        let parts = source.user.split(separator: "\\", maxSplits: 1)
        var text = "username=\(parts.last ?? "")\npassword=\(source.secret)\n"
        if parts.count == 2 { text += "domain=\(parts[0])\n" }
        let path = try MountScratch(settings).newPath()
        let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        do throws(StorageStop) {
            guard descriptor >= 0 else { throw .system("create a file in \(settings.runFolder)", errno) }
            try OpenFile(descriptor: descriptor, path: settings.runFolder).write(Array(text.utf8))
        } catch {
            unlink(path)
            throw error.asConnectionFailure(.other)
        }
        return path
    }

    /// - Parameter harmlessEnd: the last words of an output that is complete despite the exit status.
    @discardableResult
    private func run(_ program: String, of debianPackage: String, _ arguments: [String], harmlessEnd: String? = nil)
        throws(ConnectionFailure) -> String
    {
        let path = settings.filerPrograms + program
        guard SystemFile.exists(path) else { throw ConnectionFailure(fault: .clientMissing, detail: debianPackage) }
        var output: [UInt8] = []
        // A slow filer gets the whole time. But the programs would also wait for minutes at a wrong address.
        var nextProbe = program == "/bin/umount" ? deadline : ContinuousClock.now + Self.probePause
        let probe = PortProbe(host: bareHost, port: port ?? (source.kind == .smb ? "445" : "2049"))
        let result = try ChildProgram(path: path, arguments: arguments).run(
            check: { () throws(ConnectionFailure) in
                guard ContinuousClock.now < deadline else { throw ConnectionFailure.unanswered }
                guard ContinuousClock.now >= nextProbe else { return }
                guard !probe.isSilent() else { throw ConnectionFailure.unanswered }
                nextProbe = ContinuousClock.now + Self.probePause
            },
            onOutput: { (part: UnsafeRawBufferPointer) throws(ConnectionFailure) in
                if output.count < Self.outputBytes { output.append(contentsOf: part) }
            })
        let text = String(decoding: output, as: UTF8.self)
        switch result {
        case .failure(let failure): throw ConnectionFailure(fault: .other, detail: "\(path): \(SystemText.error(failure.code))")
        case .success(let end):
            guard end.status == 0 || harmlessEnd.map({ text.hasSuffix($0) }) == true else {
                throw Self.failure(saying: end.errors + "\n" + text, about: [device] + arguments.filter { $0.hasPrefix("/") })
            }
            return text
        }
    }

    /// - Parameter names: words that an operator has chosen. They do not decide.
    static func failure(saying text: String, about names: [String] = []) -> ConnectionFailure {
        let detail = text.split(separator: "\n").filter { !$0.hasPrefix("Refer to the ") }.joined(separator: " ")
        let said = names.reduce(detail) { $0.replacing($1, with: "") }.lowercased()
        let cause = causes.first { cause in cause.words.contains { said.firstRange(of: $0) != nil } }
        return ConnectionFailure(fault: cause?.fault ?? .other, detail: detail)
    }
}

/// The folder with temporary mounts and with the files of passwords.
struct MountScratch {
    private let folder: String
    private let prefix = "\(getpid())-"

    init(_ settings: VolumeStorageSettings) { folder = MountPoint(settings.runFolder + "/mounts").path }

    /// A killed agent can leave these behind.
    var leftovers: [String] { SystemFile.names(in: folder, limit: 256).filter { !$0.hasPrefix(prefix) }.map { "\(folder)/\($0)" } }

    func newPath() throws(ConnectionFailure) -> String {
        do throws(StorageStop) { _ = try OpenFolder.making(folder, mode: 0o700) } catch { throw error.asConnectionFailure(.other) }
        return "\(folder)/\(prefix)\(UInt64.random(in: .min ... .max))"
    }
}

extension StorageStop {
    func asConnectionFailure(_ fault: ConnectionFault) -> ConnectionFailure { ConnectionFailure(fault: fault, detail: failure.message) }
}
