import AgentPorts
import APIDocuments
import PoolModel
import Testing

@testable import OpenIDConnect

@Suite("The settings of single sign-on")
struct SignOnSettingsTests {
    private func settings(_ more: String = "") throws -> SignOnSettings {
        try SignOnSettings(Array(#"{"issuer": "https://login.example.org/staff", "clientID": "ovm"\#(more)}"#.utf8))
    }

    private func fault(_ text: String) -> String? {
        do throws(SignOnFailure) {
            _ = try SignOnSettings(Array(text.utf8))
            return nil
        } catch {
            return error.cause
        }
    }

    @Test("issuer and clientID are enough, and then the directory decides about no rights")
    func reads() throws {
        let person = try settings().person(["sub": .text("4711"), "preferred_username": .text("anna@example.org"), "groups": .text("it")])

        #expect(
            person
                == DirectoryPerson(
                    identity: ExternalIdentity(issuer: "https://login.example.org/staff", subject: "4711"), name: "anna@example.org"))
    }

    @Test(
        "an error is named",
        arguments: [
            ("[]", "does not contain a JSON object"), (#"{"clientID": "ovm"}"#, "`issuer` is missing"),
            (#"{"issuer": "https://a.org"}"#, "`clientID` is missing"),
            (#"{"issuer": "http://a.org", "clientID": "ovm"}"#, "`issuer` is not an HTTPS address"),
            (#"{"issuer": "https://a.org", "clientID": "ovm", "cleintSecret": "x"}"#, "has the unknown setting `cleintSecret`"),
            (#"{"issuer": "https://a.org", "clientID": "ovm", "roles": {"it": "root"}}"#, "\"root\" is not a role"),
            (#"{"issuer": "https://a.org", "clientID": "ovm", "groups": {"it": "a b"}}"#, "\"a b\" is not a valid name"),
            (#"{"issuer": "https://a.org", "clientID": "ovm", "createsAccounts": "yes"}"#, "`createsAccounts` has the wrong type"),
        ])
    func namesErrors(text: String, expected: String) {
        #expect(fault(text)?.contains(expected) == true, "\(fault(text) ?? "valid")")
    }

    @Test("the highest role of all groups counts, and nobody without such a group gets in")
    func mapsRoles() throws {
        let settings = try settings(#", "roles": {"it": "manager", "staff": "viewer"}"#)

        #expect(settings.person(["sub": .text("1"), "groups": .list([.text("staff"), .text("it")])])?.role == .role(.manager))
        #expect(settings.person(["sub": .text("1"), "groups": .text("staff")])?.role == .role(.viewer))
        #expect(settings.person(["sub": .text("1"), "groups": .list([.text("IT")])])?.role == .missing)
        #expect(settings.person(["sub": .text("1")])?.role == .missing)
    }

    @Test("groups come from a claim, which can be inside an object")
    func mapsGroups() throws {
        let settings = try settings(
            #", "groupsClaim": "realm_access.roles", "groups": {"ward 7": "cardiology", "ward 8": "cardiology", "lab": "lab"}"#)
        let claims: [String: JSONValue] = ["sub": .text("1"), "realm_access": .object(["roles": .list([.text("ward 8"), .text("x")])])]

        #expect(settings.person(claims)?.groups.map(\.text) == ["cardiology"])
        #expect(settings.person(claims)?.managedGroups.map(\.text) == ["cardiology", "lab"])
    }

    @Test("the secret is in no description")
    func hidesSecret() throws {
        let settings = try settings(#", "clientSecret": "hush-hush""#)
        var dumped = ""
        dump(settings, to: &dumped)

        #expect(settings.clientSecret?.text == "hush-hush")
        #expect(!"\(settings) \(String(reflecting: settings)) \(dumped)".contains("hush"))
    }
}
