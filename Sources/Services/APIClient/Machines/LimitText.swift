import APIDocuments

/// The limits of a virtual machine in words.
enum LimitText {
    /// One entry for each limit.
    static func parts(of limits: LimitsDocument?) -> [String] {
        let parts: [String?] = [
            limits?.cpuCap.map { "CPU cap \($0) %" }, limits?.cpuWeight.map { "CPU weight \($0)" },
            limits?.diskIOPS.map { "each disk \($0) requests/s" }, limits?.diskMiBPerSecond.map { "each disk \($0) MiB/s" },
            limits?.interfaceMbps.map { "each interface \($0) Mb/s" },
        ]
        return parts.compactMap { $0 }
    }

    /// The limits after a change.
    static func summary(of limits: LimitsDocument?) -> String {
        let all: [String] = parts(of: limits)
        return all.isEmpty ? "no limits" : "limits: \(all.joined(separator: ", "))"
    }
}
