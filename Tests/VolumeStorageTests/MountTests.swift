import AgentPorts
import Dispatch
import Glibc
import PoolModel
import ServerEnvironment
import Synchronization
import Testing

@testable import VolumeStorage

/// Programs that only change a table of mounts. The filer has no NFS 4.2.
private struct StandInFiler {
    let folder: TemporaryFolder
    let connector: MountConnector
    var point: String { folder.path + "/srv/vms" }
    var table: String { folder.path + "/proc/self/mounts" }

    init() throws {
        let folder = try TemporaryFolder()
        let root = folder.path
        for name in ["sbin", "bin", "proc", "proc/self"] { mkdir("\(root)/\(name)", 0o700) }
        let mount = #"echo "$1 $2 nfs $4 0 0" >\#(root)/proc/self/mounts"#
        let programs = [
            "sbin/mount.nfs": "case $4 in *vers=4.2*) echo 'mount.nfs: Protocol not supported' >&2; exit 32; esac; \(mount)",
            "sbin/mount.cifs": "cp ${4##*credentials=} \(root)/login; \(mount)",
            "sbin/showmount": "echo '/vol/a (everyone)'; echo '/v3    10.0.0.0/8,alpha'",
            "bin/umount": ": >\(root)/proc/self/mounts",
        ]
        for (name, script) in programs {
            write("#!/bin/sh\n\(script)\n", to: "\(root)/\(name)")
            chmod("\(root)/\(name)", 0o700)
        }
        var settings = VolumeStorageSettings()
        settings.filerPrograms = root
        settings.runFolder = root + "/run"
        settings.mountTable = MountTable(root: root)
        self.folder = folder
        connector = MountConnector(pool: UniqueIdentifier(high: 3, low: 4), settings: settings)
    }
}

/// Hangs at the location `/hangs`, and refuses the secret `wrong`.
private final class RecordingConnector: StorageConnector {
    let calls = Mutex<[String]>([])
    let gate = DispatchSemaphore(value: 0)
    let events = AsyncStream<String>.makeStream()

    func remember(_ connection: StorageConnection) {}
    func scan(_ source: StorageSource) throws(ConnectionFailure) -> [StorageOffer] { [] }
    func trial(of source: StorageSource, at folder: String?) throws(ConnectionFailure) -> StorageOffer { StorageOffer(address: "") }

    func disconnect(_ connection: StorageConnection) throws(ConnectionFailure) {
        calls.withLock { $0.append("\(connection.source)") }
        events.continuation.yield("ended \(connection.location)")
    }

    func connect(_ connection: StorageConnection) throws(ConnectionFailure) -> ConnectionReport {
        if connection.location == "/hangs" {
            events.continuation.yield("hangs")
            gate.wait()
            gate.signal()
        }
        guard connection.source.secret != "wrong" else { throw ConnectionFailure(fault: .denied, detail: "key wrong\n\u{1B}refused\n") }
        return ConnectionReport(location: connection.location)
    }

    func nextEvent() async -> String? { await events.stream.first { _ in true } }
}

struct MountTests {
    private let export = StorageSource(kind: .nfs, hosts: ["nas"], path: "/vol/vms")

    private func fault(_ work: () throws -> Void) -> ConnectionFault? {
        do { try work() } catch { return (error as? ConnectionFailure)?.fault }
        return nil
    }

    private func makeConnections(_ connector: RecordingConnector, in folder: TemporaryFolder) -> StorageConnections {
        var settings = VolumeStorageSettings()
        settings.runFolder = folder.path
        settings.connectionTime = .zero
        return StorageConnections(settings) { _ in connector }
    }

    @Test("a trial finds the newest version of NFS and leaves nothing, and a scan lists the exports")
    func searches() throws {
        let filer = try StandInFiler()

        let offer = try filer.connector.trial(of: export, at: filer.point)
        let listed = try filer.connector.scan(export)

        #expect(offer.version == "4.1")
        #expect(offer.content == .free)
        #expect(listed.map(\.address) == ["nfs://nas/v3", "nfs://nas/vol/a"])
        #expect(read(filer.table) == "")
        #expect(!exists(filer.point))
        #expect(SystemFile.names(in: filer.folder.path + "/run/mounts", limit: 9).isEmpty)
    }

