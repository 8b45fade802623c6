package import AgentPorts
import Glibc
package import PoolModel
import SystemBasics

extension VolumeStorage: DiskCarrier {
    package func send(
        _ disk: DiskTransfer, over link: DiskLink, progress: @escaping @Sendable (Int) -> Void,
        meanwhile: @Sendable () async -> DomainOperationResult
    ) async -> DomainOperationResult {
        let held = await active.hold([disk.original])
        defer { active.release(held) }
        let escort: CopyControl.Escort = await copies.escort(disk.attempt.job)
        defer { escort.end() }
        return await carry(link) { tunnel in
            await DiskSender(storage: self, disk: disk, tunnel: tunnel, progress: progress).send(meanwhile)
        }
    }

    package func receive(_ disk: DiskTransfer, over link: DiskLink) async -> DomainOperationResult {
        let held = await active.hold([disk.copy])
        defer { active.release(held) }
        return await carry(link) { tunnel in
            await tunnel.attempt { try await DiskReceiver(storage: self, disk: disk, tunnel: tunnel).receive() }
        }
    }

    private func carry(_ link: DiskLink, _ work: (DiskTunnel) async -> Void) async -> DomainOperationResult {
        defer { link.close(nil) }
        do throws(VolumeError) {
            let tunnel = try DiskTunnel(link)
            await work(tunnel)
            return tunnel.result
        } catch {
            link.close(TransferFailure(error.message))
            return .failed(cause: error.message)
        }
    }
}

/// The first 8 bytes of a disk that travels: four bits for its sectors, and its exact length.
///
/// Release 0.1.0 reads all bits as the length, and ignores one that does not fit the disk's size.
private struct DiskHeader: Sendable {
    let length: Int64
    let sectors: DiskSectors

    var bytes: [UInt8] {
        let number: UInt64 = UInt64(sectors.code) << 60 | UInt64(length)
        return withUnsafeBytes(of: number.bigEndian) { [UInt8]($0) }
    }
}

extension DiskHeader {
    init(bytes: [UInt8]) {
        let number: UInt64 = bytes.reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        self.init(length: Int64(number & (UInt64.max >> 4)), sectors: DiskSectors(code: UInt8(number >> 60)))
    }
}

/// The sending end of a disk that travels with its machine.
private struct DiskSender: Sendable {
    let storage: VolumeStorage
    let disk: DiskTransfer
    let tunnel: DiskTunnel
    let progress: @Sendable (Int) -> Void

    func send(_ meanwhile: () async -> DomainOperationResult) async {
        func continueMigration() async { if case .failed(let cause) = await meanwhile() { tunnel.fail(cause) } }
        guard disk.isWritten, let guests = storage.guests else {
            // The target's QEMU may open the file of a CD drive only after qemu-nbd has ended.
            await connected { try await storage.threads.run { (stop) throws(StorageStop) in try copy(stop) } }
            if tunnel.result == .done { await continueMigration() }
            return
        }
        await connected {
            let (copied, hasCopied) = AsyncStream.makeStream(of: String.self)
            let finish = StopSign()
            await withDiscardingTaskGroup { group in
                group.addTask {
                    await tunnel.attempt {
                        try await storage.threads.run { (stop) throws(StorageStop) in try mirror(guests, hasCopied, finish, stop) }
                    }
                    hasCopied.finish()
                }
                guard let device = await copied.first(where: { _ in true }) else { return }
                await continueMigration()
                // QEMU writes through Domain-0's cache. The other thread goes on watching, because a failed mirror holds this flush.
                await tunnel.attempt { try await storage.threads.run { (stop) throws(StorageStop) in try flush(device, stop) } }
                finish.set()
            }
        }
    }

    /// Serves the tunnel while `work` runs an NBD client. Marks the end of the bytes only if `work` has succeeded.
    private func connected(_ work: () async throws -> Void) async {
        await tunnel.attempt {
            let header: DiskHeader = try await storage.threads.run { (_) throws(StorageStop) -> DiskHeader in
                let file: OpenFile = try storage.engine(for: disk.original.repository).open(disk.original.file)
                return DiskHeader(length: try file.length(), sectors: try DiskSectors(of: file))
            }
            let listener = try tunnel.listen()
            // The target starts its server after these bytes. QEMU does not wait long for a client.
            try await tunnel.link.outgoing.write(header.bytes)
            let (worked, hasWorked) = AsyncStream.makeStream(of: Never.self)
            await withDiscardingTaskGroup { group in
                group.addTask {
                    await tunnel.attempt {
                        let socket = try await storage.threads.run { (stop) throws(StorageStop) in try tunnel.accept(listener, stop) }
                        try await tunnel.pump(socket) {
                            for await _ in worked {}
                            try Task.checkCancellation()
                            if tunnel.result == .done { try await tunnel.link.outgoing.finish() }
                        }
                    }
                }
                await tunnel.attempt(work)
                hasWorked.finish()
            }
        }
    }

    private func original() throws(StorageStop) -> OpenFile {
        let engine = storage.engine(for: disk.original.repository)
        try engine.barLostWriters(of: disk.original)
        try engine.requireSound(disk.original, of: storage.pool)
        return try engine.open(disk.original.file)
    }

    /// Copies a disk to which nobody writes.
    private func copy(_ stop: StopSign) throws(StorageStop) {
        let file = try original()
        defer { withExtendedLifetime(file) {} }
        let program = ChildProgram(
            path: storage.settings.qemuImage,
            arguments: ["convert", "-n", "--target-is-zero", "-U", "-f", "raw", "-O", "raw"] + [
                "/proc/\(getpid())/fd/\(file.descriptor)", "nbd+unix:///\(NetworkDisk.export)?socket=\(tunnel.path)",
            ])
        let end = try program.run(within: storage.settings.downloadTime, stop) { (_) throws(StorageStop) in }
        guard end.status == 0 else { throw .other("\(disk.original.path) could not be copied (\(end.errors.suffix(200))). Try again.") }
        progress(1_000)
    }

