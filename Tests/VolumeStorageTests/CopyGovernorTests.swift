import Glibc
import PoolModel
import Testing

@testable import VolumeStorage

/// A storage with one queue, a copy, and a guest that writes 200 times a second. Its request waits for the piece that is on its way.
private struct StorageModel {
    var governor = CopyGovernor()
    var now = MonotonicInstant.zero
    /// The guest's mean latency without a copy, in microseconds.
    var usual: Int
    let bytesPerSecond: Int
    /// Above zero, many requests are very slow by themselves.
    var unrest = 0.0
    private var seed: UInt64

    init(usual: Int, mebibytesPerSecond: Int, seed: UInt64) {
        self.usual = usual
        bytesPerSecond = mebibytesPerSecond << 20
        self.seed = seed
    }

    private mutating func random() -> Double {
        seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return Double(seed >> 11) / Double(1 << 53)
    }

    /// Returns the guest's 99th percentile in microseconds, and the copy's speed in MiB per second.
    @discardableResult
    mutating func run(seconds: Int, isCopying: Bool = true) -> (slow: Double, speed: Double) {
        var latencies: [Double] = []
        var speeds = 0.0
        for _ in 0..<seconds * 40 {
            let gear = governor.gear
            let piece = Duration.seconds(1) * gear.pieceBytes / bytesPerSecond
            let isWorking = isCopying && governor.restLeft(at: now) == .zero
            let share = isWorking ? piece / (piece + gear.pause(after: gear.pieceBytes, in: piece)) : 0
            var sum = 0.0
            for _ in 0..<5 {
                // One request of 200 is slow by itself.
                var latency = Double(usual) * (0.5 + random()) * (random() < 0.005 ? 5 : 1)
                if unrest > 0 { latency /= pow(1 - random(), unrest) }
                if random() < share { latency += (piece / .microseconds(1)) * (random() + (gear.overlaps ? 1 : 0)) }
                latencies.append(latency)
                sum += latency
            }
            speeds += share * Double(bytesPerSecond >> 20)
            note([CopyGovernor.Reading(gauge: "guest", operations: 5, time: .microseconds(Int(sum)))])
        }
        return (latencies.sorted()[latencies.count * 99 / 100], speeds / Double(seconds * 40))
    }

    mutating func note(_ readings: [CopyGovernor.Reading], wallOffset: Int64 = 0) {
        let end = now + .milliseconds(25)
        governor.note(readings, from: now, to: end, wall: PoolTime(milliseconds: end.nanoseconds / 1_000_000 + wallOffset))
        now = end
    }
}

@Suite("The governor of copies")
struct CopyGovernorTests {
    /// An SSD, a file server behind 1 Gbit/s, and a mirror of hard disks.
    static let storages = [(500, 1_000), (2_000, 110), (8_000, 150)]

    @Test("beside a copy, a guest's 99th percentile is at most twice as high, and the copy stays quick", arguments: storages, 1...3)
    func protectsGuest(storage: (Int, Int), seed: Int) {
        var alone = StorageModel(usual: storage.0, mebibytesPerSecond: storage.1, seed: UInt64(seed))
        var beside = alone

        let without = alone.run(seconds: 60, isCopying: false)
        let with = beside.run(seconds: 60)

        #expect(with.slow <= 2 * without.slow, "\(with) against \(without)")
        #expect(with.speed >= Double(storage.1) / 3, "\(with)")
    }

