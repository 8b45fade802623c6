import AgentPorts
import APIDocuments
package import Logging
import NIOConcurrencyHelpers
import PoolModel

/// The record of who did what, in the log of the agent that answers the request. Only that agent knows the client's address.
///
/// Each record is one line with fields such as `account=operator/anna`. A value has no space, no line break and no `=`, so nothing from
/// outside can forge a field or a line.
///
/// It uses a lock and is not an actor. So callers can stay on the event loop of their connection.
package final class AuditLog: Sendable {
    /// A source of many records. Only its first records in each period are written, and the others are counted.
    enum Source: Hashable, Sendable {
        /// An account that writes tags.
        case tagWriter(Principal)
        /// An account that sends the parts of one file.
        case uploader(Principal, TaskID)
        /// An account whose requests are refused.
        case refused(Principal)
        /// An address that sends wrong credentials.
        case stranger(ClientAddress)
        /// An account whose password is guessed from one of the further addresses.
        case claimed(String)
        /// All further addresses.
        case others
    }

    private let log: Logger
    private let counts = NIOLockedValueBox<[Source: Int]>([:])

    /// - Parameter log: gets the records. Without one, nothing is recorded.
    package init(_ log: Logger?) { self.log = log ?? Logger(label: "ovm.audit") { _ in SwiftLogNoOpLogHandler() } }

    /// Counts a record of a source that can have very many. Returns false if the record is left out.
    ///
    /// Only the number of strangers has a limit here. So no flood of them can hide what an account does.
    /// - Parameter crowd: the source that counts for a stranger beyond that limit.
    func admits(_ source: Source, otherwise crowd: Source = .others) -> Bool {
        counts.withLockedValue { counts in
            var counted = source
            if case .stranger = source, counts[source] == nil, counts.count >= APILimits.auditSources { counted = crowd }
            counts[counted, default: 0] += 1
            return counted != .others && counts[counted, default: 0] <= APILimits.auditLines
        }
    }

    typealias Fields = KeyValuePairs<String, String?>

    /// Writes a line with these fields.
    func record(_ what: String, _ fields: Fields, and more: [Fields] = []) {
        log.info("\(what)\(([fields] + more).map(Self.text).joined())")
    }

    /// Returns each field with a space before it. Fields without a value are left out.
    static func text(of fields: Fields) -> String {
        var text = ""
        for (name, value) in fields {
            guard let value, !value.isEmpty else { continue }
            text += " \(name)=\(safe(value))"
        }
        return text
    }

    /// Writes how many records were left out since the last call.
    func reportLeftOut() {
        let counted = counts.withLockedValue { counts in
            defer { counts = [:] }
            return counts
        }
        let lines = counted.map { source, count -> (what: String, field: String, value: String?, count: Int) in
            switch source {
            case .tagWriter(let writer): ("tag-changes-left-out", "account", writer.word, count - APILimits.auditLines)
            case .uploader(let sender, _): ("upload-parts-left-out", "account", sender.word, count - APILimits.auditLines)
            case .refused(let caller): ("refusals-left-out", "account", caller.word, count - APILimits.auditLines)
            case .stranger(let address): ("refused-credentials-left-out", "address", address.description, count - APILimits.auditLines)
            case .claimed(let name): ("refused-logins-left-out", "claimed", "operator/\(name)", count - APILimits.auditLines)
            case .others: ("others-left-out", "address", nil, count)
            }
        }
        for line in lines.sorted(by: { ($0.what, $0.value ?? "") < ($1.what, $1.value ?? "") }) where line.count > 0 {
            record(line.what, [line.field: line.value, "count": "\(line.count)"])
        }
    }

    /// Reports regularly what was left out, until the task is cancelled.
    func keepReporting() async {
        while !Task.isCancelled {
            do { try await Task.sleep(for: APILimits.auditPeriod) } catch { break }
            reportLeftOut()
        }
        reportLeftOut()
    }

    /// Replaces everything except letters, digits and a few harmless characters by percent escapes, and cuts long values.
    static func safe(_ text: String) -> String {
        var safe: [UInt8] = []
        safe.reserveCapacity(min(text.utf8.count, APILimits.auditValueBytes))
        for byte in text.utf8.prefix(APILimits.auditValueBytes) {
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
                UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "/"), UInt8(ascii: ":"), UInt8(ascii: "@"):
                safe.append(byte)
            default: safe += PercentText.encode(byte).utf8
            }
        }
        return String(decoding: safe, as: UTF8.self)
    }
}

extension Principal {
    /// The principal in one word, as in the filter of events: `operator/anna`, `root/3`.
    var word: String { "\(kind.rawValue)/\(name)" }
}