    /// - Parameters:
    ///   - hasCopied: gets the path of the guest's device when the copy is complete.
    ///   - finish: ends the mirror. It is set when the guest is suspended, or when the tunnel has failed.
    private func mirror(_ guests: GuestDevices, _ hasCopied: AsyncStream<String>.Continuation, _ finish: StopSign, _ stop: StopSign)
        throws(StorageStop)
    {
        let file = try original()
        let remote = try NetworkDisk(socket: tunnel.path, storage.settings, stop)
        defer { remote.disconnect() }
        let mirror = try GuestMirror(of: disk.original.path, to: remote.device, among: guests, system: storage.settings.system)
        let guardian = try MirrorGuard(mirror, remote, storage.settings)
        defer { guardian.dismiss() }
        try mirror.begin(file, stop) { () throws(StorageStop) in try tunnel.check(stop) }
        do throws(StorageStop) {
            let watch: WorkWatch = WorkWatch(stop, progress: progress) { () throws(StorageStop) in try tunnel.check(stop) }
            try mirror.awaitCopy(watch, storage.lane(of: disk.attempt.job, from: disk.original.repository, to: nil), storage.copies.mirrors)
            progress(1_000)
            hasCopied.yield(mirror.path)
            while !finish.isSet(within: GuestMirror.pause) {
                try tunnel.check(stop)
                try mirror.requireCopy()
            }
            try tunnel.check(stop)
        } catch {
            // The suspension waits for the requests that are under way.
            tunnel.fail(error.failure.message)
            try mirror.end(on: mirror.old)
            throw error
        }
        // blkback may still have writes of the suspended guest. The guest repeats them, so they must not reach the target later.
        try mirror.end(on: mirror.old, isChecked: true)
        try remote.device.sync()
    }

    private func flush(_ device: String, _ stop: StopSign) throws(StorageStop) {
        try tunnel.check(stop)
        let descriptor = open(device, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .system("open \(device)", errno) }
        try OpenFile(descriptor: descriptor, path: device).sync()
    }
}

/// The receiving end of a disk that travels with its machine.
private struct DiskReceiver: Sendable {
    let storage: VolumeStorage
    let disk: DiskTransfer
    let tunnel: DiskTunnel

    func receive() async throws {
        let engine = storage.engine(for: disk.copy.repository)
        let work = VolumeStorage.Work(engine: engine, volume: disk.copy, attempt: disk.attempt) { _ in }
        let header: DiskHeader = try await receiveHeader()
        _ = try await storage.create(work, disk.size, holding: header.length, with: header.sectors)
        do throws(VolumeError) { try await storage.activate(disk.copy, for: .migrationTarget) } catch { throw StorageStop.failed(error) }
        await withDiscardingTaskGroup { group in
            group.addTask {
                await tunnel.attempt { try await storage.threads.run { (stop) throws(StorageStop) in try serve(engine, stop) } }
            }
            await tunnel.attempt {
                try await tunnel.pump(try await storage.threads.run { (stop) throws(StorageStop) in try tunnel.connect(stop) })
            }
        }
        if tunnel.result == .done { try await tunnel.link.outgoing.finish() }
    }

    /// An NBD client sends nothing before its server has greeted it.
    private func receiveHeader() async throws -> DiskHeader {
        var bytes: [UInt8] = []
        while bytes.count < 8, let more = try await tunnel.link.incoming.read() { bytes += more }
        guard bytes.count == 8 else { throw TransferFailure("The source server has sent no disk.") }
        return DiskHeader(bytes: bytes)
    }

    /// Runs qemu-nbd until its client has gone. Zeros take no space.
    private func serve(_ engine: any StorageEngine, _ stop: StopSign) throws(StorageStop) {
        let file = try engine.open(disk.copy.file)
        let path = "/proc/\(getpid())/fd/\(file.descriptor)"
        // The guest's device will not see Domain-0's cache. A file system in memory has no direct I/O.
        let direct = open(path, O_RDONLY | O_CLOEXEC | __O_DIRECT)
        if direct >= 0 { close(direct) }
        // With direct I/O, QEMU refuses a file that ends within a block. Linux writes the cache back before each direct read of the guest.
        let isDirect = try file.length().isMultiple(of: 4_096) && direct >= 0
        let program = ChildProgram(
            path: storage.settings.setpriv,
            arguments: ["--pdeathsig", "KILL", storage.settings.qemuNBD, "--format=raw", "--discard=unmap", "--detect-zeroes=unmap"] + [
                "--cache=\(isDirect ? "none" : "writeback")", "--export-name=\(NetworkDisk.export)", "--socket=\(tunnel.path)", path,
            ])
        let watch = WorkWatch(stop, progress: { _ in }) { () throws(StorageStop) in try engine.requireSpace(for: 0) }
        let check = { () throws(StorageStop) in
            try tunnel.check(stop)
            try watch.advance(to: 0, of: 0)
        }
        switch try program.run(check: check, onOutput: { (_) throws(StorageStop) in }) {
        case .failure(let failure): throw .system("start \(program.path)", failure.code)
        case .success(let end) where end.status != 0:
            throw .other("The target server cannot write \(disk.copy.path) (\(end.errors.suffix(200))). Check its storage.")
        case .success: try file.sync()
        }
    }
}