    @Test("beside guests that do nothing, a copy soon has the fastest gear, and never rests")
    func runsFreely() {
        var model = StorageModel(usual: 0, mebibytesPerSecond: 1, seed: 1)

        for window in 0..<400 {
            model.note([])
            #expect(model.governor.restLeft(at: model.now) == .zero)
            if window >= 20 { #expect(model.governor.gear == .fastest) }
        }
    }

    @Test("a copy gets its speed back after the guests have made the storage slow by themselves", arguments: 1...3)
    func followsOwnLoad(seed: Int) {
        var model = StorageModel(usual: 1_000, mebibytesPerSecond: 500, seed: UInt64(seed))
        model.run(seconds: 20)

        model.usual = 20_000
        model.run(seconds: 20)

        #expect(model.run(seconds: 20).speed > 400)
    }

    @Test("the outliers of restless storage do not keep a copy at its least speed", arguments: 1...3)
    func toleratesOutliers(seed: Int) {
        var model = StorageModel(usual: 8_000, mebibytesPerSecond: 150, seed: UInt64(seed))
        model.unrest = 0.7

        #expect(model.run(seconds: 60).speed > 48)
    }

    @Test("the smallest piece grows on storage that needs long for each request, and shrinks again")
    func keepsLeastSpeed() {
        var bound = QueueBound()

        for _ in 0..<160 { bound.notePiece(of: bound.leastPieceBytes, in: .milliseconds(20)) }
        #expect(bound.leastPieceBytes == 512 << 10)
        for _ in 0..<160 { bound.notePiece(of: bound.leastPieceBytes, in: .milliseconds(1)) }
        #expect(bound.leastPieceBytes == 128 << 10)
    }

    @Test("guests that always suffer leave a copy most of the time, and its least speed")
    func neverStarves() {
        var model = StorageModel(usual: 0, mebibytesPerSecond: 1, seed: 1)
        var resting = 0

        for _ in 0..<4_000 {
            let isResting = model.governor.restLeft(at: model.now) > .zero
            if isResting { resting += 1 }
            model.note([CopyGovernor.Reading(gauge: "guest", operations: 1, time: .milliseconds(isResting ? 1 : 500))])
        }

        let gear = model.governor.gear
        #expect(gear == .gentlest && resting < 400)
        #expect(gear.pause(after: 1 << 20, in: .milliseconds(10)) == .microseconds(52_500))
        #expect(gear.pause(after: 1 << 20, in: .seconds(1)) == .zero)
    }

    @Test("the copies of all servers rest at the same time of day", arguments: [0, 1_225, 4_900] as [Int64])
    func restsTogether(offset: Int64) {
        var model = StorageModel(usual: 0, mebibytesPerSecond: 1, seed: 1)
        var ends: Set<Int64> = []

        for window in 0..<800 {
            model.note([CopyGovernor.Reading(gauge: "guest", operations: 1, time: .milliseconds(1))], wallOffset: offset)
            let left = model.governor.restLeft(at: model.now)
            if window > 40, left > .zero { ends.insert(((model.now + left).nanoseconds / 1_000_000 + offset) % 5_000) }
        }

        #expect(ends == [400])
    }

    @Test("a copy that no guest feels seldom rests, and rests soon after a guest has felt it")
    func restsRarely() {
        var model = StorageModel(usual: 0, mebibytesPerSecond: 1, seed: 1)
        func rests(within seconds: Int, latency: Duration) -> Int {
            (0..<seconds * 40).count { _ in
                model.note([CopyGovernor.Reading(gauge: "guest", operations: 1, time: latency)])
                return model.governor.restLeft(at: model.now) == CopyGovernor.restTime
            }
        }

        _ = rests(within: 21, latency: .milliseconds(1))

        #expect(rests(within: 60, latency: .milliseconds(1)) == 3)
        #expect(rests(within: 7, latency: .milliseconds(50)) == 1)
    }

    @Test("a piece grows while the storage is quick, and shrinks when it takes long")
    func boundsQueue() {
        var bound = QueueBound()

        for _ in 0..<100 { bound.notePiece(of: bound.pieceBytes, in: .milliseconds(5)) }
        #expect(bound.pieceBytes == 8 << 20)
        for piece in 1...100 { bound.notePiece(of: bound.pieceBytes, in: .milliseconds(piece % CopyLane.piecesOfFlush == 0 ? 900 : 5)) }
        #expect(bound.pieceBytes == 1 << 20)
    }
}
