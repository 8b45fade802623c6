package import APIDocuments

/// Alerts as text for people.
package enum AlertText {
    /// The table of the titles. The facts and the advice of the open alerts follow it, and the state of the delivery.
    package struct Listing: StyledText {
        fileprivate let list: AlertListDocument

        package func text(in style: TextStyle) -> String {
            var table = TextTable([
                .init("ID", .right), .init("STATUS", isStatus: true), .init("SINCE"), .init("ENDED", isWide: true),
                .init("KIND", isWide: true),
                .init("UNSENT", isWide: true), .init("ALERT"),
            ])
            var notes: [String] = []
            for alert in list.alerts {
                table.add([
                    String(alert.id), AlertText.status(of: alert), QuantityText.time(alert.since),
                    alert.endedAt.map(QuantityText.time) ?? "", alert.code, alert.unsent.joined(separator: ","),
                    alert.title ?? alert.message,
                ])
                if alert.endedAt == nil || list.alerts.count == 1 {
                    notes += AlertText.details(of: alert).map { "Alert \(alert.id): \($0)" }
                }
                if alert.endedAt == nil { notes += AlertText.marks(of: alert) }
            }
            guard style.hasHeadings else { return table.text(in: style) }
            for channel in list.channels {
                if let cause = channel.cause {
                    notes.append("The last delivery by \(channel.channel) has failed. \(cause)".followed(by: channel.remedy))
                }
            }
            return (list.alerts.isEmpty ? "No alert is open.\n" : table.text(in: style) + (notes.isEmpty ? "" : "\n"))
                + notes.map { TextTable.printable($0) + "\n" }.joined()
        }
    }

    package static func listing(of list: AlertListDocument) -> Listing { Listing(list: list) }

    /// Adds the alerts to the status of the pool.
    static func add(_ alerts: [AlertDocument], to list: inout PropertyList) {
        for alert in alerts {
            guard let title: String = alert.title, alert.severity != "advice" else {
                list.add("alert \(alert.id)", status: "\(status(of: alert)), \(alert.message.followed(by: alert.remedy))")
                continue
            }
            list.add("alert \(alert.id)", status: "\(status(of: alert)), \(title)")
            list.add("", details(of: alert))
        }
    }

    /// The lines that follow the title.
    private static func details(of alert: AlertDocument) -> [String] {
        let addsFacts: Bool = alert.title.map { "\($0)." != alert.message } ?? false
        return [addsFacts ? alert.message : nil, alert.remedy?.whole].compactMap(\.self)
    }

    package static func sentence(of alert: AlertDocument) -> String {
        let marks = marks(of: alert)
        return marks.isEmpty ? "Alert \(alert.id) is neither acknowledged nor muted." : TextTable.printable(marks.joined(separator: " "))
    }

    private static func status(of alert: AlertDocument) -> String {
        guard alert.endedAt == nil else { return "resolved" }
        return alert.severity + (alert.muted != nil ? ", muted" : alert.acknowledged != nil ? ", acknowledged" : "")
    }

    private static func marks(of alert: AlertDocument) -> [String] {
        [alert.acknowledged, alert.muted].compactMap(\.self).map { mark in
            let action = mark.until.map { "muted until \(QuantityText.time($0))" } ?? "acknowledged"
            return "Alert \(alert.id) was \(action) by \(mark.by)" + (mark.reason.isEmpty ? "." : " (\(mark.reason)).")
        }
    }

    package static func properties(of settings: AlertSettingsDocument) -> PropertyList {
        var list = PropertyList()
        list.add("mail to", settings.mailTo.isEmpty ? ["nobody"] : settings.mailTo)
        list.add("mail from", settings.mailFrom)
        list.add("mail server", settings.mailServer ?? (settings.mailTo.isEmpty ? nil : "the sendmail of the sending server"))
        list.add("mail user", settings.mailUser.map { settings.mailClientID == nil ? "\($0) (the password is hidden)" : $0 })
        list.add("mail token URL", settings.mailTokenURL)
        list.add("mail client ID", settings.mailClientID.map { "\($0) (the secret is hidden)" })
        list.add("mail scope", settings.mailScope)
        list.add("webhook", settings.hasWebhook ? "set (the URL is hidden)" : "none")
        list.add("proxy", settings.proxy)
        return list
    }

    package static func sentence(of settings: AlertSettingsDocument) -> String {
        let mail = settings.mailTo.isEmpty ? [] : ["to \(settings.mailTo.joined(separator: ", "))"]
        let channels = mail + (settings.hasWebhook ? ["to the webhook"] : [])
        guard !channels.isEmpty else { return "The pool sends no alerts. It has no recipient (--mail-to) and no webhook." }
        return "The pool sends alerts \(channels.joined(separator: " and ")). To try that, run `ovm alert test`."
    }

    package static func properties(of test: AlertTestDocument) -> PropertyList {
        var list = PropertyList()
        for channel in test.channels {
            list.add(
                channel.channel, status: channel.cause.map { "failed, \($0)" } ?? "passed, server \(test.server) has sent a test message.")
            list.add("", channel.remedy?.whole)
        }
        return list
    }
}

extension AlertDocument: NamedDocument {
    package var names: [String] { [String(id)] }
}

extension AlertListDocument: NamedDocument {
    package var names: [String] { alerts.map { String($0.id) } }
}

extension AlertSettingsDocument: NamedDocument {
    package var names: [String] { mailTo }
}

extension AlertTestDocument: NamedDocument {
    /// The channels that work.
    package var names: [String] { channels.filter { $0.cause == nil }.map(\.channel) }
}
