import AgentPorts
import Glibc

/// Some of the pieces of an image.
struct PieceSet: Hashable, Sendable {
    static let pieceBytes: Int64 = 4 << 20

    private(set) var members: [Bool]

    init(bytes: Int64, isFull: Bool = false) { members = Array(repeating: isFull, count: Self.count(in: bytes)) }

    /// The pieces in which a file has data. All pieces if there is no file, or if it does not know its holes.
    init(dataOf file: OpenFile?, bytes: Int64, _ stop: StopSign) throws(StorageStop) {
        self.init(bytes: bytes, isFull: file == nil)
        var offset: Int64 = 0
        while let data: Range<Int64> = try file?.nextData(from: offset, before: bytes) {
            try stop.check()
            insert(data)
            offset = Int64(Self.count(in: data.upperBound)) * Self.pieceBytes
        }
    }

    static func count(in bytes: Int64) -> Int { bytes > 0 ? Int((bytes - 1) / pieceBytes) + 1 : 0 }

    /// Adds each piece that has one of these bytes.
    mutating func insert(_ bytes: Range<Int64>) {
        guard !bytes.isEmpty else { return }
        for index in (Int(bytes.lowerBound / Self.pieceBytes)..<Self.count(in: bytes.upperBound)).clamped(to: members.indices) {
            members[index] = true
        }
    }
}

/// The pieces of an image that have data, and those that differ from the base.
struct PieceSurvey {
    let data: PieceSet
    let tracking: ChangeTracking
    private var comparison: (base: BaseRecord, changed: PieceSet)?

    init(data: PieceSet, tracking: ChangeTracking) {
        self.data = data
        self.tracking = tracking
    }

    init(data: PieceSet, changed: PieceSet, since base: BaseRecord) {
        self.init(data: data, tracking: .compared)
        comparison = (base, changed)
    }

    /// See `CapturedImage.stamps`.
    func stamps(bytes: Int64) -> [Int64] {
        let new = Int64.random(in: BaseRecord.stampRange)
        guard let (base, changed) = comparison else { return data.members.map { $0 ? new : 0 } }
        // After a resize, the piece at the shorter end has another length.
        let comparable = base.bytes == bytes ? base.stamps.count : Int(min(base.bytes, bytes) / PieceSet.pieceBytes)
        return data.members.indices.map { index in
            guard data.members[index] else { return 0 }
            return index < comparable && !changed.members[index] && base.stamps[index] != 0 ? base.stamps[index] : new
        }
    }
}

/// The stamps of a base, in a JSON file. A record that is missing or damaged only costs reads.
struct BaseRecord: Codable, Hashable, Sendable {
    static let stampRange: Range<Int64> = 1_000..<(1 << 41)
    /// A base that no backup has renewed for this time only takes space.
    static let life: Duration = .seconds(40 * 24 * 3_600)
    /// Enough for a disk of 64 TiB.
    private static let limit: Int64 = 384 << 20

    /// Names the base in the state that it had when it got these stamps.
    let proof: String
    let bytes: Int64
    let stamps: [Int64]

    static func name(for base: String) -> String { "\(base).json" }

    static func read(for base: String, in folder: OpenFolder) throws(StorageStop) -> BaseRecord? {
        guard let status = try folder.status(of: name(for: base)), status.isFile, status.bytes <= limit,
            let text = try folder.read(name(for: base), limit: Int(status.bytes))
        else { return nil }
        return decode(text)
    }

    static func decode(_ text: [UInt8]) -> BaseRecord? {
        guard let record = SmallDocument.decode(Self.self, text), record.bytes > 0, record.stamps.count == PieceSet.count(in: record.bytes),
            record.stamps.allSatisfy({ $0 == 0 || stampRange.contains($0) })
        else { return nil }
        return record
    }

    /// Half a record is no JSON, so it needs no draft.
    func write(for base: String, in folder: OpenFolder) throws(StorageStop) {
        try folder.write(SmallDocument.encode(self), to: Self.name(for: base))
        try folder.sync()
    }
}
