package import AgentCore

/// Passes the `ObservedTime` from one run of the agent to the next. Each line has the origin and the end of one stretch.
///
/// The time since the last write counts as a pause. So a crash only delays deletions.
package struct ObservedTimeFile: Sendable {
    private static let interval: Duration = .seconds(60)
    private static let longestLine: Int = 42

    private let directory: DataDirectory
    private var file: String { "\(directory.path)/observed-time" }

    package init(of directory: DataDirectory) { self.directory = directory }

    /// A record that is missing or damaged begins again.
    package func read() -> ObservedTime {
        let bytes: [UInt8]
        do { bytes = try directory.read(file, limit: ObservedTime.mostStretches * Self.longestLine) } catch { return ObservedTime() }
        var stretches: [ObservedTime.Stretch] = []
        for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n") {
            let words: [Substring] = line.split(separator: " ")
            guard words.count == 2, let origin: Int64 = Int64(words[0]), let end: Int64 = Int64(words[1]) else { return ObservedTime() }
            stretches.append(ObservedTime.Stretch(origin: origin, end: end))
        }
        return ObservedTime(stretches) ?? ObservedTime()
    }

    package func write(_ record: ObservedTime) throws(EnvironmentError) {
        let lines: [String] = record.stretches.map { "\($0.origin) \($0.end)\n" }
        try directory.write(Array(lines.joined().utf8), to: file)
    }

    /// Writes the record each minute, and once more when the task is cancelled.
    ///
    /// - Parameter report: receives the error of a write.
    package func keep(_ record: () -> ObservedTime?, report: (EnvironmentError) -> Void) async {
        var isEnding: Bool = false
        while !isEnding {
            do { try await Task.sleep(for: Self.interval) } catch { isEnding = true }
            guard let present: ObservedTime = record() else { continue }
            do throws(EnvironmentError) { try write(present) } catch { report(error) }
        }
    }
}
