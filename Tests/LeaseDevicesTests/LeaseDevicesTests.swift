import AgentPorts
import Foundation
import LeaseDevices
import Leases
import PoolModel
import Synchronization
import Testing

private final class Scene: Sendable {
    let path = "/var/tmp/ovm-slots-\(UUID().uuidString.prefix(8))"
    let owner = SlotOwner(pool: PoolID(high: 1, low: 2), generation: .first, server: ServerID(3))
    let identity = UniqueIdentifier(high: 4, low: 5)

    init() throws { try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true) }
    deinit { do { try FileManager.default.removeItem(atPath: path) } catch { Issue.record(error) } }

    var place: SlotPlace { .repository(RepositoryPlace(kind: .folder, location: path, identity: identity)) }
    var beat: Beat { Beat(owner: owner, session: SessionNumber(1), boot: identity, counter: 1, terms: 0, logIndex: .zero) }

    func write(_ text: String, to name: String) throws { try text.write(toFile: "\(path)/\(name)", atomically: false, encoding: .utf8) }
    func mark(owner: PoolID) throws { try write(#"{"identity" : "\#(identity)", "pool" : "\#(owner)"}"#, to: ".ovm-repository") }

    func block(at offset: Int) throws -> [UInt8] {
        Array(try Data(contentsOf: URL(filePath: place.path)).dropFirst(offset).prefix(SlotLayout.blockSize))
    }

    func put(_ block: [UInt8], at offset: Int) throws {
        let file = try FileHandle(forWritingTo: URL(filePath: place.path))
        try file.seek(toOffset: UInt64(offset))
        try file.write(contentsOf: block)
        try file.close()
    }
}

private final class RecordingHost: HolderHost, Sendable {
    let calls = Mutex<[HostCall]>([])

    func read() -> (hasWatchdog: Bool, hasGuestNetwork: Bool) { (true, true) }

    func perform(_ call: HostCall) -> HostAnswer {
        calls.withLock { $0.append(call) }
        return call == .listDomains ? .domains([HeldDomain(domain: 1, uuid: UniqueIdentifier(high: 0, low: 1), canRun: true)]) : .done
    }
}

extension Scene {
    /// An appeal is a sign of life, and finds the blocks of the last beat until the master writes its intent.
    func checkAppeals(of holder: SlotDevice) throws {
        let device = SlotDevice(secret: { [1] })
        let intent = SlotOrder(owner: owner, session: SessionNumber(1), isIntent: true)
        let appeals = [2, 3].map { Beat(owner: owner, session: SessionNumber(1), boot: identity, counter: $0, terms: 0, logIndex: .zero) }
        try mark(owner: owner.pool)
        let before = try device.beat(beat, place: place, slot: 1)

        let first = try holder.appeal(appeals[0], place: place, slot: 1)
        try device.write(intent, place: place, slot: 1)
        let second = try holder.appeal(appeals[1], place: place, slot: 1)

        #expect(first.file == before.file && first.formerCounter == 1 && first.orderMark == before.orderMark)
        #expect(second.orderMark != before.orderMark && second.order == intent)
        #expect(try block(at: SlotLayout.offset(ofAppeal: 1)) == appeals[1].block)
        #expect(try device.read(place, count: 2, of: owner.pool)[1] != .beat(beat))
        #expect(throws: SlotFault.foreignData) { try holder.appeal(beat, place: place, slot: 0) }
    }
}

/// `make test-all SUITES=nfs` starts the server.
struct NFSServerTests {
    @Test("an appeal reaches the slots through a real NFS server", .serialized, arguments: ["3", "4.0", "4.1", "4.2"])
    func appeals(version: String) throws {
        let mounts = "/dev/vda / ext4 rw 0 0\nnas:/var/tmp /var/tmp nfs rw,vers=\(version),hard,proto=tcp,sec=sys,addr=127.0.0.1 0 0\n"

        try Scene().checkAppeals(of: SlotDevice(secret: { [1] }, isReachable: { false }, mounts: { mounts }))
    }
}

struct LeaseDevicesTests {
    @Test("on block storage each beat needs the mark of the repository and its owner")
    func checksMark() throws {
        let scene = try Scene()
        var device = SlotDevice(secret: { [1] })
        device.root = scene.path
        let place = SlotPlace.repository(RepositoryPlace(kind: .san, location: "36", identity: scene.identity))
        let file = URL(filePath: scene.path + place.path)
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        let slots = Data(count: Int(SlotVolume.markOffset))
        #expect(SlotLayout.size <= slots.count)

        try (slots + Data(SlotVolume.mark(repository: scene.identity, pool: scene.owner.pool))).write(to: file)
        _ = try device.beat(scene.beat, place: place, slot: 1)
        #expect(try device.read(place, count: 2, of: scene.owner.pool)[1] == .beat(scene.beat))

        try (slots + Data(SlotVolume.mark(repository: scene.identity, pool: PoolID(high: 9, low: 9)))).write(to: file)
        #expect(throws: SlotFault.wrongStorage) { try device.beat(scene.beat, place: place, slot: 1) }
    }

    @Test("the master sees an appeal, and the holder sees an intent")
    func appeals() throws { try Scene().checkAppeals(of: SlotDevice(secret: { [1] })) }

    @Test("an erased order block and a copied file differ from those of the last beat")
    func findsErasureAndCopy() throws {
        let scene = try Scene()
        let device = SlotDevice(secret: { [1] })
        let file = URL(filePath: scene.place.path)
        try scene.mark(owner: scene.owner.pool)
        let before = try device.beat(scene.beat, place: scene.place, slot: 0)

        try scene.put([UInt8](repeating: 0, count: SlotLayout.blockSize), at: SlotLayout.offset(ofOrder: 0))
        try Data(contentsOf: file).write(to: file, options: .atomic)

        let after = try device.appeal(scene.beat, place: scene.place, slot: 0)
        #expect(after.orderMark != before.orderMark && after.file != before.file)
    }

    @Test("the first beat makes the file; others read the beat, and the holder reads their order")
    func sharesSlots() throws {
        let scene = try Scene()
        let device = SlotDevice(secret: { [1] })
        try scene.mark(owner: scene.owner.pool)
        #expect(throws: SlotFault.system(code: ENOENT)) { try device.read(scene.place, count: 64, of: scene.owner.pool) }
        let order = SlotOrder(owner: scene.owner, session: SessionNumber(1))

        #expect(try device.beat(scene.beat, place: scene.place, slot: 63).order == nil)
        try device.write(order, place: scene.place, slot: 63)

        let slots = try device.read(scene.place, count: 64, of: scene.owner.pool)
        #expect(slots == Array(repeating: .empty, count: 63) + [.beat(scene.beat)])
        #expect(try device.read(scene.place, count: 2, of: scene.owner.pool) == [.empty, .empty])
        #expect(try device.beat(scene.beat, place: scene.place, slot: 63).order == order)
    }

    @Test("the holder of the storage can neither forge an order, nor move or replay one")
    func refusesForgedOrders() throws {
        let scene = try Scene()
        let device = SlotDevice(secret: { [1] })
        let order = SlotOrder(owner: scene.owner, session: SessionNumber(1))
        try scene.mark(owner: scene.owner.pool)
        for slot in [0, 1] { _ = try device.beat(scene.beat, place: scene.place, slot: slot) }

        try scene.put(order.block, at: SlotLayout.offset(ofOrder: 0))
        #expect(try device.beat(scene.beat, place: scene.place, slot: 0).order == nil)
        try SlotDevice(secret: { [2] }).write(order, place: scene.place, slot: 0)
        #expect(try device.beat(scene.beat, place: scene.place, slot: 0).order == nil)

        try device.write(order, place: scene.place, slot: 0)
        try scene.put(try scene.block(at: SlotLayout.offset(ofOrder: 0)), at: SlotLayout.offset(ofOrder: 1))
        let rebooted = Beat(
            owner: scene.owner, session: SessionNumber(1), boot: UniqueIdentifier(high: 6, low: 6), counter: 1, terms: 0, logIndex: .zero)
        #expect(try device.beat(scene.beat, place: scene.place, slot: 0).order == order)
        #expect(try device.beat(scene.beat, place: scene.place, slot: 1).order == nil)
        #expect(try device.beat(rebooted, place: scene.place, slot: 0).order == nil)
    }

    /// A holder that runs one machine, on real slots and in virtual time.
    private struct Holding {
        let scene: Scene
        let device = SlotDevice(secret: { [1] })
        var holder: LeaseHolder
        var hasStorage = true
        var status: HolderStatus?
        var now = LeaseTime(.zero)

        init(_ scene: Scene) throws {
            self.scene = scene
            holder = LeaseHolder(boot: scene.identity)
            let terms = LeaseTerms(since: .zero, leaseMilliseconds: 3_000, slots: scene.place)
            let configuration = HolderConfiguration(
                owner: scene.owner, asOf: LogIndex(1), session: SessionNumber(1), terms: terms, slot: 0, needsLease: true)
            try scene.mark(owner: scene.owner.pool)
            try give(.command(HolderCommand(number: 1, .configure(configuration))))
            try give(.command(HolderCommand(number: 2, .answer(session: SessionNumber(1), terms: terms.digest, stamp: now))))
        }

        mutating func elapse(seconds: Int) throws {
            for _ in 0..<seconds {
                now = now + .seconds(1)
                try give(.tick)
            }
        }

        private mutating func give(_ input: HolderInput) throws {
            for effect in holder.step(input, at: now) {
                switch effect {
                case .call(.listDomains): try give(.hostAnswered(.domains([])))
                case .call(.findUnfinishedWrites): try give(.hostAnswered(.writes(.none)))
                case .call: try give(.hostAnswered(.done))
                case .beat(let beat, let place, let slot):
                    try give(.beatEnded(hasStorage ? .written(try device.beat(beat, place: place, slot: slot)) : .failed))
                case .appeal(let beat, let place, let slot):
                    try give(.appealEnded(hasStorage ? .written(try device.appeal(beat, place: place, slot: slot)) : .failed))
                case .tell(let told): status = told
                case .save, .notice, .exit: break
                }
            }
        }
    }

    @Test("an older order block that comes back hides no intent (fencing: appeal)", arguments: [false, true])
    func refusesOlderOrderBlock(isFenced: Bool) throws {
        let scene = try Scene()
        let offset = SlotLayout.offset(ofOrder: 0)
        let intent = SlotOrder(owner: scene.owner, session: SessionNumber(1), isIntent: true)
        var server = try Holding(scene)
        try server.elapse(seconds: 2)
        let older = try scene.block(at: offset)
        try server.device.write(intent, place: scene.place, slot: 0)
        try server.elapse(seconds: 2)
        try scene.put(older, at: offset)
        try server.elapse(seconds: 2)
        server.hasStorage = false
        try server.elapse(seconds: 8)
        try #require(server.status?.isLeaseValid == false)

        if isFenced {
            try server.device.write(intent, place: scene.place, slot: 0)
            try scene.put(older, at: offset)
        }
        server.hasStorage = true
        try server.elapse(seconds: 2)

        #expect(server.status?.isLeaseValid == !isFenced)
    }

    @Test("a forged beat cannot say that a server has ended its machines")
    func distrustsForgedBeats() throws {
        let scene = try Scene()
        let device = SlotDevice(secret: { [1] })
        let ended = Beat(
            owner: scene.owner, session: SessionNumber(1), boot: scene.identity, counter: 1, terms: 0, logIndex: LogIndex(9), isEnded: true,
            hasGuestNetwork: false)
        try scene.mark(owner: scene.owner.pool)
        _ = try device.beat(ended, place: scene.place, slot: 0)

        try scene.put(ended.block, at: SlotLayout.offset(ofSlot: 1))
        try scene.put(try scene.block(at: SlotLayout.offset(ofSlot: 0)), at: SlotLayout.offset(ofSlot: 2))

        #expect(try device.read(scene.place, count: 3, of: scene.owner.pool) == [.beat(ended), .beat(scene.beat), .beat(scene.beat)])
    }

    @Test("a holder that has missed the pool's new key still gets its order")
    func ordersWithFormerKey() throws {
        let scene = try Scene()
        let holder = SlotDevice(secret: { [1] })
        let master = SlotDevice(secret: { FileManager.default.fileExists(atPath: "\(scene.path)/rotated") ? [2] : [1] })
        let order = SlotOrder(owner: scene.owner, session: SessionNumber(1))
        try scene.mark(owner: scene.owner.pool)
        _ = try holder.beat(scene.beat, place: scene.place, slot: 0)
        _ = try master.read(scene.place, count: 1, of: scene.owner.pool)
        try scene.write("", to: "rotated")

        try master.write(order, place: scene.place, slot: 0)

        #expect(try holder.beat(scene.beat, place: scene.place, slot: 0).order == order)
    }

    @Test("no beat goes below a mount point, into the repository of another pool, or over foreign data")
    func sparesForeignData() throws {
        let scene = try Scene()
        let device = SlotDevice(secret: { [1] })
        #expect(throws: SlotFault.wrongStorage) { try device.beat(scene.beat, place: scene.place, slot: 0) }
        try scene.mark(owner: PoolID(high: 9, low: 9))
        #expect(throws: SlotFault.wrongStorage) { try device.beat(scene.beat, place: scene.place, slot: 0) }
        #expect(!FileManager.default.fileExists(atPath: scene.place.path))

        try scene.mark(owner: scene.owner.pool)
        let precious = String(repeating: "\0", count: SlotLayout.size - 1) + "!"
        try scene.write(precious, to: ".ovm-leases")
        for place in [scene.place, .device(path: scene.place.path, identity: "naa.1")] {
            #expect(throws: SlotFault.foreignData) { try device.beat(scene.beat, place: place, slot: 0) }
        }
        #expect(try String(contentsOfFile: scene.place.path, encoding: .utf8) == precious)
    }

    @Test("an agent reaches the holder, and the next holder has the lease without an answer", .timeLimit(.minutes(1)))
    func takesOver() async throws {
        let scene = try Scene()
        let host = RecordingHost()
        let folder = HolderFolder(path: "\(scene.path)/holder")
        let terms = LeaseTerms(since: .zero, leaseMilliseconds: 60_000, slots: nil)
        let first = HolderProcess.Inbox()
        let second = HolderProcess.Inbox()
        let (ends, end) = AsyncStream.makeStream(of: Void.self)
        Thread.detachNewThread {
            for inbox in [first, second] {
                do {
                    try HolderProcess(host: host, slots: SlotDevice(secret: { [1] }), folder: folder, boot: scene.identity, inbox: inbox) {
                        _ in
                    }.run()
                } catch { Issue.record(error) }
            }
            end.finish()
        }
        let link = HolderLink(folder: folder)
        var statuses = link.statuses().makeAsyncIterator()
        let stamp = try #require(await statuses.next()).stamp

        let configuration = HolderConfiguration(
            owner: scene.owner, asOf: LogIndex(1), session: SessionNumber(1), terms: terms, slot: nil, needsLease: true)
        link.tell(HolderCommand(number: 1, .configure(configuration)))
        link.tell(HolderCommand(number: 2, .answer(session: SessionNumber(1), terms: terms.digest, stamp: stamp)))
        while try !#require(await statuses.next()).mayRun {}
        first.stop()
        var status = try #require(await statuses.next())
        while status.command != 0 { status = try #require(await statuses.next()) }
        second.stop()
        for await _ in ends {}

        #expect(status.mayRun)
        #expect(!host.calls.withLock { $0.contains(.stopTimer(1)) })
    }
}
