import AgentPorts
import Dispatch
import PoolModel
import Synchronization
import SystemBasics

/// Lets `qemu-img` write the disk of one image into a draft.
///
/// QEMU decompresses a VMDK image on one processor, which is slower than most disks. So two programs convert such a disk, slice by slice.
final class ImageConversion: Sendable {
    /// A part of the disk, in bytes. The last one has no length, because only QEMU knows the exact size of the disk.
    struct Slice: Hashable {
        var offset: Int64 = 0
        var length: Int64?
    }

    private struct State {
        /// The finished part of each slice that was begun, from 0 to 1,000.
        var permilles: [Int] = []
        var reported: ContinuousClock.Instant?
        var failure: VolumeError?
    }

    /// The data of a disk is often at its beginning. With more slices than programs, both programs still get work.
    private static let mostSlices = 16

    private let slices: [Slice]
    private let job: @Sendable (Slice) -> Sandbox.Job
    private let draft: DraftFile
    private let pace: (any WritePace)?
    private let timeout: Duration
    private let report: @Sendable (Int) -> Void
    private let state = Mutex(State())

    /// - Parameters:
    ///   - pace: for the writes of all programs together.
    ///   - report: called at most once a second, with the finished part from 0 to 1,000.
    init(
        _ member: PackageMember, of path: String, to draft: DraftFile, pace: (any WritePace)?, _ limits: ImageLimits,
        report: @escaping @Sendable (Int) -> Void
    ) {
        let count = member.format == .vmdk ? min(max(1, member.size.count / limits.sliceMebibytes), Self.mostSlices) : 1
        let length = Int64(member.size.count / count) << 20
        slices = (0..<count).map { Slice(offset: Int64($0) * length, length: $0 == count - 1 ? nil : length) }
        job = { .convert($0, of: member, in: path, to: draft.path) }
        self.draft = draft
        self.pace = pace
        timeout = limits.timeout(forDiskOf: member.size.count)
        self.report = report
    }

    /// Returns when all programs have ended.
    func run(in sandbox: Sandbox, _ stop: StopSign) throws(VolumeError) {
        let others = DispatchGroup()
        if slices.count > 1 {
            others.enter()
            let isStarted = SystemThread.start(name: "ovm.convert") {
                self.convertSlices(in: sandbox, stop)
                others.leave()
            }
            // Without a second thread, this one converts all slices.
            if !isStarted { others.leave() }
        }
        convertSlices(in: sandbox, stop)
        others.wait()
        try checkFailure()
    }

    private func convertSlices(in sandbox: Sandbox, _ stop: StopSign) {
        do throws(VolumeError) {
            while let number = beginSlice() {
                // The other program may have used up the pace.
                let pause: Duration = try pace?.pause(afterReading: 0, writing: 0, to: draft.written, hold: {}) ?? .zero
                try stop.wait(for: pause) { () throws(VolumeError) in try checkFailure() }
                var progress = ConversionProgress(timeout: timeout) { self.advance(number, to: $0) }
                let brake: ProgramBrake? = pace.map { ProgramBrake($0, draft: draft.written) }
                try sandbox.run(
                    job(slices[number]), brake: brake,
                    check: { () throws(VolumeError) in
                        try stop.check()
                        try checkFailure()
                        progress.excuse(brake?.pausedTime ?? Duration.zero)
                        try progress.check()
                    }, onOutput: { progress.read($0) })
                advance(number, to: 1_000)
            }
        } catch {
            state.withLock { $0.failure = $0.failure ?? error }
        }
    }

    /// Returns the number of the next slice. Nil if there is nothing more to do.
    private func beginSlice() -> Int? {
        state.withLock { state in
            guard state.failure == nil, state.permilles.count < slices.count else { return nil }
            state.permilles.append(0)
            return state.permilles.count - 1
        }
    }

    private func advance(_ slice: Int, to permille: Int) {
        state.withLock { state in
            state.permilles[slice] = permille
            let now = ContinuousClock.now
            if let reported = state.reported, now < reported + .seconds(1) { return }
            state.reported = now
            report(state.permilles.reduce(0, +) / slices.count)
        }
    }

    private func checkFailure() throws(VolumeError) {
        if let failure = state.withLock(\.failure) { throw failure }
    }
}
