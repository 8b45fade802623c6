import AgentPorts
import APIClient
import APIDocuments
import SelfTestGuest

/// The reason why a check has not passed.
struct Finding: Error, Sendable {
    var status: SelfTestCheckDocument.Status = .failed
    let code: String
    let cause: String
    let remedy: RemedyDocument

    init(_ code: String, _ cause: String, remedy: RemedyDocument, status: SelfTestCheckDocument.Status = .failed) {
        self.code = code
        self.cause = cause
        self.remedy = remedy
        self.status = status
    }

    init(_ code: String, _ cause: String, remedy: String, status: SelfTestCheckDocument.Status = .failed) {
        self.init(code, cause, remedy: RemedyDocument(text: remedy), status: status)
    }

    /// - Parameter code: names a refusal or a failed task. A fault of the guest has a code of its own.
    init(_ error: any Error, code: String) {
        switch error {
        case let finding as Finding: self = finding
        case let failure as GuestFailure: self = Self.of(failure)
        case let failure as TaskFailure: self = Finding(code, failure.cause, remedy: failure.remedy ?? Self.usualRemedy)
        case ClientError.problem(let problem): self = Finding(code, problem.detail, remedy: problem.remedy ?? Self.usualRemedy)
        case let failure as ClientError: self = Finding(code, failure.message, remedy: Self.usualRemedy)
        default: self = Finding(code, "The check has ended with an unexpected error (\(error)).", remedy: Self.remedyOfBug)
        }
    }

    static let usualRemedy: RemedyDocument = RemedyDocument(
        text: "Look for the cause in the alerts and the events, and in the journal of the server's agent.",
        commandLine: "Look for the cause with `ovm alert ls`, and with `ovm doctor` and `journalctl -u ovm-agent` on the server.")
    private static let remedyOfBug: String = "Report this as a bug in ovm."

    private static func of(_ failure: GuestFailure) -> Finding {
        switch failure {
        case .silent(let console):
            Finding(
                "guest-silent", "The guest does not answer on its console." + (console.map { " \($0.cause)" } ?? ""),
                remedy: "Look for a crash of the guest with `xl dmesg`, and for storage that hangs with `dmesg`, on that server.")
        case .noDisk, .diskError:
            Finding(
                "disk-failed", failure == .noDisk ? "The guest does not see its disk." : "The guest got an I/O error from its disk.",
                remedy: remedyOfDisk)
        case .unsoundDisk: wrongBytes("The guest's disk has other bytes than the guest has written.")
        case .noInterface:
            Finding("no-interface", "The guest does not see its network interface.", remedy: usualRemedy)
        case .unreadable:
            Finding(
                "guest-unreadable", "The guest's answer cannot be read.", remedy: "Check that all servers have the same version of ovm.")
        }
    }

    static let remedyOfDisk: String = "Check that the storage has free space and is writable. `dmesg` on that server names the error."

    static func wrongBytes(_ cause: String) -> Finding {
        Finding(
            "wrong-bytes", cause,
            remedy: """
                Put no data on this storage yet. Check that all servers use the same storage and not a replica, and that no cache on the \
                way confirms a write before it is stored.
                """)
    }
}

/// A task that has failed, or has not ended in time.
struct TaskFailure: Error, Sendable {
    let cause: String
    let remedy: RemedyDocument?
}
