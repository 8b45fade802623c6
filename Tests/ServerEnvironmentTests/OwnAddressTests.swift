import Testing

@testable import ServerEnvironment

@Suite("The address at which others reach a server")
struct OwnAddressTests {
    @Test(
        "the host name counts only if it leads away from loopback",
        arguments: [
            ("10.0.0.7", "xen1"), ("2001:db8::7", "xen1"), ("127.0.1.1", "10.0.0.9"), ("::1", "10.0.0.9"), (nil, "10.0.0.9"),
        ] as [(String?, String)])
    func chooses(resolved: String?, wanted: String) {
        #expect(OwnAddress.choose(for: "xen1", resolved: resolved, others: ["127.0.0.1", "169.254.3.4", "10.0.0.9", "10.1.0.9"]) == wanted)
    }

    @Test("a server without a network keeps its host name")
    func keepsName() {
        #expect(OwnAddress.choose(for: "xen1", resolved: "127.0.1.1", others: ["127.0.0.1"]) == "xen1")
    }
}