    /// The output and the exit status are those of smbclient 4.17.
    @Test("a scan lists shares with any name, also at an IPv6 address")
    func listsShares() throws {
        let filer = try StandInFiler()
        let lines = [
            "Disk|Données|", "Disk|R&D|a|b", "Disk|Backup (old)|", "Disk|a,b|", "IPC|IPC$|",
            "::1 is an IPv6 address -- no workgroup available",
        ]
        for name in ["usr", "usr/bin"] { mkdir("\(filer.folder.path)/\(name)", 0o700) }
        write("#!/bin/sh\necho '\(lines.joined(separator: "\n"))'; exit 1\n", to: filer.folder.path + "/usr/bin/smbclient")
        chmod(filer.folder.path + "/usr/bin/smbclient", 0o700)

        let listed = try filer.connector.scan(StorageSource(kind: .smb, hosts: ["[::1]"], path: ""))

        #expect(listed.map(\.address) == ["Backup (old)", "Données", "R&D", "a,b"].map { "smb://[::1]/\($0)" })
    }

    @Test("NFS 4.2 is not used if no test file proves it, neither for a new mount nor through that of an operator")
    func provesVersion() throws {
        let filer = try StandInFiler()
        let script = #"case $4 in *vers=4.2*) rmdir $2; esac; echo "$1 $2 nfs $4 0 0" >>\#(filer.table)"#
        write("#!/bin/sh\n\(script)\n", to: filer.folder.path + "/sbin/mount.nfs")
        write("#!/bin/sh\nsed -i /run.mounts/d \(filer.table)\n", to: filer.folder.path + "/bin/umount")
        for name in ["sbin/mount.nfs", "bin/umount"] { chmod("\(filer.folder.path)/\(name)", 0o700) }

        #expect(try filer.connector.trial(of: export, at: filer.point).version == "4.1")

        write("nas:/vol/vms \(filer.point) nfs4 rw,hard,vers=4.2 0 0\n", to: filer.table)
        #expect(fault { _ = try filer.connector.trial(of: export, at: filer.point) } == .occupied)
    }

    @Test("a chosen version of NFS is the only one that is mounted, and an operator's mount must have it")
    func mountsChosenVersion() throws {
        let filer = try StandInFiler()
        let chosen = try #require(StorageSource(address: "nfs://nas/vol/vms?version=3"))
        let missing = try #require(StorageSource(address: "nfs://nas/vol/vms?version=4.2"))

        #expect(try filer.connector.trial(of: chosen, at: filer.point).version == "3")
        #expect(fault { _ = try filer.connector.trial(of: missing, at: filer.point) } == .unsuitable)

        write("nas:/vol/vms \(filer.point) nfs4 rw,hard,vers=4.1 0 0\n", to: filer.table)
        #expect(fault { _ = try filer.connector.trial(of: chosen, at: filer.point) } == .occupied)
    }

    @Test("another version of NFS replaces an idle mount")
    func remounts() async throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let connector = RecordingConnector()
        let connections = makeConnections(connector, in: folder)

        for version in ["4.1", "4.1", "3"] {
            let source = StorageSource(kind: .nfs, hosts: ["nas"], path: "/vms", version: version)
            try await connections.connect(StorageConnection(location: "/vms", source: source))
        }

