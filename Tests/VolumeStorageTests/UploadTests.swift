import AgentPorts
import Foundation
import OpenSSLTransport
import PoolModel
import Synchronization
import Testing

@testable import VolumeStorage

@Suite("Uploads")
struct UploadTests {
    private let file = "iso/debian.iso"

    /// Begins an upload, and returns when the server expects its bytes.
    private func begin(
        _ scene: Scene, _ text: String = "0123456789", as attempt: StorageAttempt = attempt(5), kind: VolumeKind = .iso,
        digest: SHA256Digest? = nil
    ) async -> Task<StorageOperationResult, Never> {
        let operation = StorageOperation.receive(scene.volume(file), kind: kind, bytes: Int64(text.utf8.count), digest)
        let task = Task { await scene.perform(operation, attempt) }
        while await scene.storage.received(for: attempt.job) == nil { await Task.yield() }
        return task
    }

    private func send(_ text: String, at offset: Int64, _ scene: Scene) async throws(VolumeError) -> Int64 {
        try await scene.storage.receive(Array(text.utf8), at: offset, for: TaskID(5))
    }

    @Test("a file arrives in parts, and gets its name and its digest at the end")
    func receivesParts() async throws {
        let scene = try await Scene()
        let digest = SHA256Digest(of: "0123456789".utf8)
        let task = await begin(scene, digest: digest)

        #expect(try await send("01234", at: 0, scene) == 5)
        #expect(!exists(scene.path(file)))
        #expect(try await send("56789", at: 5, scene) == 10)

        #expect(await task.value == .done(StorageFindings(size: Mebibytes(1), digest: digest)))
        #expect(read(scene.path(file)) == "0123456789")
        #expect(await scene.storage.received(for: TaskID(5)) == nil)
        #expect(scene.names("iso") == [".debian.iso.json", "debian.iso"])
    }

    @Test("zeros at the end count, and late zeros of a former attempt cut nothing off")
    func keepsBytesBehindLateZeros() throws {
        let folder = try TemporaryFolder()
        let file = OpenFile(descriptor: open("\(folder.path)/draft", O_RDWR | O_CREAT, 0o600), path: "draft")

        try file.appendWithHoles([0, 0], at: 0)
        try file.appendWithHoles([7], at: 2)
        try file.appendWithHoles([0, 0], at: 3)
        try file.appendWithHoles([0, 0], at: 0)
        try file.appendWithHoles([], at: 0)

        #expect(try file.read(limit: 9) == [0, 0, 7, 0, 0])
    }

    @Test("an upload counts against the limit for the copies of its server")
    func sharesLimit() async throws {
        let scene = try await Scene { $0.copyBytesPerSecond = 1 }
        let (task, start) = (await begin(scene), WorkWatch.now())

        _ = try await send("0123456789", at: 0, scene)
        _ = await task.value

        #expect((scene.storage.copies.limit?.pause(before: 1, at: start) ?? .zero) >= .seconds(10))
    }

    @Test("a part at another place is refused with the right one, and too many bytes are refused")
    func refusesWrongParts() async throws {
        let scene = try await Scene()
        let task = await begin(scene)
        _ = try await send("012", at: 0, scene)

        await #expect { try await send("x", at: 2, scene) } throws: { ($0 as? VolumeError)?.kind == .wrongOffset(expected: 3) }
        await #expect { try await send("34567890123", at: 3, scene) } throws: { ($0 as? VolumeError)?.kind == .other }
        await #expect { try await scene.storage.receive([1], at: 0, for: TaskID(9)) } throws: {
            ($0 as? VolumeError)?.kind == .unknownUpload
        }

