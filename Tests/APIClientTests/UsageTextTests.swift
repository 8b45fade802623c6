import APIDocuments
import Testing

@testable import APIClient

@Suite("The load over time as a table")
struct UsageTextTests {
    @Test("each row has the traffic, and a dash for a rate that is unknown or that an older agent does not send")
    func showsTraffic() {
        let usage = UsageDocument(
            times: [0], processors: [0], memory: [0], diskRead: [2_048], diskWritten: [nil], networkReceived: [3_145_728])

        let row = UsageText.table(of: usage).text.split(separator: "\n")[1].split(separator: " ")

        #expect(row.suffix(6).joined(separator: " ") == "2 KiB/s - 3 MiB/s -")
    }
}
