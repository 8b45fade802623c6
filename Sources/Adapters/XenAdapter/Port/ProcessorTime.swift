import Glibc
import ServerEnvironment

/// The CPUs of Domain-0, by /proc/stat. The time that Xen gives to guests instead of Domain-0 is not idle.
enum ProcessorTime {
    static var processors: Int { max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))) }

    /// Waits for `BuildQueue.window`, and returns the idle time meanwhile in thousandths of one CPU. 0 if it is unknown.
    static func observeIdle() async -> Int {
        let start = ContinuousClock.now
        guard let before = SystemFile.text("/proc/stat").flatMap(idleTime) else { return 0 }
        do { try await Task.sleep(for: BuildQueue.window) } catch { return 0 }
        guard let after = SystemFile.text("/proc/stat").flatMap(idleTime) else { return 0 }
        return Int((after - before) / (.now - start) * 1_000)
    }

    /// The sum of `idle` and `iowait` of all CPUs since the boot. The first line of /proc/stat has them in hundredths of a second.
    static func idleTime(in statistics: String) -> Duration? {
        let times = statistics.prefix { $0 != "\n" }.split(separator: " ").compactMap { Int64($0) }
        return times.count < 5 ? nil : .milliseconds((times[3] + times[4]) * 10)
    }
}
