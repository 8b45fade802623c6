import APIDocuments
import PoolModel

/// The facts about the virtual machine of a diagnosis.
struct Patient: Sendable {
    let id: UInt64
    let name: String
    var status: MachineStatus
    /// The devices of its disks, without CD drives. Nil if they are unknown.
    var disks: [String]?
    var hasInterfaces: Bool
}

/// Decides why a virtual machine is slow. docs/how-to/slow-machines.md lists the thresholds.
struct Diagnosis {
    private let patient: Patient
    private let usage: RecentUsageDocument
    private let figures: RecentMachineDocument?

    /// - Parameter usage: only the figures that the reader may see.
    init(of patient: Patient, in usage: RecentUsageDocument) {
        self.patient = patient
        self.usage = usage
        figures = usage.machines.first { $0.id == patient.id }
    }

    /// Whether the figures of other servers can change the result.
    var hasSlowDisk: Bool { figures?.disks.contains { $0.isSlow && $0.repository != nil } ?? false }

    var document: DiagnosisDocument {
        guard patient.status == .running || patient.status == .migrating else {
            return answer(.unknown, "\(patient.name) has the status \(patient.status.rawValue). A diagnosis needs a running machine.")
        }
        guard let figures else {
            guard let silent: String = usage.missing.first else {
                return answer(.unknown, "The pool has no recent measurements of \(patient.name). Try again in 30 seconds.")
            }
            return answer(.unknown, "Server \(silent) sends no measurements. Its agent does not answer, or is of an older release.")
        }
        let server: RecentServerDocument? = usage.servers.first { $0.name == figures.server }
        let findings: [BottleneckDocument] = Bottlenecks(machine: figures, server: server, repositories: usage.repositories).all
        let gaps: [String] = unmeasured(figures, server)
        var document: DiagnosisDocument
        if let first: BottleneckDocument = findings.first {
            document = answer(.bottleneck, "\(first.finding) \(first.evidence)")
        } else if gaps.isEmpty {
            document = answer(.clear, "The pool sees no bottleneck of \(patient.name) in the last minute.")
        } else {
            document = answer(
                .incomplete, "The pool sees no bottleneck in the measured parts of \(patient.name), but it could not measure all.")
        }
        document.findings = findings
        // Most guests never report their memory, and the pool cannot change that. So this gap leaves the verdict as it is.
        let memory: String = "The guest does not report its use of memory. The guest tools of XCP-ng or XenServer would do that."
        document.unmeasured = figures.guestMemory == nil ? gaps + [memory] : gaps
        document.figures = figures
        return document
    }

    private func answer(_ verdict: DiagnosisDocument.Verdict, _ summary: String) -> DiagnosisDocument {
        DiagnosisDocument(vm: patient.name, verdict: verdict.rawValue, summary: summary)
    }

    private func unmeasured(_ figures: RecentMachineDocument, _ server: RecentServerDocument?) -> [String] {
        var gaps: [String] = []
        if figures.waitingProcessors == nil { gaps.append("The time that its CPUs wait is unknown.") }
        let timed: [String] = figures.disks.filter { $0.waitingRequests != nil }.map(\.name)
        if let untimed: [String] = patient.disks?.filter({ !timed.contains($0) }) {
            let reason: String = "The server cannot time an emulated disk, or one that QEMU serves."
            if !untimed.isEmpty { gaps.append("The latency of \(untimed.joined(separator: ", ")) is unknown. \(reason)") }
        } else {
            gaps.append("The list of its disks is unknown, because its vm.cfg cannot be read.")
        }
        if patient.hasInterfaces, figures.droppedPackets == nil { gaps.append("The number of its dropped packets is unknown.") }
        if server?.domain0Processors == nil || server?.domain0Memory == nil {
            gaps.append("The load of Domain-0 on \(figures.server) is unknown.")
        }
        if hasSlowDisk, !usage.missing.isEmpty {
            gaps.append("The load that \(usage.missing.joined(separator: ", ")) put on the storage is unknown.")
        }
        return gaps
    }
}
