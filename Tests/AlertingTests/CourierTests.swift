import AgentCore
import Foundation
import PoolMessages
import PoolModel
import ServerEnvironment
import Testing

@testable import Alerting

@Suite("curl and sendmail carry a letter", .serialized)
struct CourierTests {
    private func send(
        _ change: AlertSettingsChange, _ scene: AlertScene, trusts: Bool = true, sendmail: String = "/nonexistent",
        within limit: Duration = .seconds(30)
    ) async throws -> AlertDelivery {
        var (courier, change) = (AlertCourier(), change)
        (courier.authorityFile, courier.sendmail) = (trusts ? "\(scene.folder)/certificate.pem" : nil, sendmail)
        change.mailTo = change.mailTo ?? ["ops@example.org"]
        return await courier.send(
            AlertLetter(pool: "clinic", server: "alpha", fitting: []), by: change.webhook == nil ? .mail : .webhook,
            try AlertSettings().applying(change), at: scene.now().wall, within: limit, on: CallThreads(most: 1, mostWaiting: 1))
    }

    private func login(_ server: String, _ password: String = AlertScene.password) -> AlertSettingsChange {
        AlertSettingsChange(mailServer: server, mailUser: "ovm", mailPassword: password)
    }

    @Test("a login works with STARTTLS and with TLS, and no secret is in the list of processes")
    func logsIn() async throws {
        let scene = try AlertScene()

        let deliveries = [
            try await send(login(scene.url("smtp", "starttls")), scene), try await send(login(scene.url("smtps", "smtps")), scene),
            try await send(AlertSettingsChange(mailServer: scene.url("smtp", "starttls")), scene, trusts: false),
            try await send(AlertSettingsChange(webhook: scene.url("http", "http", #"/token"\{a,b}"#)), scene),
            try await send(AlertSettingsChange(webhook: "http://chat.invalid/token", proxy: scene.url("http", "http")), scene),
        ]
        let received = try scene.received()

        #expect(deliveries == Array(repeating: AlertDelivery(isSent: true), count: 5))
        #expect(
            received.map(\.isEncrypted) == [true, true, true, nil, nil] && received.map(\.isLoggedIn) == [true, true, false, nil, nil])
        #expect(received.suffix(2).map(\.subject) == [#"/token"\{a,b}"#, "http://chat.invalid/token"])
        #expect(
            received.allSatisfy { $0.arguments.contains("--config") && !$0.arguments.contains("pa:ss") && !$0.arguments.contains("token") })
    }

    private func oauth(
        _ scene: AlertScene, server: String = "microsoft365", user: String = "ovm@example.org", secret: String = AlertScene.password,
        issuer: String = "issuer", path: String = "/tenant/oauth2/v2.0/token"
    ) -> AlertSettingsChange {
        AlertSettingsChange(
            mailServer: scene.url("smtp", server), mailUser: user, mailPassword: secret,
            mailClient: MailClient(tokenURL: scene.url("https", issuer, path), id: "app-1", scope: MailClient.standardScope))
    }

    @Test("a user with a domain logs in although the server offers GSSAPI, and a wrong password is tried once")
    func logsInToExchange() async throws {
        let scene = try AlertScene()

        for (server, user) in [("exchange", "ovm@example.org"), ("exchange", #"CLINIC\ovm"#), ("cram", "ovm@example.org")] {
            let change = AlertSettingsChange(mailServer: scene.url("smtp", server), mailUser: user, mailPassword: AlertScene.password)
            #expect(try await send(change, scene) == AlertDelivery(isSent: true), "\(server) \(user)")
        }
        let wrong = try await send(login(scene.url("smtp", "exchange"), "wrong"), scene)

        #expect(try scene.received().map(\.isLoggedIn) == [true, true, true])
        #expect(wrong.failure?.includes(.alertSendFailed(fault: "login")) == true)
        #expect(try String(contentsOfFile: "\(scene.folder)/wrong-passwords", encoding: .utf8) == "x")
    }

    @Test(
        "the name in EHLO is a full one, or else an address",
        arguments: [
            ["xen1.example.org\n", "other.example.org", "10.0.0.1", "xen1.example.org"],
            ["xen1\n", "xen1.example.org\n", "10.0.0.1", "xen1.example.org"], ["xen1\n", "xen1\n", "10.0.0.1", "[10.0.0.1]"],
            ["xen1\n", "localhost.localdomain\n", "fd00::1", "[IPv6:fd00::1]"], ["xen_1.a", "", "fe80::1%eth0", "[127.0.0.1]"],
        ])
    func greets(row: [String]) {
        #expect(GreetingName.choose(host: row[0], canonical: { row[1] }, addresses: { ["127.0.0.1", row[2]] }) == row[3])
    }

    @Test("a client of OAuth gets a token and logs in with it, and neither secret is in the list of processes")
    func logsInWithToken() async throws {
        let scene = try AlertScene()

        let delivery = try await send(oauth(scene), scene)
        let received = try scene.received()

        #expect(delivery == AlertDelivery(isSent: true))
        #expect(received.map(\.channel) == ["token", "mail"] && received.last?.isLoggedIn == true)
        #expect(
            received.allSatisfy { $0.arguments.contains("--config") && !$0.arguments.contains("pa:ss") && !$0.arguments.contains("eyJ0") })
    }

    @Test("each failure at Microsoft 365 has its cause, no secret, and the same words each time")
    func explainsOAuth() async throws {
        let scene = try AlertScene()
        var behindProxy = oauth(scene)
        behindProxy.proxy = scene.url("http", "closed")
        let disabled = "Login denied (535 5.7.139 Authentication unsuccessful, basic authentication is disabled)"
        let cases: [(AlertSettingsChange, Message)] = [
            (login(scene.url("smtp", "microsoft365")), .alertSendFailed(detail: disabled, fault: "login")),
            (
                oauth(scene, secret: "a&b=c+d"),
                .alertSendNoToken(detail: "invalid_client, AADSTS7000215: Invalid client secret (hidden)", refused: true)
            ),
            (oauth(scene, path: "/tenant"), .alertSendNoToken(detail: "the answer has the HTTP status 404, and no token")),
            (oauth(scene, issuer: "closed"), .alertSendNoToken), (behindProxy, .alertSendNoToken),
            (
                oauth(scene, user: "other@example.org"),
                .alertSendFailed(detail: "Login denied (535 5.7.3 Authentication unsuccessful)", fault: "token")
            ),
            (oauth(scene, server: "exchange"), .alertSendFailed(fault: "method")),
            (login(scene.url("smtp", "kerberos")), .alertSendFailed(fault: "method")),
        ]

        for (change, expected) in cases {
            let delivery = try await send(change, scene)
            #expect(!delivery.isSent && delivery.failure?.includes(expected) == true, "\(delivery)")
        }
        #expect(try await send(oauth(scene), scene, trusts: false).failure?.includes(.alertSendNoToken) == true)
        #expect(try scene.received().map(\.channel) == ["token", "token"])
    }

    @Test("each failure has its cause, and no secret")
    func explainsFailures() async throws {
        let scene = try AlertScene()
        let hook = { AlertSettingsChange(webhook: $0) }
        let cases: [(AlertSettingsChange, trusts: Bool, Message)] = [
            (login(scene.url("smtp", "plain")), true, .alertSendFailed(fault: "tls")),
            (login(scene.url("smtp", "starttls")), false, .alertSendFailed(fault: "certificate")),
            (login(scene.url("smtp", "starttls"), "wrong"), true, .alertSendFailed(fault: "login")),
            (login(scene.url("smtp", "closed")), true, .alertSendFailed(fault: "connection")),
            (
                AlertSettingsChange(mailTo: ["nobody@example.org"], mailServer: scene.url("smtp", "plain")), true,
                .alertSendRefused(detail: "550 5.1.1 No such user")
            ),
            (AlertSettingsChange(), true, .alertSendNoProgram(mail: true)),
            (hook(scene.url("http", "http", "/moved/token")), true, .alertSendRefused(detail: "HTTP status 302")),
            (hook(scene.url("http", "closed", "/token")), true, .alertSendFailed(fault: "connection")),
            (hook(scene.url("https", "smtps", "/token")), false, .alertSendFailed(fault: "certificate")),
        ]

        for (change, trusts, expected) in cases {
            let delivery = try await send(change, scene, trusts: trusts)
            let words = delivery.failure?.words ?? ""

            #expect(!delivery.isSent && delivery.failure?.includes(expected) == true, "\(delivery)")
            #expect(!words.contains("token") && !words.contains("pa:ss") && (change.webhook == nil || !words.contains("127.0.0.1")))
        }
        let silent = try await send(hook(scene.url("http", "silent")), scene, within: .milliseconds(200))
        #expect(silent.failure?.includes(.alertSendTimedOut) == true)
        #expect(try scene.received().isEmpty)
    }

    @Test("a wrong recipient does not keep the mail from the others, and is reported")
    func reportsRefusedRecipient() async throws {
        let scene = try AlertScene()
        let change = AlertSettingsChange(mailTo: ["nobody@example.org", "ops@example.org"], mailServer: scene.url("smtp", "plain"))

        let delivery = try await send(change, scene)

        #expect(
            delivery == AlertDelivery(isSent: true, failure: .alertSendRecipientRefused(server: "alpha", detail: "550 5.1.1 No such user")))
        #expect(try scene.received().map(\.to) == [["ops@example.org"]])
    }

    @Test("without a mail server, sendmail gets the recipients and the mail")
    func usesSendmail() async throws {
        let scene = try AlertScene()
        let program = "\(scene.folder)/sendmail"
        // A shell writes the file. If this process had it open, a child of another test could keep it busy.
        let writer = try Process.run(
            URL(filePath: "/bin/sh"),
            arguments: ["-c", #"printf '#!/bin/sh\n{ echo "$@"; cat; } >"$0.out"\n' >"$0"; chmod +x "$0""#, program])
        writer.waitUntilExit()

        let delivery = try await send(AlertSettingsChange(), scene, sendmail: program)
        let failed = try await send(AlertSettingsChange(), scene, sendmail: "/bin/false")

        #expect(delivery == AlertDelivery(isSent: true) && failed.failure == .alertSendmailFailed(server: "alpha", status: 1))
        #expect(try String(contentsOfFile: "\(program).out", encoding: .utf8).hasPrefix("-i -f ops@example.org -- ops@example.org\nDate: "))
    }
}