        #expect(try await send("3456789", at: 3, scene) == 10)
        #expect(await task.value == .done(StorageFindings(size: Mebibytes(1), digest: SHA256Digest(of: "0123456789".utf8))))
    }

    @Test("after a crash of the server, an upload continues behind the last byte that the disk had for certain")
    func resumesAfterCrash() async throws {
        let scene = try await Scene { $0.uploadStride = 4 }
        _ = await begin(scene)
        _ = try await send("0123", at: 0, scene)
        _ = try await send("4", at: 4, scene)
        while !scene.names("iso").contains(".debian.iso-5-1.received") { await Task.yield() }
        // The agent and its task are forgotten. The last byte was never synced, so a crash may have replaced it.
        var next = scene
        next.storage = Scene.storage()

        let task = await begin(next, as: attempt(5, 2))

        #expect(await next.storage.received(for: TaskID(5)) == 4)
        #expect(next.names("iso") == [".debian.iso-5-2.draft", ".debian.iso-5-2.received"])
        #expect(try await send("456789", at: 4, next) == 10)
        #expect(await task.value == .done(StorageFindings(size: Mebibytes(1), digest: SHA256Digest(of: "0123456789".utf8))))
        #expect(next.names("iso") == [".debian.iso.json", "debian.iso"])
    }

    @Test("if the disk refuses bytes while others arrive, the next part and the end of the upload fail with the reason")
    func reportsFailingDisk() throws {
        let folder = try TemporaryFolder()
        let file = OpenFile(descriptor: open("\(folder.path)/draft", O_RDWR | O_CREAT, 0o600), path: "draft")
        let refusal = StorageStop.system("write draft to the disk", EIO)
        let watch = WorkWatch(StopSign(), progress: { _ in })
        let upload = Upload(file, received: 0, total: 4, stride: 2, freeLane(), watch) { (_) throws(StorageStop) in throw refusal }

        #expect(try upload.append(Array("01".utf8), at: 0) == 2)

        #expect(throws: refusal) { try upload.append(Array("23".utf8), at: 2) }
        #expect(throws: refusal) { try upload.digest(StopSign()) }
    }

    @Test("an agent that ends in order keeps all bytes of its uploads, and a cancelled upload leaves nothing", arguments: [true, false])
    func endsUpload(isEnding: Bool) async throws {
        let scene = try await Scene()
        let task = await begin(scene)
        _ = try await send("012345", at: 0, scene)

        if isEnding { scene.storage.keepUploads() }
        task.cancel()

        #expect(await task.value == .cancelled)
        #expect(scene.names("iso") == (isEnding ? [".debian.iso-5-1.draft", ".debian.iso-5-1.received"] : []))
        guard isEnding else { return }
        var next = scene
        next.storage = Scene.storage()
        let rest = await begin(next, as: attempt(5, 2))
        #expect(await next.storage.received(for: TaskID(5)) == 6)
        rest.cancel()
        _ = await rest.value
    }

    @Test("a file with another digest, and a hostile package, get no name", arguments: [VolumeKind.iso, .package])
    func refusesWrongFile(kind: VolumeKind) async throws {
        let scene = try await Scene()
        let task = await begin(scene, "hostile", kind: kind, digest: kind == .iso ? SHA256Digest(of: "other".utf8) : nil)

        _ = try await send("hostile", at: 0, scene)

        #expect(await task.value.cause?.contains(kind == .iso ? "SHA-256" : "hostile") == true)
        #expect(scene.names("iso") == [])
    }

    @Test("a disk image is no ISO file: the refusal names the right commands")
    func refusesDiskImageAsCD() async throws {
        let scene = try await Scene()
        let operation = StorageOperation.receive(scene.volume(file), kind: .iso, bytes: 12, nil)
        let task = Task { await scene.perform(operation, attempt(5)) }
        while await scene.storage.received(for: TaskID(5)) == nil { await Task.yield() }

        _ = try await scene.storage.receive(Array("QFI".utf8) + [0xFB] + Array("12345678".utf8), at: 0, for: TaskID(5))

        #expect(await task.value.cause?.contains("`ovm disk import`") == true)
        #expect(scene.names("iso") == [])
    }

    @Test("an upload ends when its client has gone")
    func endsAbandonedUpload() async throws {
        let scene = try await Scene { $0.uploadPause = .zero }

        let result = await scene.perform(.receive(scene.volume(file), kind: .iso, bytes: 10, nil), attempt(5))

        #expect(result.cause?.contains("no data arrived for 0 s") == true)
        #expect(scene.names("iso") == [])
    }

    @Test("a package that keeps its inspection busy holds up only the packages of its own group and account")
    func sharesInspections() async throws {
        let begun = Mutex<[String]>([])
        let (release, releasing) = AsyncStream.makeStream(of: Never.self)
        var images = PretendedImages()
        images.inspecting = { name in
            begun.withLock { $0.append(name) }
            if name == "1.ova" { for await _ in release {} }
        }
        let scene = try await Scene(images)
        func upload(_ job: UInt64, group: UInt64, account: UInt64) async throws -> Task<StorageOperationResult, Never> {
            let place = scene.volume("iso/\(job).ova", number: job)
            let operation = StorageOperation.receive(
                place, kind: .package, bytes: 1, nil, tenants: [.group(GroupID(group)), .account(AccountID(account))])
            let task = Task { await scene.perform(operation, attempt(job)) }
            while await scene.storage.received(for: TaskID(job)) == nil { await Task.yield() }
            _ = try await scene.storage.receive([1], at: 0, for: TaskID(job))
            return task
        }
        let busy = try await upload(1, group: 1, account: 1)
        while begun.withLock(\.isEmpty) { await Task.yield() }

        let waiting = try await upload(2, group: 1, account: 2)
        let ofSameAccount = try await upload(4, group: 3, account: 1)
        #expect(try await upload(3, group: 2, account: 3).value.cause == nil)

        #expect(begun.withLock { $0 } == ["1.ova", "3.ova"])
        releasing.finish()
        #expect(await [busy.value.cause, waiting.value.cause, ofSameAccount.value.cause] == [nil, nil, nil])
    }

    @Test("all users together leave readers for managers and for conversions")
    func limitsInspections() {
        var turns = InspectionTurns()

        let begun = (1...20).count { turns.begin(for: [.account(AccountID(UInt64($0)))]) }
        let ofManagers = [turns.begin(for: []), turns.begin(for: [])]
        turns.end(for: [.account(AccountID(1))])
        let afterEnd = turns.begin(for: [.account(AccountID(20))])

        #expect(begun == 8 && ofManagers == [true, false] && afterEnd)
    }

    @Test("the report of a finished upload is made again, with the content of a package")
    func repeatsReport() async throws {
        let scene = try await Scene()
        let task = await begin(scene, kind: .package)
        _ = try await send("0123456789", at: 0, scene)
        let first = await task.value

        let second = await scene.perform(.receive(scene.volume(file), kind: .package, bytes: 10, nil), attempt(5, 2))

        #expect(first == second)
        guard case .done(let findings) = first else { return #expect(Bool(false), "\(first)") }
        #expect(findings.contents != nil && findings.digest != nil)
    }

    @Test("an import notices damage to a kept package")
    func noticesDamage() async throws {
        let scene = try await Scene()
        let member = PackageMember(name: "a", format: .raw, length: 5, size: Mebibytes(1))
        let operation = StorageOperation.importDisk(
            scene.volume("disks/new.img"), from: scene.volume("packages/a", number: 2), member: member,
            digest: SHA256Digest(of: "sound".utf8))

        write("wound", to: scene.path("packages/a"))
        #expect(await scene.perform(operation, attempt(5)).cause?.contains("damaged") == true)
        #expect(scene.names().isEmpty)

        write("sound", to: scene.path("packages/a"))
        #expect(await scene.perform(operation, attempt(6)).cause == nil)
    }
}
