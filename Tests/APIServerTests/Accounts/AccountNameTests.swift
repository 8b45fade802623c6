import APIDocuments
import PoolModel
import Testing

@Suite("A mail address as the name of an account")
struct AccountNameTests {
    @Test("the account is found under its address, encoded or not")
    func acceptsAddress() async throws {
        let scene = try await Scene()

        let made = try await scene.send("POST", "/v1/accounts", #"{"name": "anna+it@example.org", "role": "user"}"#)

        #expect(made.status == 201, "\(made.text)")
        for name in ["anna+it@example.org", "anna%2Bit%40example.org"] {
            #expect(try await scene.send("GET", "/v1/accounts/\(name)").document(AccountDocument.self).name == "anna+it@example.org")
        }
    }

    @Test(
        "other texts are no names",
        arguments: ["@b", "a@", "a@b@c", "a+b", "-a@b", "a@../b", "a/b@c", "a:b@c", "a@\u{301}b", "a@" + String(repeating: "b", count: 63)])
    func refuses(name: String) { #expect(!NameRule.acceptsAccount(name)) }
}
