import AgentPorts
import Glibc
import PoolModel
import SystemBasics
import Synchronization

/// This server's cache for one pool of Ceph, so that periodic work rarely starts a client process.
final class CephConnection: Sendable {
    private struct Memory {
        var source: StorageSource?
        var client: CephClient?
        /// See `CephEncryption.version2Monitors`. Nil until the cluster has answered.
        var version2Monitors: [String]?
        var nextChoice = MonotonicInstant.zero
        /// Whether the cluster takes the mode `secure`. Nil until it has answered.
        var isSecure: Bool?
        var nextProbe = MonotonicInstant.zero
        var space: CephSpace?
        var nextCheck = MonotonicInstant.zero
        var failure: ConnectionFailure?
        /// The time between two questions. It grows on a slow server, so that they take about 1 % of its time.
        var pause = Duration.seconds(60)
        var isTending = false
        var binned = Mebibytes.zero
        var nextBin = MonotonicInstant.zero
        var names: Set<String> = []
        var nextNames = MonotonicInstant.zero
        /// The beginning of a read of the mark that has not ended.
        var waitingSince: MonotonicInstant?
    }

    /// The time after which the server asks again whether the cluster can encrypt.
    private static let encryptionPause: Duration = .seconds(3_600)

    let attachments: CephAttachments
    /// The snapshot of each draft between `beginClone` and `finishClone`.
    let clones = Mutex<[DraftName: String]>([:])
    private let location: String
    private let settings: VolumeStorageSettings
    private let memory = Mutex(Memory())

    init(location: String, _ settings: VolumeStorageSettings) {
        self.location = location
        self.settings = settings
        attachments = CephAttachments(location: location, settings)
    }

    static func fileName(of location: String) -> String { "ceph-" + location.split(separator: "/").joined(separator: "-") }

    func remember(_ source: StorageSource) {
        memory.withLock { memory in
            guard memory.source != source else { return }
            memory.source = source
            memory.client = nil
            memory.nextCheck = .zero
            memory.version2Monitors = nil
            memory.nextChoice = .zero
        }
    }

    func client() throws(StorageStop) -> CephClient {
        // A device keeps its protocol, so the first one must not come before the choice.
        if memory.withLock({ $0.version2Monitors == nil && $0.failure == nil }) {
            do throws(ConnectionFailure) { try chooseProtocol() } catch {
                // The caller's own command names the cause.
            }
        }
        do throws(ConnectionFailure) { return try logIn() } catch { throw unconnected }
    }

    private var unconnected: StorageStop {
        .other("\(SystemText.thisServer) has no connection to Ceph (\(location)). Check that server (`ovm doctor`).")
    }

    private func logIn() throws(ConnectionFailure) -> CephClient {
        let known = memory.withLock { $0 }
        if let client = known.client { return client }
        guard let source = known.source else { throw ConnectionFailure(fault: .notFound) }
        if !settings.simulatesCephDevices { try KernelCephDevices.requireModule(settings) }
        let client = CephClient(try CephLogin(source, version2Monitors: known.version2Monitors ?? []), settings)
        memory.withLock { $0.client = $0.source == source && $0.version2Monitors == known.version2Monitors ? client : nil }
        return client
    }

    private func chooseProtocol() throws(ConnectionFailure) {
        guard let source = memory.withLock({ $0.source }) else { return }
        let monitors: [String] = try CephEncryption(source: source, settings: settings).version2Monitors()
        memory.withLock { memory in
            guard memory.source == source else { return }
            memory.nextChoice = WorkWatch.now() + Self.encryptionPause
            memory.nextProbe = .zero
            guard memory.version2Monitors != monitors else { return }
            memory.version2Monitors = monitors
            memory.client = nil
        }
    }

    /// Takes half a minute if the cluster refuses to encrypt.
    func probeEncryption() throws(StorageStop) {
        guard let isSecure = CephEncryption.isSecure(try client(), settings) else { return }
        memory.withLock { memory in
            memory.isSecure = isSecure
            memory.nextProbe = WorkWatch.now() + Self.encryptionPause
        }
    }

    /// Does not ask Ceph. Nil if it is not known yet.
    func encryption() -> StorageEncryption? {
        guard let isSecure = memory.withLock({ $0.isSecure }) else { return nil }
        guard isSecure else { return .unencrypted }
        do throws(StorageStop) {
            return try attachments.list().allSatisfy { $0.prefersEncryption == true } ? .encrypted : .partlyEncrypted
        } catch { return nil }
    }

    /// Waits for the monitors only with a new login or after a failure. A slow answer must not look like storage that hangs.
    func check() throws(ConnectionFailure) {
        let known = memory.withLock { $0 }
        if let since = known.waitingSince, WorkWatch.now() - since >= settings.silenceTime { throw ConnectionFailure(fault: .unreachable) }
        let now = WorkWatch.now()
        if let failure = known.failure, now < known.nextCheck { throw failure }
        if known.failure != nil || known.nextCheck == .zero {
            _ = try measure()
        } else if now >= min(known.nextCheck, known.nextBin) {
            memory.withLock { memory in
                if !memory.isTending { memory.isTending = SystemThread.start(name: "ovm.ceph") { self.tend() } }
            }
        }
    }

