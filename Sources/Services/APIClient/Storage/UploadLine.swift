/// The progress of an upload on standard error. On a terminal, it is one line that is updated. Otherwise, it is a line from time to time.
package struct UploadLine: Hashable, Sendable {
    private struct Sample: Hashable, Sendable {
        let time: Duration
        let bytes: Int64
    }

    private let name: String
    private let length: Int64
    private let isTerminal: Bool
    /// The progress in the last seconds, for the rate.
    private var samples: [Sample] = []
    private var shownAt: Duration?
    private var shownCause: String?
    /// The time since which nothing can be sent.
    private var waitingSince: Duration?
    private var isDrawn = false

    /// The rate is an average over this time.
    private static let window = Duration.seconds(10)
    /// A shorter pause is not explained.
    private static let timeout = Duration.seconds(1)
    private static let terminalPause = Duration.milliseconds(200)
    private static let plainPause = Duration.seconds(30)
    /// Moves the cursor to the beginning of the line and clears the line.
    private static let erase = "\r\u{1B}[K"

    /// - Parameter length: the length of the file in bytes.
    package init(_ name: String, length: Int64, isTerminal: Bool) {
        self.name = name
        self.length = length
        self.isTerminal = isTerminal
    }

    /// Returns the text to write after a step; nil for none.
    ///
    /// - Parameter elapsed: the time since the command began.
    package mutating func text(of step: VolumeUpload.Step, after elapsed: Duration) -> String? {
        if case .waiting(let cause) = step {
            let since = waitingSince ?? elapsed
            waitingSince = since
            // A cause gets a line of its own, so that it stays visible.
            guard elapsed - since >= Self.timeout, cause != shownCause else { return nil }
            (shownCause, samples) = (cause, [])
            return (isTerminal ? Self.erase : "") + TextTable.printable("\(name): \(cause)") + "\n"
        }
        waitingSince = nil
        if case .sending(let bytes) = step { record(bytes, at: elapsed) }
        let pause = isTerminal ? Self.terminalPause : Self.plainPause
        guard elapsed - (shownAt ?? .zero) >= pause else { return nil }
        shownAt = elapsed
        shownCause = nil
        isDrawn = isTerminal
        let line = TextTable.printable("\(name): \(words(for: step))")
        return isTerminal ? Self.erase + line : line + "\n"
    }

    /// Returns the text that clears the line; nil if there is nothing to clear.
    package mutating func end() -> String? {
        defer { isDrawn = false }
        return isDrawn ? Self.erase : nil
    }

    private mutating func record(_ bytes: Int64, at time: Duration) {
        samples.append(Sample(time: time, bytes: bytes))
        while samples.count > 2, time - samples[1].time >= Self.window { samples.removeFirst() }
    }

    private func words(for step: VolumeUpload.Step) -> String {
        switch step {
        case .hashing(let bytes): "computing the checksum, \(part(bytes))"
        case .sending(let bytes): part(bytes) + pace(at: bytes)
        case .completing: "all bytes have arrived, and the server is finishing the upload"
        case .waiting(let cause): cause
        }
    }

    /// `1.2 GiB of 4 GiB, 30%`
    private func part(_ bytes: Int64) -> String {
        "\(QuantityText.bytes(bytes)) of \(QuantityText.bytes(length)), \(Int(Double(bytes) / Double(max(length, 1)) * 100))%"
    }

    /// `, 110 MiB/s, 26 s left`; empty while the rate is unknown.
    private func pace(at bytes: Int64) -> String {
        guard let first = samples.first, let last = samples.last, last.bytes > first.bytes, last.time > first.time else { return "" }
        let seconds = (last.time - first.time) / .seconds(1)
        let rate = Double(last.bytes - first.bytes) / seconds
        return ", \(QuantityText.bytes(Int64(rate)))/s, \(Self.time(seconds: Int64((Double(length - bytes) / rate).rounded()))) left"
    }

    private static func time(seconds: Int64) -> String {
        switch seconds {
        case ..<120: "\(seconds) s"
        case ..<7_200: "\(seconds / 60) min"
        default: "\(seconds / 3_600) h \(seconds % 3_600 / 60) min"
        }
    }
}
