import APIDocuments
import Testing

@testable import APIClient

@Suite("Alerts as text")
struct AlertTextTests {
    private static func alert(title: String?) -> AlertDocument {
        var alert: AlertDocument = AlertDocument(
            id: 7, subject: "server/2", severity: "critical", code: "alert-server-fenced", message: "Server beta was fenced. db is pinned.",
            remedy: RemedyDocument(text: "Clear the pin.", action: nil, target: nil, commandLine: "Clear the pin."),
            since: APITime(milliseconds: 0), unsent: [])
        alert.title = title
        return alert
    }

    private static func lines(of text: some StyledText) -> [String] { text.text(in: TextStyle()).split(separator: "\n").map(String.init) }

    @Test("the list and the status have the title in the first line, then the facts, then the advice")
    func beginsWithTitle() {
        let alert: AlertDocument = Self.alert(title: "db cannot restart")
        var status: PropertyList = PropertyList()
        AlertText.add([alert], to: &status)
        let listing: AlertText.Listing = AlertText.listing(of: AlertListDocument(alerts: [alert], channels: [], mayHandle: false))

        for lines in [Self.lines(of: status), Array(Self.lines(of: listing).dropFirst())] {
            #expect(zip(lines, ["db cannot restart", alert.message, "Clear the pin."]).map { $0.hasSuffix($1) } == [true, true, true])
        }
    }

    @Test("the alert of an older agent has no title, and shows its message once")
    func lacksTitle() {
        let alert: AlertDocument = Self.alert(title: nil)
        let listing: AlertText.Listing = AlertText.listing(of: AlertListDocument(alerts: [alert], channels: [], mayHandle: false))

        #expect(Self.lines(of: listing).count { $0.contains(alert.message) } == 1)
    }
}
