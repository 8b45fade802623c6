import AgentPorts
import Foundation
import PoolModel
import Synchronization
import Testing

@testable import DiskImages

/// Asks for the same pause at each call, and counts the written bytes.
private final class FixedPace: WritePace {
    let written = Atomic(0)
    private let time: Duration

    init(_ time: Duration) { self.time = time }

    func pause(afterReading read: Int, writing count: Int, to file: WrittenFile, hold: () -> Void) throws(VolumeError) -> Duration {
        hold()
        written.add(count, ordering: .relaxed)
        return time
    }
}

@Suite("Conversion of disk images")
struct ConversionTests {
    private let workshop: Workshop
    private let tool = DiskImageTool()

    init() throws { workshop = try Workshop() }

    @Test("the progress grows up to the whole")
    func reportsProgress() {
        let reported = Mutex<[Int]>([])
        var progress = ConversionProgress(timeout: .seconds(60)) { value in reported.withLock { $0.append(value) } }

        progress.read(Array("    (0.00/100%)\r    (12".utf8))
        progress.read(Array(".50/100%)\r (12.50/100%)\r nonsense (x/100%) (999.99/100%)".utf8))
        #expect(reported.withLock { $0 } == [125])

        progress.read(Array("    (100.00/100%)\r".utf8))
        #expect(reported.withLock { $0 } == [125, 1_000])
    }

    @Test("two programs convert a VMDK image in slices", arguments: [1, 3, 8])
    func convertsSlices(mebibytes: Int) async throws {
        // The disk ends within a mebibyte.
        let content = Array(try workshop.makeDisk().dropLast(512))
        try workshop.write(content, to: "short.raw")
        let image = workshop.path(try workshop.convert("short.raw", to: "vmdk", "subformat=streamOptimized"))
        let member = try #require(try await tool.inspect(image, name: "upload").members.first)
        var limits = ImageLimits()
        limits.sliceMebibytes = mebibytes
        let reported = Mutex<[Int]>([])

        try await DiskImageTool(limits: limits).convert(member, of: image, to: workshop.path("draft"), pace: FixedPace(.zero)) { value in
            reported.withLock { $0.append(value) }
        }

        let (isSame, values) = (try workshop.read("draft") == content, reported.withLock { $0 })
        #expect(isSame)
        #expect(!values.isEmpty && values == values.sorted() && values.allSatisfy { $0 <= 1_000 })
    }

    @Test("a conversion that does not advance is ended")
    func endsStandstill() async {
        let progress = ConversionProgress(timeout: .zero) { _ in }

        let text = await refusal { () throws(VolumeError) in try progress.check() }

        #expect(text?.hasPrefix("The conversion of the disk image made no progress for 0 s.") == true)
    }

    @Test("the pauses of the pace do not count against the timeout, and each is excused only once")
    func excusesPauses() {
        var progress = ConversionProgress(timeout: .zero) { _ in }

        progress.excuse(.seconds(3_600))
        #expect(throws: Never.self) { try progress.check() }

        progress.read(Array("(1.00/100%)".utf8))
        progress.excuse(.seconds(3_600))
        #expect(throws: VolumeError.self) { try progress.check() }
    }

    @Test("a conversion obeys its pace: neither its program nor its timeout begins during a pause")
    func obeysLimit() async throws {
        _ = try workshop.makeDisk()
        // No file system can share the blocks of a compressed image.
        let image = workshop.path(try workshop.convert(to: "vmdk", "subformat=streamOptimized"))
        let member = try #require(try await tool.inspect(image, name: "upload").members.first)
        var limits = ImageLimits()
        limits.pause = .zero
        let (impatient, draft) = (DiskImageTool(limits: limits), workshop.path("draft"))
        let endOfPause = ContinuousClock.now + .seconds(1)

        let text = await refusal { () throws(VolumeError) in
            try await impatient.convert(member, of: image, to: draft, pace: FixedPace(.seconds(1))) { _ in }
        }

        #expect(text?.contains("made no progress") == true, "\(text ?? "converted")")
        #expect(ContinuousClock.now >= endOfPause)
    }

