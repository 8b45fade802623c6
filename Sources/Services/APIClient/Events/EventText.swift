package import APIDocuments

/// Events as text for people.
package enum EventText {
    package static func table(of events: [EventDocument]) -> TextTable {
        var table = TextTable([
            .init("INDEX", .right), .init("TIME"), .init("EVENT"), .init("TARGET", isWide: true), .init("BY"), .init("MESSAGE"),
        ])
        var last: EventDocument?
        for event in events {
            defer { last = event }
            guard !isRepetition(event, of: last) else { continue }
            table.add([String(event.index), QuantityText.time(event.time), event.kind, event.target, event.principal, message(of: event)])
        }
        return table
    }

    /// Whether an event repeats the one before it. A rename is stored under both names, because people search for either of them.
    package static func isRepetition(_ event: EventDocument, of last: EventDocument?) -> Bool {
        event.index == last?.index && event.kind == last?.kind && event.message == last?.message
    }

    package static func line(of event: EventDocument) -> String {
        TextTable.printable("\(event.index)  \(QuantityText.time(event.time))  \(event.kind)  \(event.principal)  \(message(of: event))")
    }

    private static func message(of event: EventDocument) -> String {
        event.reason.map { "\(event.wholeMessage) Reason: \($0)" } ?? event.wholeMessage
    }
}
