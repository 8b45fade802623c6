import APIClient
import APIDocuments
import Testing

@Suite("The list of thresholds")
struct ThresholdTextTests {
    @Test("an empty list says nothing about the thresholds that the account does not see")
    func explainsEmptyList() {
        let text = ThresholdText.listing(of: []).text(in: TextStyle(hasHeadings: true))

        #expect(text.hasPrefix("You see no threshold. An account that sees only a part of the pool never sees one."))
    }
}