    /// The next `check` reports a failure of the monitors. The bin keeps its former figure.
    private func tend() {
        defer { memory.withLock { $0.isTending = false } }
        let known = memory.withLock { $0 }
        if WorkWatch.now() >= known.nextCheck {
            do throws(ConnectionFailure) { _ = try measure() } catch { return }
        }
        do throws(StorageStop) {
            if WorkWatch.now() >= known.nextBin { try tendBin() }
            if WorkWatch.now() >= known.nextProbe { try probeEncryption() }
        } catch { return }
    }

    private func measure() throws(ConnectionFailure) -> CephSpace {
        let former = memory.withLock { $0.space }
        do throws(ConnectionFailure) {
            if WorkWatch.now() >= memory.withLock({ $0.nextChoice }) { try chooseProtocol() }
            let start = WorkWatch.now()
            let space = try CephSpace.measure(logIn(), after: former)
            let spent: Duration = WorkWatch.now() - start
            let pause = min(max(spent * 100, Duration.seconds(60)), Duration.seconds(600))
            memory.withLock { memory in
                memory.space = space
                memory.failure = nil
                memory.pause = pause
                memory.nextCheck = WorkWatch.now() + pause
            }
            return space
        } catch {
            memory.withLock { memory in
                // The names of the monitors may have new addresses.
                memory.client = nil
                memory.nextChoice = .zero
                memory.failure = error
                memory.nextCheck = WorkWatch.now() + .seconds(5)
            }
            throw error
        }
    }

    func space() throws(StorageStop) -> CephSpace {
        if let space = memory.withLock({ $0.space }) { return space }
        do throws(ConnectionFailure) { return try measure() } catch { throw unconnected }
    }

    /// Does not wait for the monitors. Guests work on without them.
    func lastSpace() -> CephSpace { memory.withLock { $0.space } ?? .assumed }

    func binned() -> Mebibytes { memory.withLock { $0.binned } }

    /// Measures the bin, and removes the devices of its images. The kernel does not learn that another server has deleted a volume.
    func tendBin() throws(StorageStop) {
        memory.withLock { $0.nextBin = WorkWatch.now() + $0.pause * 5 }
        let entries = try CephBin(client: client()).entriesByImage()
        let size = Array(entries.values).size
        memory.withLock { $0.binned = size }
        try attachments.detach(images: Set(entries.keys))
    }

    func noteChangedBin() {
        memory.withLock { memory in
            memory.nextBin = .zero
            memory.nextNames = .zero
        }
    }

    /// The names of the images. Each list of disks in the API asks, so a recent answer will do if it has all of `files`.
    func names(expecting files: [String], _ client: CephClient) throws(StorageStop) -> Set<String> {
        let known = memory.withLock { $0 }
        if files.isEmpty || (WorkWatch.now() < known.nextNames && known.names.isSuperset(of: files)) { return known.names }
        let names = Set(try client.images.names())
        memory.withLock { memory in
            memory.names = names
            memory.nextNames = WorkWatch.now() + memory.pause
        }
        return names
    }

    /// The path of the slots, if they have this mark. A device that exists needs no monitor, also for a new agent.
    func slots(marked expected: [UInt8]) throws(StorageStop) -> String? {
        if let path = try attachments.device(SlotVolume.name).map(attachments.path), try readMark(at: path) == expected { return path }
        guard let path = try attachSlots() else { return nil }
        guard let mark = try readMark(at: path) else { throw .system("read \(path)", EIO) }
        return mark == expected ? path : nil
    }

    /// Returns the path of the slots. Nil if the pool has no such image.
    func attachSlots() throws(StorageStop) -> String? {
        let client = try self.client()
        guard let image = try client.images.find(SlotVolume.name) else { return nil }
        return attachments.path(of: try attachments.attach(SlotVolume.name, image, client))
    }

    /// Another process reads. No signal ends a read of a device whose cluster is away, so the agent could not restart.
    private func readMark(at path: String) throws(StorageStop) -> [UInt8]? {
        let now = WorkWatch.now()
        memory.withLock { $0.waitingSince = $0.waitingSince ?? now }
        defer { memory.withLock { $0.waitingSince = nil } }
        var mark: [UInt8] = []
        let arguments = ["if=\(path)", "iflag=direct", "bs=4096", "count=1", "skip=\(SlotVolume.markOffset / 4_096)"]
        let end = try ChildProgram(path: "/bin/dd", arguments: arguments).run(within: CephClient.longTime, StopSign()) {
            (part) throws(StorageStop) in mark += part
        }
        return end.status == 0 ? mark : nil
    }

    /// Removes all devices, the slots last, and the key. The records of writers stay: they cause only a needless entry in the blocklist.
    func end() throws(StorageStop) {
        let names = try attachments.list().map(\.name).filter { $0 != SlotVolume.name }
        for name in names + [SlotVolume.name] { try attachments.detach(name, isRequired: true) }
        memory.withLock { $0 = Memory() }
        // Release 0.1.0 kept the key there.
        unlink("\(settings.runFolder)/\(Self.fileName(of: location)).conf")
    }
}