        let ended = connector.calls.withLock { $0 }
        #expect(ended == ["nfs://nas/vms"])
    }

    @Test("a closed port is an answer, and an address without a route is none")
    func probesPort() {
        #expect(!PortProbe(host: "127.0.0.1", port: "1").isSilent())
        #expect(PortProbe(host: "224.0.0.1", port: "1").isSilent())
    }

    @Test("a password is in no argument, and its file does not stay")
    func hidesPassword() throws {
        let filer = try StandInFiler()
        let share = StorageSource(kind: .smb, hosts: ["files:4450"], path: "/iso", user: "WARD\\ovm", secret: "a,b c")
        let connection = StorageConnection(location: filer.point, source: share)

        for _ in 1...2 { _ = try filer.connector.connect(connection) }
        let mounted = read(filer.table) ?? ""
        try filer.connector.disconnect(connection)

        #expect(mounted.hasPrefix("//files/iso \(filer.point) nfs hard,nosuid,nodev,noexec,port=4450,"))
        #expect(mounted.firstRange(of: share.secret) == nil)
        #expect(read(filer.folder.path + "/login") == "username=ovm\npassword=a,b c\ndomain=WARD\n")
        #expect(SystemFile.names(in: filer.folder.path + "/run/mounts", limit: 9).isEmpty)
        #expect(!exists(filer.point))
        #expect(fault { _ = try filer.connector.scan(share) } == .clientMissing)
    }

    @Test(
        "a share is sealed if the filer can encrypt, and no other failure causes a second login",
        arguments: [
            ("", StorageEncryption?.some(.encrypted), 1), ("mount error(95): Operation not supported", .unencrypted, 2),
            ("mount error(13): Permission denied", nil, 1), ("mount error(113): could not connect to 10.0.2.99", nil, 1),
        ])
    func sealsShare(refusal: String, expected: StorageEncryption?, attempts: Int) throws {
        let filer = try StandInFiler()
        let calls = filer.folder.path + "/calls"
        let refuses = refusal.isEmpty ? "" : "case $4 in *,seal,*) echo '\(refusal)' >&2; exit 32; esac"
        write(
            "#!/bin/sh\necho call >>\(calls)\n\(refuses)\necho \"$1 $2 cifs $4 0 0\" >\(filer.table)\n",
            to: filer.folder.path + "/sbin/mount.cifs")
        chmod(filer.folder.path + "/sbin/mount.cifs", 0o700)
        let share = StorageSource(kind: .smb, hosts: ["files"], path: "/iso", user: "ovm", secret: "a")

        let report = try? filer.connector.connect(StorageConnection(location: filer.point, source: share))

        #expect(report?.encryption == expected)
        #expect(read(calls)?.split(separator: "\n").count == attempts)
    }

    @Test("a soft mount, another mount, files and the system's folders are refused, and stay")
    func refusesMountPoints() throws {
        let filer = try StandInFiler()
        let connection = StorageConnection(location: filer.point, source: export)

        for line in ["nas:/vol/vms \(filer.point) nfs4 rw,soft 0 0", "other:/vol/vms \(filer.point) nfs4 rw,hard 0 0"] {
            write(line, to: filer.table)
            #expect(fault { _ = try filer.connector.connect(connection) } == .occupied)
        }
        try filer.connector.disconnect(connection)

        #expect(read(filer.table)?.hasPrefix("other:") == true)
        for folder in [filer.folder.path, "/etc/new/folder"] {
            #expect(fault { _ = try filer.connector.trial(of: export, at: folder) } == .occupied)
        }
    }

    @Test("the words of Debian's clients give the fault")
    func readsCauses() {
        let recorded: [String: ConnectionFault] = [
            "mount.nfs: mounting nas:/denied failed, reason given by server: No such file or directory": .notFound,
            "mount.nfs: access denied by server while mounting nas:/no": .denied,
            "mount.nfs: Connection refused": .unreachable,
            "mount.nfs: Resource temporarily unavailable": .unreachable,
            "mount error(13): Permission denied": .denied,
            "mount error(113): could not connect to 10.0.2.99Unable to find suitable address.": .unreachable,
            "session setup failed: NT_STATUS_LOGON_FAILURE": .denied,
        ]

        for (text, expected) in recorded { #expect(FilerClient.failure(saying: text, about: ["nas:/denied"]).fault == expected) }
    }

    @Test("on a share, a volume gets its name without a hard link, and replaces no file")
    func publishesByRenaming() async throws {
        let scene = try await Scene(PretendedImages(), at: nil) { $0.isOnSMB = { _ in true } }
        write("foreign", to: scene.path("iso/b.iso"))

        let made = await scene.perform(.create(scene.volume("iso/a.iso"), size: Mebibytes(1)), attempt(2))
        let refused = await scene.perform(.create(scene.volume("iso/b.iso", number: 2), size: Mebibytes(1)), attempt(3))

        #expect(made.cause == nil)
        #expect(refused.cause != nil)
        #expect(scene.names("iso") == [".a.iso.json", "a.iso", "b.iso"])
    }

    @Test("a connection that hangs is unreachable and delays no other, and no failure has the secret")
    func survivesHangingStorage() async throws {
        let folder = try TemporaryFolder()
        let connector = RecordingConnector()
        defer { withExtendedLifetime(folder) { _ = connector.gate.signal() } }
        let connections = makeConnections(connector, in: folder)
        let wrong = StorageSource(kind: .smb, hosts: ["files"], path: "/iso", user: "ovm", secret: "wrong")

        connections.keep([StorageConnection(location: "/hangs", source: export)])
        #expect(await connector.nextEvent() == "hangs")

        await #expect(throws: ConnectionFailure(fault: .denied, detail: "key *** refused")) {
            try await connections.connect(StorageConnection(location: "/other", source: wrong))
        }
        #expect(connections.reports == [ConnectionReport(location: "/hangs", failure: .unanswered)])
    }

    @Test("a new run of the agent ends only what the pool has removed meanwhile")
    func endsLeftovers() async throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let connector = RecordingConnector()
        let kept = StorageConnection(location: "/kept", source: StorageSource(kind: .nfs, hosts: ["nas"], path: "/kept"))
        for connection in [kept, StorageConnection(location: "/gone", source: export)] {
            try await makeConnections(connector, in: folder).connect(connection)
        }

        let connections = makeConnections(connector, in: folder)
        connections.keep([kept])
        #expect(await connector.nextEvent() == "ended /gone")
        try await connections.connect(kept)

        let ended = connector.calls.withLock { $0 }
        #expect(ended == ["nfs://nas/vol/vms"])
    }
}
