package import PoolModel

package struct AlertObjectDocument: APIObject {
    package var kind: String
    package var name: String

    package static let schema = SchemaNotes(
        "AlertObject", "The object that has the fault.",
        [
            Field("kind", .words(AlertObject.Kind.allCases.map(\.rawValue)), "The kind of the object. A `target` is a backup target."),
            Field("name", "Its name."),
        ])

    package init(_ object: AlertObject) {
        kind = object.kind.rawValue
        name = object.name
    }
}

package struct AlertMarkDocument: APIObject {
    package var by: String
    package var at: APITime
    package var until: APITime?
    package var reason: String

    package static let schema = SchemaNotes(
        "AlertMark", "An acknowledgement or a mute. It ends when the alert gets more severe, or affects further objects.",
        [
            Field("by", "The name of the account, or `root`."),
            Field("at", .time, "The time of the request."),
            Field("until", .time, "The end of a mute. Absent for an acknowledgement."),
            Field("reason", "The reason that was given. It can be empty for an acknowledgement."),
        ])

    package init(_ mark: AlertMark) {
        by = mark.author
        at = APITime(milliseconds: mark.time.milliseconds)
        until = mark.until.map { APITime(milliseconds: $0.milliseconds) }
        reason = mark.reason
    }
}

package struct AcknowledgeAlertRequest: APIObject {
    package var reason: String?

    package static let schema = SchemaNotes(
        "AcknowledgeAlert", "The note that somebody works on an alert.", [Field("reason", .reason, "One line of at most 256 bytes.")])

    package init(reason: String?) { self.reason = reason }
}

package struct MuteAlertRequest: APIObject {
    package var seconds: Int
    package var reason: String

    package static let schema = SchemaNotes(
        "MuteAlert", "A time without messages about an alert.",
        [
            Field("seconds", .whole(AlertMark.muteSeconds), "The length of the mute."),
            Field("reason", .reason, "One line of 1 to 256 bytes."),
        ])

    package init(seconds: Int, reason: String) {
        self.seconds = seconds
        self.reason = reason
    }
}

extension AlertCause {
    /// The message for people. The state has only the code of a failed check, and this adds the words of `ovm doctor`.
    package var explained: Message {
        guard message.code == Message.alertCheckFails.code, case .text(let code)? = message["check"],
            let fault = ServerFault(rawValue: code)
        else { return message }
        let words = Message.alertCheckFails(cause: fault.cause, fix: fault.remedy)
        return Message(code: message.code, arguments: message.arguments + words.arguments)
    }
}

package struct AlertDocument: APIObject {
    package var id: UInt64
    package var subject: String
    package var severity: String
    package var code: String
    package var arguments: [String: JSONValue]?
    /// Nil in the answer of an agent of release 0.1.0.
    package var title: String?
    package var message: String
    package var remedy: RemedyDocument?
    package var since: APITime
    package var endedAt: APITime?
    package var unsent: [String]
    package var object: AlertObjectDocument?
    package var machines: [String] = []
    package var machineCount = 0
    package var acknowledged: AlertMarkDocument?
    package var muted: AlertMarkDocument?
    /// Nil in the answer of an agent of release 0.1.0.
    package var handledBy: String?

    package static let mostMachines = 100

    package static let schema = SchemaNotes(
        "Alert", "A condition that needs an operator.",
        [
            Field("id", "The alert's number. 0 for the alert of a server that has lost the majority."),
            Field("subject", "Names the cause, for example `server/3`. A subject has at most one open alert."),
            Field(
                "severity", .words(AlertSeverity.allCases.map(\.rawValue)),
                "`critical` if machines are down or out of reach, or will be soon. The pool sends no message about `advice`."),
            Field("code", "The kind of the alert, as a stable word such as `alert-server-fenced`."),
            Field("arguments", "The values in `message`, by name."),
            Field("title", "The alert in one line. It begins with the machines that are down. An agent of release 0.1.0 has none."),
            Field("message", "The facts, in sentences: what is down and why, what the pool will do, and what works again."),
            Field("remedy", "The advice. Absent if the alert is over."),
            Field("since", .time, "The time at which the cause was first seen."),
            Field("endedAt", .time, "The time at which the alert ended. Absent while it is open."),
            Field(
                "unsent", .words(AlertChannel.allCases.map(\.rawValue)),
                "The channels by which the newest change of the alert has not been sent yet."),
            Field("object", "The root of the trouble. Absent if that is not one object."),
            Field("machines", "The names of the affected machines that you see, at most \(mostMachines)."),
            Field("machineCount", "The number of the affected machines that you see."),
            Field("acknowledged", "Present if somebody has acknowledged the alert, and you see the whole pool."),
            Field("muted", "Present if somebody has muted the alert, and you see the whole pool."),
            Field("handledBy", .operatorRole, "The lowest role that may acknowledge, mute and reset the alert."),
        ])

    package init(
        id: UInt64, subject: String, severity: String, code: String, arguments: [String: JSONValue]? = nil, message: String,
        remedy: RemedyDocument? = nil, since: APITime, endedAt: APITime? = nil, unsent: [String]
    ) {
        self.id = id
        self.subject = subject
        self.severity = severity
        self.code = code
        self.arguments = arguments
        self.message = message
        self.remedy = remedy
        self.since = since
        self.endedAt = endedAt
        self.unsent = unsent
    }
}

