package import AgentPorts

extension MemoryUse {
    /// The memory of this system: MemTotal and MemAvailable of proc_meminfo(5).
    ///
    /// - Parameter processes: the folder of proc(5).
    package static func ofThisSystem(processes: String = "/proc") -> MemoryUse? {
        let lines: [Substring] = (SystemFile.text("\(processes)/meminfo") ?? "").split(separator: "\n", maxSplits: 8)
        func kibibytes(_ key: String) -> Int? {
            lines.first { $0.hasPrefix(key) }?.split(separator: " ").dropFirst().first.flatMap { Int($0) }
        }
        return MemoryUse(totalKibibytes: kibibytes("MemTotal:"), availableKibibytes: kibibytes("MemAvailable:"))
    }
}
