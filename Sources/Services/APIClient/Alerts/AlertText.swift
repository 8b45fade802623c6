package import APIDocuments

/// Alerts as text for people.
package enum AlertText {
    /// The table of the alerts. Their advice and the state of the delivery follow it.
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
                    String(alert.id), alert.endedAt == nil ? alert.severity : "over", QuantityText.time(alert.since),
                    alert.endedAt.map(QuantityText.time) ?? "", alert.code, alert.unsent.joined(separator: ","), alert.message,
                ])
                if let remedy = alert.remedy { notes.append("Alert \(alert.id): \(remedy.whole)") }
            }
            guard style.hasHeadings else { return table.text(in: style) }
            if list.ways.isEmpty { notes.append("The pool sends its alerts nowhere. To change that, read `ovm alert set --help`.") }
            for way in list.ways {
                if let cause = way.cause { notes.append("The last delivery by \(way.way) has failed. \(cause)".followed(by: way.remedy)) }
            }
            return (list.alerts.isEmpty ? "The pool has no open alerts.\n" : table.text(in: style) + (notes.isEmpty ? "" : "\n"))
                + notes.map { TextTable.printable($0) + "\n" }.joined()
        }
    }

    package static func listing(of list: AlertListDocument) -> Listing { Listing(list: list) }

    package static func properties(of settings: AlertSettingsDocument) -> PropertyList {
        var list = PropertyList()
        list.add("mail to", settings.mailTo.isEmpty ? ["nobody"] : settings.mailTo)
        list.add("mail from", settings.mailFrom)
        list.add("mail server", settings.mailServer ?? (settings.mailTo.isEmpty ? nil : "the sendmail of the sending server"))
        list.add("mail user", settings.mailUser.map { "\($0) (the password is hidden)" })
        list.add("webhook", settings.hasWebhook ? "set (the URL is hidden)" : "none")
        list.add("proxy", settings.proxy)
        return list
    }

    package static func sentence(of settings: AlertSettingsDocument) -> String {
        let mail = settings.mailTo.isEmpty ? [] : ["to \(settings.mailTo.joined(separator: ", "))"]
        let ways = mail + (settings.hasWebhook ? ["to the webhook"] : [])
        guard !ways.isEmpty else { return "The pool sends no alerts. It has no recipient (--mail-to) and no webhook." }
        return "The pool sends alerts \(ways.joined(separator: " and ")). To try that, run `ovm alert test`."
    }

    package static func properties(of test: AlertTestDocument) -> PropertyList {
        var list = PropertyList()
        for way in test.ways {
            list.add(way.way, status: way.cause.map { "failed, \($0)" } ?? "passed, server \(test.server) has sent a test message.")
            list.add("", way.remedy?.whole)
        }
        return list
    }
}

extension AlertListDocument: NamedDocument {
    package var names: [String] { alerts.map { String($0.id) } }
}

extension AlertSettingsDocument: NamedDocument {
    package var names: [String] { mailTo }
}

extension AlertTestDocument: NamedDocument {
    /// The ways that work.
    package var names: [String] { ways.filter { $0.cause == nil }.map(\.way) }
}
