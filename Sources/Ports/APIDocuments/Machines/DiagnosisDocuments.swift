package struct DiagnosisDocument: APIObject {
    package enum Verdict: String, CaseIterable, Sendable {
        case bottleneck, clear, incomplete, unknown
    }

    package var vm: String
    package var verdict: String
    package var summary: String
    package var findings: [BottleneckDocument]
    package var unmeasured: [String]
    package var figures: RecentMachineDocument?

    package static let schema: SchemaNotes = SchemaNotes(
        "Diagnosis", "The reason why a virtual machine is slow, by the measurements of the last minute.",
        [
            Field("vm", "The virtual machine's name."),
            Field(
                "verdict", .words(Verdict.allCases.map(\.rawValue)),
                "`incomplete`: no bottleneck in the measured parts. `unknown`: no measurements."),
            Field("summary", "The answer for people. For a bottleneck, it is the first finding with its evidence."),
            Field("findings", "The bottlenecks, the likeliest cause first."),
            Field("unmeasured", "A sentence for each part that the pool could not measure."),
            Field("figures", "The measurements; absent if there are none."),
        ])

    package init(vm: String, verdict: String, summary: String, findings: [BottleneckDocument] = [], unmeasured: [String] = []) {
        self.vm = vm
        self.verdict = verdict
        self.summary = summary
        self.findings = findings
        self.unmeasured = unmeasured
    }
}

package struct BottleneckDocument: APIObject {
    /// In the order of the findings: a cause comes before those that can be its effects.
    package enum Cause: String, CaseIterable, Sendable {
        case diskStalled = "disk-stalled"
        case processorCap = "cpu-cap"
        case diskLimit = "disk-limit"
        case interfaceLimit = "interface-limit"
        case serverBusy = "server-busy"
        case repositoryLoaded = "repository-loaded"
        case domain0Overloaded = "dom0-overloaded"
        case processorsWait = "cpus-wait"
        case guestMemory = "guest-memory"
        case diskBusy = "disk-busy"
        case storageSlow = "storage-slow"
        case droppedPackets = "dropped-packets"
        case processorsBusy = "cpus-busy"
        case oneProcessorBusy = "one-cpu-busy"
    }

    package var cause: String
    package var finding: String
    package var evidence: String
    package var remedy: String

    package static let schema: SchemaNotes = SchemaNotes(
        "Bottleneck", "One cause that slows a virtual machine down.",
        [
            Field("cause", .words(Cause.allCases.map(\.rawValue)), "The code of the cause."),
            Field("finding", "The bottleneck, in one sentence."),
            Field("evidence", "The measurements that explain it."),
            Field("remedy", "The advice."),
        ])

    package init(cause: String, finding: String, evidence: String, remedy: String) {
        self.cause = cause
        self.finding = finding
        self.evidence = evidence
        self.remedy = remedy
    }
}
