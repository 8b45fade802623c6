import PoolModel
import Testing

struct DomainNameTests {
    @Test("a short and a full name are valid", arguments: ["a", "web-1.example.org"])
    func accepts(name: String) {
        #expect(CloudInit(hostName: name).fault == nil)
        #expect(DomainName.fault(ofSearchDomains: [name]) == nil)
    }

    @Test(
        "other texts are refused", arguments: ["", "a.", "a..b", "a-.b", "a.-b", "a_b", "a\nb", "a,b", String(repeating: "a", count: 64)])
    func refuses(name: String) {
        #expect(CloudInit(hostName: name).fault == Message.hostNameInvalid)
        #expect(DomainName.fault(ofSearchDomains: [name]) != nil)
    }
}
