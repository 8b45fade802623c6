import Foundation
import Glibc
import PoolModel
import Synchronization
import SystemBasics

@testable import VolumeStorage

/// The real cluster that all tests of this process share. It ends with the process, which has the other end of its standard input.
struct TinyCeph: Sendable {
    static let shared = Task { try await StorageThreads().run { (_) throws(StorageStop) in try TinyCeph.start() } }
    /// The cluster starts with these pools, because each start of `ceph` is slow.
    private static let sparePools = Mutex<[String]>((1...24).map { "spare\($0)" })

    let folder: String
    let monitor: String

    private static func start() throws(StorageStop) -> TinyCeph {
        let script = URL(filePath: #filePath).deletingLastPathComponent().path + "/../System/Ceph/tiny-ceph.sh"
        let folder = "/tmp/ovm-ceph-\(UInt64.random(in: .min ... .max))"
        let monitor = "127.0.0.1:\(10_000 + getpid() % 5_000)"
        _ = try OpenFolder.local(folder)
        guard mkfifo(folder + "/input", 0o600) == 0, open(folder + "/input", O_RDWR | O_CLOEXEC) >= 0 else {
            throw .system("create a pipe", errno)
        }
        let command = #"CEPH_WATCH_INPUT=1 "$0" "$@" < "$2/input" &> "$2/output" & "#
        let wait = #"until [ -e "$2/ready" ]; do kill -0 $! || { echo "$0 has failed" >&2; exit 1; }; sleep 0.2; done"#
        try run("/bin/bash", ["-c", command + wait, script, monitor, folder] + sparePools.withLock { $0 })
        return TinyCeph(folder: folder, monitor: monitor)
    }

    private static func run(_ program: String, _ arguments: [String]) throws(StorageStop) {
        let end = try ChildProgram(path: program, arguments: arguments).run(within: .seconds(300), StopSign()) { (_) throws(StorageStop) in
        }
        guard end.status == 0 else { throw .other(end.errors) }
    }

    func administer(_ program: String, _ arguments: [String]) throws(StorageStop) {
        try Self.run("/usr/bin/\(program)", ["--conf", "\(folder)/ceph.conf"] + arguments)
    }

    func emptyPool() throws(StorageStop) -> String {
        if let pool = Self.sparePools.withLock({ $0.popLast() }) { return pool }
        let pool = "pool\(UInt32.random(in: .min ... .max))"
        try administer("ceph", ["osd", "pool", "create", pool, "1"])
        return pool
    }

    func line(_ file: String) -> String { (read("\(folder)/\(file)") ?? "").trimmingCharacters(in: .newlines) }
}

/// A new pool in the tiny cluster.
final class CephFixture: EngineFixture, Sendable {
    /// The client of Ceph: the variable OVM, or else the debug program.
    static let program =
        ProcessInfo.processInfo.environment["OVM"] ?? URL(filePath: #filePath).deletingLastPathComponent().path + "/../../.build/debug/ovm"

    let place: RepositoryPlace
    let source: StorageSource
    private let cluster: TinyCeph
    private let folder: TemporaryFolder
    private let drivers = Mutex<[any StorageDriver]>([])

    init() async throws {
        guard exists(Self.program) else { throw StorageStop.other("\(Self.program) is missing. Run `make build`, or set OVM.") }
        let cluster = try await TinyCeph.shared.value
        let pool = try await StorageThreads().run { (_) throws(StorageStop) -> String in try cluster.emptyPool() }
        folder = try TemporaryFolder()
        self.cluster = cluster
        source = StorageSource(kind: .ceph, hosts: [cluster.monitor], path: pool, user: "ovm", secret: cluster.line("ovm.key"))
        place = RepositoryPlace(kind: .ceph, location: "\(cluster.line("fsid"))/\(pool)", identity: Scene.identity)
    }

    deinit {
        let connection = StorageConnection(location: place.location, source: source)
        for driver in drivers.withLock({ $0 }) { try? driver.disconnect(connection) }
    }

    func storage(pool: UInt64, _ change: (inout VolumeStorageSettings) -> Void) -> VolumeStorage {
        storage(pool: pool, on: ServerID(1), change)
    }

    /// The agents of one server share their devices.
    func storage(
        pool: UInt64, on server: ServerID, client: String = CephFixture.program, _ change: (inout VolumeStorageSettings) -> Void = { _ in }
    ) -> VolumeStorage {
        var settings = VolumeStorageSettings()
        settings.server = server
        settings.cephClient = client
        settings.simulatesCephDevices = true
        settings.runFolder = "\(folder.path)/run\(server.number)"
        settings.devices = "\(folder.path)/dev\(server.number)"
        change(&settings)
        let storage = VolumeStorage(pool: UniqueIdentifier(high: 3, low: pool), images: PretendedImages(), settings: settings)
        storage.ceph.remember(StorageConnection(location: place.location, source: source))
        drivers.withLock { $0.append(storage.ceph) }
        return storage
    }

    /// A client that stands between the agent and the real one. It adds each request to the file `PATH.requests`.
    ///
    /// - Parameter answer: an expression of Python, with the code and the bytes for a `request`. `forward()` asks the real client.
    func client(answering answer: String) -> String {
        script(
            """
            #!/usr/bin/python3
            import os, signal, socket, struct, subprocess, sys
            agent = socket.socket(fileno=0)
            real, other = socket.socketpair()
            subprocess.Popen(["\(Self.program)", sys.argv[1]], stdin=other)
            other.close()
            def receive(end):
                code, count = struct.unpack("=iI", end.recv(8, socket.MSG_WAITALL))
                return code, end.recv(count, socket.MSG_WAITALL) if count else b""
            def send(end, code, data):
                end.sendall(struct.pack("=iI", code, len(data)) + data)
            def forward():
                send(real, 0, request)
                return receive(real)
            def mark():
                with open(sys.argv[0] + ".marked", "w") as file:
                    file.write(str(os.getpid()))
            while True:
                request = receive(agent)[1]
                with open(sys.argv[0] + ".requests", "ab") as file:
                    file.write(request.split(b'"')[1] + b" ")
                send(agent, *(\(answer)))
            """)
    }

    /// A client that is killed before a request with this word. It leaves the file `PATH.marked`.
    func client(dyingAt word: String) -> String {
        client(answering: "mark() or os.kill(os.getpid(), 9) if b'\(word)' in request else forward()")
    }

    /// The real client. Each start adds its process to the file `PATH.processes`.
    func countedClient() -> String { script("#!/bin/sh\necho $$ >> \"$0.processes\"\nexec \(Self.program) \"$@\"\n") }

    private func script(_ text: String) -> String {
        let path = "\(folder.path)/client-\(UInt32.random(in: .min ... .max))"
        write(text, to: path)
        chmod(path, 0o755)
        return path
    }

    func putForeign(_ file: String, bytes: Int) throws {
        try cluster.administer("rbd", ["create", "--size", "\(bytes)B", "\(source.path)/\(file)"])
    }
}