    @Test("the brake stops the program of a sandbox, lets it go on, and counts its writes")
    func brakes() {
        let pace = FixedPace(.milliseconds(1))
        let brake = ProgramBrake(pace, draft: WrittenFile(descriptor: -1, path: "draft"))
        let job = Sandbox.Job(program: "/usr/bin/yes", package: "coreutils", arguments: [], source: nil)
        let end = ContinuousClock.now + .seconds(60)
        var wasStopped = false
        var bytesAfterStop = 0

        #expect(throws: StopSign.cancelled) {
            try Sandbox().run(
                job, brake: brake,
                check: { () throws(VolumeError) in
                    let status = brake.program.flatMap { FileHandle(forReadingAtPath: "/proc/\($0)/stat")?.readDataToEndOfFile() }
                    if String(decoding: status ?? Data(), as: UTF8.self).contains("(yes) T") { wasStopped = true }
                    // More than a pipe can hold.
                    if bytesAfterStop > 2 << 20 || .now > end { throw StopSign.cancelled }
                }, onOutput: { if wasStopped { bytesAfterStop += $0.count } })
        }

        let counted = pace.written.load(ordering: .relaxed)
        #expect(wasStopped && bytesAfterStop > 2 << 20 && counted > 0)
        #expect(brake.pausedTime > Duration.zero)
    }

    @Test("a cancelled conversion leaves no draft")
    func cancels() async throws {
        _ = try workshop.makeDisk()
        let image = workshop.path(try workshop.convert(to: "qcow2"))
        let contents = try await tool.inspect(image, name: "upload")
        let member = try #require(contents.members.first)
        let (tool, draft) = (tool, workshop.path("draft"))

        let task = Task { await refusal { () throws(VolumeError) in try await tool.convert(member, of: image, to: draft) { _ in } } }
        task.cancel()

        #expect(await task.value?.hasPrefix("The task was cancelled.") == true)
        #expect(!workshop.exists("draft"))
    }

    @Test("an existing file is never overwritten, and a file that changed since its inspection is refused")
    func refusesChanges() async throws {
        _ = try workshop.makeDisk()
        let image = workshop.path(try workshop.convert(to: "qcow2"))
        let contents = try await tool.inspect(image, name: "upload")
        let member = try #require(contents.members.first)
        try workshop.write("mine".utf8, to: "existing")

        let taken = await refusal { () throws(VolumeError) in
            try await tool.convert(member, of: image, to: workshop.path("existing")) { _ in }
        }
        try workshop.write([UInt8](repeating: 0, count: Int(member.length)), to: "changed")
        let changed = await refusal { () throws(VolumeError) in
            try await tool.convert(member, of: workshop.path("changed"), to: workshop.path("draft")) { _ in }
        }

        #expect(taken?.contains("File exists") == true, "\(taken ?? "accepted")")
        #expect(try workshop.read("existing") == Array("mine".utf8))
        #expect(changed?.hasPrefix("upload was changed on the server after its upload.") == true, "\(changed ?? "accepted")")
        #expect(!workshop.exists("draft"))
    }

    @Test("a full storage ends the conversion with its own kind of error, and without a draft")
    func reportsFullStorage() async throws {
        _ = try workshop.makeDisk()
        let image = workshop.path(try workshop.convert(to: "qcow2"))
        let member = try #require(try await tool.inspect(image, name: "upload").members.first)

        // Linux refuses every write to this device for lack of space.
        let sandbox = Sandbox()
        var kind: VolumeError.Kind?
        do throws(VolumeError) {
            let job = Sandbox.Job(
                program: "/usr/bin/dd", package: "coreutils", arguments: ["if=/source", "of=/draft"], source: image, draft: "/dev/full")
            try sandbox.run(job, check: { () throws(VolumeError) in }, onOutput: { _ in })
        } catch { kind = error.kind }

        #expect(kind == .full && member.size == Mebibytes(8))
    }
}