package struct AlertChannelDocument: APIObject {
    package var channel: String
    package var cause: String?
    package var code: String?
    package var remedy: RemedyDocument?

    package static let schema = SchemaNotes(
        "AlertChannel", "One channel for alerts, and the outcome of its last attempt.",
        [
            Field("channel", .words(AlertChannel.allCases.map(\.rawValue)), "The channel."),
            Field("cause", "The reason for the failure. Absent if all went well."),
            Field("code", "The stable code of `cause`."),
            Field("remedy", "The advice for `cause`."),
        ])

    package init(channel: String, cause: String? = nil, code: String? = nil, remedy: RemedyDocument? = nil) {
        self.channel = channel
        self.cause = cause
        self.code = code
        self.remedy = remedy
    }
}

package struct AlertListDocument: APIObject {
    package var alerts: [AlertDocument]
    package var channels: [AlertChannelDocument]
    package var mayHandle: Bool

    package static let schema = SchemaNotes(
        "AlertList", "The pool's alerts.",
        [
            Field("alerts", "The open alerts by severity, first those whose machines are down. Ended alerts follow, the newest first."),
            Field("channels", "The channels that are switched on. Empty if the pool sends no alerts, or if you see only a part of it."),
            Field("mayHandle", "Whether you may acknowledge, mute and reset alerts. Some need more: see `handledBy`."),
        ])

    package init(alerts: [AlertDocument], channels: [AlertChannelDocument], mayHandle: Bool) {
        self.mayHandle = mayHandle
        self.alerts = alerts
        self.channels = channels
    }
}

package struct AlertTestDocument: APIObject {
    package var server: String
    package var channels: [AlertChannelDocument]

    package static let schema = SchemaNotes(
        "AlertTest", "The outcome of a test.",
        [
            Field("server", "The server that has sent the messages."),
            Field("channels", "The channels that were tried."),
        ])

    package init(server: String, channels: [AlertChannelDocument]) {
        self.server = server
        self.channels = channels
    }
}

package struct AlertSettingsDocument: APIObject {
    package var mailTo: [String]
    package var mailFrom: String?
    package var mailServer: String?
    package var mailUser: String?
    package var mailTokenURL: String?
    package var mailClientID: String?
    package var mailScope: String?
    package var hasWebhook: Bool
    package var proxy: String?

    package static let schema = SchemaNotes(
        "AlertSettings", "Where the pool sends its alerts, without the secrets.",
        [
            Field("mailTo", "The recipients. Empty if the pool sends no mail."),
            Field("mailFrom", "The sender. If it is absent, the pool uses `mailUser` if that is an address, or else the first recipient."),
            Field("mailServer", "The URL of the mail server. If it is absent, the pool uses the sendmail of the sending server."),
            Field("mailUser", "The user for the mail server. Absent if the pool does not log in."),
            Field("mailTokenURL", "The URL that issues OAuth tokens for the mail server. Absent if the pool does not use OAuth."),
            Field("mailClientID", "The pool's client ID at `mailTokenURL`."),
            Field("mailScope", "The scope of the tokens."),
            Field("hasWebhook", "Whether the pool sends alerts to a webhook."),
            Field("proxy", "The HTTP proxy for the webhook and for `mailTokenURL`. Absent if there is none."),
        ])

    package init(
        mailTo: [String], mailFrom: String? = nil, mailServer: String? = nil, mailUser: String? = nil, hasWebhook: Bool,
        proxy: String? = nil
    ) {
        self.mailTo = mailTo
        self.mailFrom = mailFrom
        self.mailServer = mailServer
        self.mailUser = mailUser
        self.hasWebhook = hasWebhook
        self.proxy = proxy
    }
}

package struct ChangeAlertSettingsRequest: APIObject {
    package var mailTo: [String]?
    package var mailFrom: String?
    package var mailServer: String?
    package var mailUser: String?
    package var mailPassword: String?
    package var mailTokenURL: String?
    package var mailClientID: String?
    package var mailScope: String?
    package var mailClientSecret: String?
    package var webhook: String?
    package var proxy: String?

    package static let schema = SchemaNotes(
        "ChangeAlertSettings", "A change of where the pool sends its alerts.",
        [
            Field("mailTo", count: 0...AlertSettings.mostRecipients, "All recipients. An empty list switches mail off."),
            Field("mailFrom", "The sender's address."),
            Field("mailServer", "`smtp://HOST[:PORT]` or `smtps://HOST[:PORT]`."),
            Field("mailUser", "The user for the mail server. A login needs TLS and a valid certificate."),
            Field("mailPassword", "The password of `mailUser`. It replaces a login with OAuth."),
            Field("mailTokenURL", "For a login with OAuth: the `https://` URL that issues tokens for client credentials."),
            Field("mailClientID", "The pool's client ID at `mailTokenURL`."),
            Field("mailScope", "The scope of the tokens. The default is that of Microsoft 365, `\(MailClient.standardScope)`."),
            Field("mailClientSecret", "The secret of `mailClientID`. It replaces a login with a password."),
            Field("webhook", "The `https://` or `http://` URL that gets a POST with JSON."),
            Field("proxy", "`http://HOST[:PORT]`, for the webhook and for `mailTokenURL`."),
        ])

    package init(
        mailTo: [String]? = nil, mailFrom: String? = nil, mailServer: String? = nil, mailUser: String? = nil, mailPassword: String? = nil,
        webhook: String? = nil, proxy: String? = nil
    ) {
        self.mailTo = mailTo
        self.mailFrom = mailFrom
        self.mailServer = mailServer
        self.mailUser = mailUser
        self.mailPassword = mailPassword
        self.webhook = webhook
        self.proxy = proxy
    }
}
