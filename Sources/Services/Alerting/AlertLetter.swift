import APIDocuments
import PoolMessages
import PoolModel
import SystemBasics

/// One message to people, as a mail or as the body for a webhook. It has the alerts that were waiting, so a large fault is not a flood.
struct AlertLetter: Sendable {
    /// With these limits both forms stay below `ChildProgram.inputLimit`, except for texts with many quotes. `fitting` handles those.
    private static let mostAlerts = 10
    private static let textBytes = 1_000
    private static let lineLength = 76

    let pool: String
    /// The server that sends.
    let server: String
    /// Empty for a test.
    private(set) var alerts: [Alert]

    /// Takes as many of the alerts as fit, from the first one on.
    init(pool: String, server: String, fitting waiting: [Alert]) {
        self.pool = pool
        self.server = server
        alerts = Array(waiting.prefix(Self.mostAlerts))
        while alerts.count > 1, json.count > ChildProgram.inputLimit { alerts.removeLast() }
    }

    // MARK: Words

    private static func status(of alert: Alert) -> String {
        alert.isOpen ? alert.cause.severity.rawValue.uppercased() : alert.isNotice ? "NOTICE" : "RESOLVED"
    }

    /// The words of an alert, in one line. They may contain foreign texts, such as an error of Xen.
    private static func words(of alert: Alert) -> String {
        let wording = alert.cause.explained.wording
        return line(alert.isOpen || alert.isNotice ? wording.whole : wording.detail, bytes: textBytes)
    }

    /// The text without control characters, cut to a number of bytes.
    static func line(_ text: String, bytes limit: Int) -> String {
        var result = ""
        for scalar in text.unicodeScalars {
            guard result.utf8.count + 4 <= limit else { return result + "..." }
            let isControl = [.control, .lineSeparator, .paragraphSeparator].contains(scalar.properties.generalCategory)
            result.unicodeScalars.append(isControl ? " " : scalar)
        }
        return result
    }

    private static func moment(_ time: PoolTime) -> String { CalendarTime.text(Int(time.milliseconds / 1_000), "%Y-%m-%d %H:%M:%S UTC") }

    private var paragraphs: [String] {
        guard !alerts.isEmpty else { return [Message.alertTest(server: server).words] }
        return alerts.map { alert in
            if alert.isNotice { return "NOTICE: \(Self.words(of: alert)) (\(Self.moment(alert.cause.since)))" }
            let (number, since) = (alert.id == 0 ? "" : " \(alert.id)", Self.moment(alert.cause.since))
            guard let end = alert.endedAt else {
                return "\(Self.status(of: alert)): \(Self.words(of: alert)) (Alert\(number), since \(since))"
            }
            return "RESOLVED: This is no longer so: \(Self.words(of: alert)) (Alert\(number), from \(since) to \(Self.moment(end)))"
        }
    }

    /// The first sentence of the most serious alert. Only printable ASCII reaches a header.
    private var subject: String {
        let first = alerts.first { $0.isOpen && $0.cause.severity == .critical } ?? alerts.first(where: \.isOpen) ?? alerts.first
        var text = "[ovm \(pool)] "
        if let first {
            let words = Self.words(of: first)
            text += "\(Self.status(of: first)): \(Self.line(String(words.split(separator: ". ").first ?? ""), bytes: 120))"
            if alerts.count > 1 { text += " (and \(alerts.count - 1) more)" }
        } else {
            text += "TEST from server \(server)"
        }
        return String(decoding: text.utf8.map { (0x20...0x7E).contains($0) ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
    }

    // MARK: Mail

    /// The mail with its headers (RFC 5322). `AlertSettings` has checked the addresses.
    ///
    /// - Parameter newline: SMTP wants CR LF, and sendmail LF.
    func mail(_ settings: AlertSettings, at time: PoolTime, identifier: UniqueIdentifier, newline: String) -> [UInt8] {
        let domain = settings.sender.split(separator: "@").last ?? "localhost"
        let headers = [
            "Date: \(CalendarTime.text(Int(time.milliseconds / 1_000), "%a, %d %b %Y %H:%M:%S +0000"))", "From: \(settings.sender)",
            "To: \(settings.mailTo.joined(separator: ",\(newline) "))", "Subject: \(subject)", "Message-ID: <\(identifier)@\(domain)>",
            "Auto-Submitted: auto-generated", "MIME-Version: 1.0", "Content-Type: text/plain; charset=utf-8",
            "Content-Transfer-Encoding: 8bit",
        ]
        let body = (paragraphs + ["Sent by server \(server) of pool \"\(pool)\"."]).flatMap { [""] + Self.wrapped($0) }
        return Array((headers + body).map { $0 + newline }.joined().utf8)
    }

    /// Breaks a paragraph between its words. SMTP allows 998 bytes in a line, so a longer word is cut.
    private static func wrapped(_ paragraph: String) -> [String] {
        var lines: [String] = []
        for word in paragraph.split(separator: " ").map({ line(String($0), bytes: 900) }) {
            if let last = lines.last, last.utf8.count + word.utf8.count < lineLength {
                lines[lines.count - 1] += " \(word)"
            } else {
                lines.append(word)
            }
        }
        return lines
    }

    // MARK: Webhook

    /// The body for a webhook. Chat systems show `text`, and programs read `alerts`.
    var json: [UInt8] {
        // In a chat, these two characters would let a foreign text make a link or call everybody.
        let text = "[ovm \(pool)] " + paragraphs.joined(separator: "\n").replacing("<", with: "\u{2039}").replacing("@", with: "@\u{200B}")
        let list = alerts.map { alert -> JSONValue in
            var members: [String: JSONValue] = [
                "id": .integer(Int64(clamping: alert.id)), "status": .text(alert.isOpen ? "open" : "resolved"),
                "severity": .text(alert.cause.severity.rawValue), "subject": .text(alert.cause.subject),
                "code": .text(alert.cause.message.code), "message": .text(Self.words(of: alert)),
                "since": .text(APITime(milliseconds: alert.cause.since.milliseconds).description),
            ]
            members["endedAt"] = alert.endedAt.map { .text(APITime(milliseconds: $0.milliseconds).description) }
            members["object"] = alert.cause.object.map { .object(["kind": .text($0.kind.rawValue), "name": .text($0.name)]) }
            members["machineCount"] = .integer(Int64(alert.cause.machines.count))
            if alert.isNotice {
                members["status"] = .text("notice")
                members.removeValue(forKey: "severity")
            }
            return .object(members)
        }
        do {
            return try APIJSON.bytes(
                of: JSONValue.object(["text": .text(text), "pool": .text(pool), "server": .text(server), "alerts": .list(list)]))
        } catch {
            preconditionFailure("texts and integers do not encode: \(error)")
        }
    }
}
