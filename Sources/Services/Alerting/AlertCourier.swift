import OpenSSLTransport
import PoolModel
import ServerEnvironment
import Synchronization
import SystemBasics

/// The outcome of one attempt. A mail that has reached only some recipients is sent, and has a failure too.
struct AlertDelivery: Hashable, Sendable {
    var isSent = false
    var failure: Message?
}

/// Hands a letter to curl or to sendmail, on a thread of its own.
///
/// Secrets reach curl through a pipe, so the list of processes never has them. No failure repeats one.
package struct AlertCourier: Sendable {
    private enum Stop: Error {
        case timedOut
    }

    private struct Run {
        let end: ChildProgram.End
        let output: String

        /// The error of curl. The time in it would make each failure another one.
        var cause: String {
            let line: Substring = end.errors.split(separator: "\n").first { $0.hasPrefix("curl: (") } ?? ""
            return String(line.drop { $0 != ")" }.dropFirst(2)).replacing(#/\ after [0-9]+ ms/#, with: "")
        }

        /// Whether curl has given up a login without an attempt, because the mail server offers none of the allowed methods.
        var lacksLoginMethod: Bool { end.status == 67 && output.split(whereSeparator: \.isNewline).allSatisfy { $0.hasPrefix("2") } }
    }

    private final class Cancellation: Sendable {
        let isCancelled = Atomic(false)
    }

    package var curl = "/usr/bin/curl"
    package var sendmail = "/usr/sbin/sendmail"
    /// The authorities that mail servers and webhooks must have. Nil for those of the system.
    package var authorityFile: String?

    private static let answerBytes = 16 * 1_024
    private static let detailBytes = 300

    package init() {}

    func send(
        _ letter: AlertLetter, by channel: AlertChannel, _ settings: AlertSettings, at time: PoolTime, within limit: Duration,
        on threads: CallThreads
    ) async -> AlertDelivery {
        let cancellation = Cancellation()
        // The program ends with the wait, also when the agent stops.
        defer { cancellation.isCancelled.store(true, ordering: .relaxed) }
        let deadline = ContinuousClock.now + limit
        let timedOut = Message.alertSendTimedOut(server: letter.server, channel: channel, seconds: limit.components.seconds)
        do throws(CallEnd) {
            return try await threads.run(timeout: limit + .seconds(1), slowness: limit, onSlow: { _ in }) {
                do throws(Stop) {
                    return try deliver(letter, by: channel, settings, at: time) { () throws(Stop) in
                        if ContinuousClock.now >= deadline || cancellation.isCancelled.load(ordering: .relaxed) { throw .timedOut }
                    }
                } catch {
                    return AlertDelivery(failure: timedOut)
                }
            }
        } catch {
            return AlertDelivery(failure: error == .refused ? .alertSendBusy(server: letter.server) : timedOut)
        }
    }

    private func deliver(
        _ letter: AlertLetter, by channel: AlertChannel, _ settings: AlertSettings, at time: PoolTime, check: () throws(Stop) -> Void
    ) throws(Stop) -> AlertDelivery {
        let server: String = letter.server
        guard channel == .mail else {
            let options: [(String, String)] = [("url", settings.webhook), ("proxy", settings.proxy)]
            let run: Run? = try runCurl(arguments(for: .webhook, settings), options, input: letter.json, check: check)
            return delivery(after: run, by: .webhook, settings, from: server)
        }
        let isLocal: Bool = settings.mailServer.isEmpty
        let mail: [UInt8] = letter.mail(settings, at: time, identifier: .random(), newline: isLocal ? "\n" : "\r\n")
        guard isLocal else { return try submit(mail, settings, from: server, check: check) }
        let program: ChildProgram = localMailer(settings)
        guard let end = try Self.run(program, input: mail, secondInput: nil, check: check)?.end else {
            return AlertDelivery(failure: .alertSendNoProgram(server: server, program: program.path, mail: true))
        }
        let failure = Message.alertSendmailFailed(server: server, status: Int(end.status), detail: Self.shown(end.errors, settings))
        return AlertDelivery(isSent: end.status == 0, failure: end.status == 0 ? nil : failure)
    }

    /// Gives the mail to the mail server.
    private func submit(
        _ mail: [UInt8], _ settings: AlertSettings, from server: String, check: () throws(Stop) -> Void
    ) throws(Stop) -> AlertDelivery {
        var settings: AlertSettings = settings
        if let client = settings.mailClient {
            let request: [(String, String)] = TokenAnswer.request(of: client, secret: settings.mailPassword, proxy: settings.proxy)
            guard let run = try runCurl([], request, input: [], check: check) else { return noCurl(on: server) }
            func noToken(_ detail: String, isRefused: Bool = false) -> AlertDelivery {
                AlertDelivery(failure: .alertSendNoToken(server: server, detail: Self.shown(detail, settings), refused: isRefused))
            }
            guard run.end.status == 0 else { return noToken(run.cause) }
            switch TokenAnswer(output: run.output) {
            case .refusal(let cause): return noToken(cause, isRefused: true)
            case .unreadable(let status): return noToken("the answer has the HTTP status \(status), and no token")
            // From here on, the token is the secret that no failure may repeat.
            case .token(let token): settings.mailPassword = token
            }
        }
        // The path is the name for EHLO.
        var envelope: [(String, String)] = [("url", "\(settings.mailServer)/\(GreetingName.find())"), ("mail-from", settings.sender)]
        envelope += settings.mailTo.map { ("mail-rcpt", $0) }
        let logins: [MailLogin?] = settings.mailUser.isEmpty ? [nil] : settings.mailClient == nil ? [.password, .challenge] : [.token]
        var run: Run?
        for login in logins {
            let options: [(String, String)] = login?.options(user: settings.mailUser, secret: settings.mailPassword) ?? []
            run = try runCurl(arguments(for: .mail, settings), envelope + options, input: mail, check: check)
            // A wrong password is tried only once, because a directory locks the account after a few attempts.
            guard run?.lacksLoginMethod == true else { break }
        }
        return delivery(after: run, by: .mail, settings, from: server)
    }

    /// Nil if the program did not start.
    private static func run(
        _ program: ChildProgram, input: [UInt8], secondInput: [UInt8]?, check: () throws(Stop) -> Void
    ) throws(Stop) -> Run? {
        var output: [UInt8] = []
        let result = try program.run(input: input, secondInput: secondInput, check: check) { (part) throws(Stop) in
            output += part.prefix(Self.answerBytes - output.count)
        }
        guard case .success(let end) = result else { return nil }
        return Run(end: end, output: String(decoding: output, as: UTF8.self))
    }

    /// Mail systems need their setuid or setgid bit, which the agent's unit forbids. dma would fail, and Exim would accept the mail and
    /// never deliver it. So systemd starts sendmail in a unit of its own, where a delivery in the background may go on.
    private func localMailer(_ settings: AlertSettings) -> ChildProgram {
        let arguments = ["-i", "-f", settings.sender, "--"] + settings.mailTo
        guard ServiceManager.isPresent, SystemFile.exists(sendmail),
            SystemFile.text("/proc/self/status")?.contains("NoNewPrivs:\t1") == true
        else { return ChildProgram(path: sendmail, arguments: arguments) }
        let options = ["--quiet", "--pipe", "--collect", "--property=KillMode=process", "--property=RuntimeMaxSec=300"]
        return ChildProgram(path: "/usr/bin/systemd-run", arguments: options + ["--", sendmail] + arguments)
    }

    // MARK: curl

    /// curl follows no redirect, because the next address would get the alerts or the secret unchecked.
    ///
    /// - Parameter options: they go through a pipe, so they may have secrets.
    private func runCurl(
        _ arguments: [String], _ options: [(String, String)], input: [UInt8], check: () throws(Stop) -> Void
    ) throws(Stop) -> Run? {
        // `--disable` must be the first one: it ignores the configuration of the user.
        var words: [String] = ["--disable", "--config", ChildProgram.secondInputPath, "--silent", "--show-error", "--globoff"]
        if let authorityFile { words += ["--cacert", authorityFile] }
        let configuration: [UInt8] = Array(options.map { CurlOption.line($0, $1) + "\n" }.joined().utf8)
        return try Self.run(ChildProgram(path: curl, arguments: words + arguments), input: input, secondInput: configuration, check: check)
    }

    private func noCurl(on server: String) -> AlertDelivery {
        AlertDelivery(failure: .alertSendNoProgram(server: server, program: curl, mail: false))
    }

    /// The options that are not secret.
    private func arguments(for channel: AlertChannel, _ settings: AlertSettings) -> [String] {
        let words: [String] = ["--output", "/dev/null"]
        guard channel == .mail else {
            return words + [
                "--proto", "=http,https", "--header", "Content-Type: application/json", "--header", "Expect:", "--user-agent", "ovm",
                "--data-binary", "@-", "--write-out", "%{http_code}",
            ]
        }
        // Without a login, STARTTLS is used as mail servers use it: if it is offered, and with any certificate.
        let isStrict = !settings.mailUser.isEmpty || settings.mailServer.hasPrefix("smtps:")
        // The headers of SMTP are the answers of the server.
        return words + ["--proto", "=smtp,smtps", "--upload-file", "-", "--mail-rcpt-allowfails", "--dump-header", "-"]
            + (isStrict ? ["--ssl-reqd"] : ["--ssl", "--insecure"])
    }

    private func delivery(after run: Run?, by channel: AlertChannel, _ settings: AlertSettings, from server: String) -> AlertDelivery {
        run.map { Self.outcome(of: $0, by: channel, settings, from: server) } ?? noCurl(on: server)
    }

    private static func outcome(of run: Run, by channel: AlertChannel, _ settings: AlertSettings, from server: String) -> AlertDelivery {
        let end: ChildProgram.End = run.end
        // The status of HTTP, or the lines of the mail server.
        let answer: String = run.output
        // A mail server answers 4xx or 5xx to a command that it refuses. Its answer to QUIT does not count.
        let lines = answer.split(whereSeparator: \.isNewline)
        let last: Substring? = channel == .mail ? lines.last { $0.hasPrefix("4") || $0.hasPrefix("5") } : nil
        // Microsoft 365 appends its host and the time in brackets. They would make each failure another one.
        let refusal: String? = last.map { shown(String($0).replacing(#/\ \[[^\]]*\]$/#, with: ""), settings) }
        if end.status == 0, channel == .mail {
            let isPartial =
                settings.mailTo.count > 1 && lines.prefix { !$0.hasPrefix("354") }.contains { $0.hasPrefix("4") || $0.hasPrefix("55") }
            return AlertDelivery(isSent: true, failure: isPartial ? .alertSendRecipientRefused(server: server, detail: refusal) : nil)
        }
        if channel == .webhook, answer.hasPrefix("2") { return AlertDelivery(isSent: true) }
        // The exit statuses are those of libcurl-errors(3).
        let fault =
            switch end.status {
            case 5, 6: "name"
            case 7: "connection"
            case 60, 77: "certificate"
            case 35, 64: "tls"
            case 67: run.lacksLoginMethod ? "method" : settings.mailClient == nil ? "login" : "token"
            default: "other"
            }
        if fault == "other", let detail = end.status == 0 ? "HTTP status \(answer)" : refusal {
            return AlertDelivery(failure: .alertSendRefused(server: server, channel: channel, detail: detail))
        }
        var detail: String = shown(run.cause, settings)
        // An answer 50x is about syntax, and could repeat the encoded password.
        if end.status == 67, let refusal, !refusal.hasPrefix("50") { detail += " (\(refusal))" }
        return AlertDelivery(failure: .alertSendFailed(server: server, channel: channel, detail: detail, fault: fault))
    }

    /// A foreign text without the secrets. The host of a webhook can be its only secret part.
    private static func shown(_ text: String, _ settings: AlertSettings) -> String {
        var host = String(decoding: AlertSettings.host(of: settings.webhook), as: UTF8.self)
        if let colon = host.lastIndex(of: ":"), !host.hasSuffix("]") { host = String(host[..<colon]) }
        var bytes = Array(text.utf8)
        for secret in [settings.webhook, settings.mailPassword, host] where !secret.isEmpty && !settings.mailServer.contains(secret) {
            bytes.replace(Array(secret.utf8), with: Array("(hidden)".utf8))
        }
        var line = AlertLetter.line(String(decoding: bytes, as: UTF8.self), bytes: detailBytes)[...]
        while line.last == " " || line.last == "." { line.removeLast() }
        return String(line)
    }
}
