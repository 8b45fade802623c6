import AgentPorts

/// Reads the progress that `qemu-img convert -p` prints, such as `    (12.00/100%)`. Ends a conversion that does not advance.
struct ConversionProgress {
    private static let longest = 64

    private let timeout: Duration
    private let report: (Int) -> Void
    private var advanced = ContinuousClock.now
    private var excused: Duration = .zero
    private var permille = 0
    /// The beginning of a number whose end has not arrived.
    private var text: [UInt8] = []

    /// - Parameter timeout: the longest time without progress.
    init(timeout: Duration, report: @escaping (Int) -> Void) {
        self.timeout = timeout
        self.report = report
    }

    mutating func read(_ part: some Sequence<UInt8>) {
        for byte in part {
            switch byte {
            case UInt8(ascii: "("): text = []
            case UInt8(ascii: "/"): advance(to: Self.permille(text))
            default: if text.count < Self.longest { text.append(byte) }
            }
        }
    }

    /// - Parameter pauses: the sum of all pauses that the agent has ordered until now. They do not count against the timeout.
    mutating func excuse(_ pauses: Duration) {
        advanced += pauses - excused
        excused = pauses
    }

    func check() throws(VolumeError) {
        guard ContinuousClock.now < advanced + timeout else {
            throw VolumeError(
                .other,
                "The conversion of the disk image made no progress for \(timeout.components.seconds) s. Check the storage, then try again."
            )
        }
    }

    private mutating func advance(to value: Int?) {
        guard let value, value > permille else { return }
        permille = value
        advanced = .now
        report(value)
    }

    /// Returns the thousandths of a percentage with two decimals.
    private static func permille(_ text: [UInt8]) -> Int? {
        let parts = text.split(separator: UInt8(ascii: "."))
        guard parts.count == 2, parts[1].count == 2, let whole = Int(String(decoding: parts[0], as: UTF8.self)),
            let fraction = Int(String(decoding: parts[1], as: UTF8.self)), (0...100).contains(whole), (0...99).contains(fraction)
        else { return nil }
        return min(1_000, whole * 10 + fraction / 10)
    }
}
