import AgentPorts
import Glibc
import SystemBasics

/// Finds the kind of a fault in the words of restic, ssh, curl or an S3 server. restic 0.14 has only one exit status for all of them.
enum Faults {
    /// The first matching phrase wins. All phrases are in lower case.
    private static let phrases: [(BackupError.Kind, [String])] = [
        (.local, ["nice: ", "prlimit: ", "out of memory", "ended by signal", "cannot allocate memory"]),
        (.wrongClock, ["requesttimetooskewed", "difference between the request time", " is before 2", "certificate is not yet valid"]),
        (.targetFull, ["no space left", "quota exceeded", "quotaexceeded", "storagefull", "minimum free drive", "minimum free disk"]),
        // SFTP has no code for a full disk, and restic 0.14 does not ask for the free space after a write.
        (.targetFull, ["write: sftp: \"failure\""]),
        (.untrusted, ["host key verification failed", "x509:", "ssl certificate problem", "no alternative certificate"]),
        (.wrongKey, ["wrong password"]),
        (.locked, ["already locked"]),
        (
            .denied,
            [
                "permission denied", "access denied", "accessdenied", "access key id", "invalidaccesskeyid", "signaturedoesnotmatch",
                "signature we calculated", "read-only file system", "403 forbidden",
            ]
        ),
        (
            .unreachable,
            [
                "connection refused", "no such host", "could not resolve", "timed out", "timeout", "no route to host", "is unreachable",
                "connection reset", "connection closed", "connection lost", "ssh command exited", "failed to connect", "dial tcp",
                "broken pipe", "unable to start the sftp session", "not responding", "stale file handle",
            ]
        ),
        (.notFound, ["no matching id found", "not found in snapshot"]),
        (
            .damaged,
            [
                "ciphertext verification failed", "repository contains errors", "invalid data returned", "not found in repository",
                "not found in index", "does not match", "is damaged", "is too short", "unexpected eof", "> not found", "readfull(<data/",
                "loadindex returned errors", "not found in the repository index", "nonce is invalid",
            ]
        ),
    ]
    private static let retry = "retrying after"
    private static let absence = ["no such file", "does not exist", "nosuchbucket"]

    /// The error of a program that has failed with this error output.
    static func error(in text: String) -> BackupError {
        let lines = text.split(whereSeparator: \.isNewline).flatMap(plainLines)
        // A fault that a retry has overcome is not the cause.
        let error = error(in: lines.filter { !$0.contains(retry) })
        let retried = Self.error(in: lines.filter { $0.contains(retry) })
        return error.kind == .other && retried.kind != .other ? retried : error
    }

    /// With `--json`, restic 0.18 puts its last words into a document.
    private static func plainLines(_ line: Substring) -> [Substring] {
        struct Exit: Decodable { let message: String }
        guard line.hasPrefix("{") else { return [line] }
        do { return (try JSON.read(line.utf8) as Exit).message.split(whereSeparator: \.isNewline) } catch { return [line] }
    }

    private static func error(in texts: [Substring]) -> BackupError {
        let lines = texts.map { (text: String($0), lower: $0.lowercased()) }
        for (kind, phrases) in phrases {
            for phrase in phrases {
                if let line = lines.last(where: { $0.lower.contains(phrase) }) { return BackupError(kind, line.text) }
            }
        }
        if let line = lines.last(where: { unreadableFile(in: $0.text) != nil }) { return BackupError(.damaged, line.text) }
        if let line = lines.last(where: { line in absence.contains { line.lower.contains($0) } }) {
            if line.lower.contains("failed to find snapshot") { return BackupError(.notFound, line.text) }
            let isWhole = ["config file", "<config/", "specified bucket", "nosuchbucket"].contains { line.lower.contains($0) }
            return BackupError(isWhole ? .noRepository : .damaged, line.text)
        }
        return BackupError(.other, (lines.last { $0.lower.hasPrefix("fatal") } ?? lines.first)?.text ?? "")
    }

    /// The error in a line with which restic announces a retry, if waiting would not help. restic would retry for up to 15 minutes.
    static func lasting(in line: String) -> BackupError? {
        guard line.contains(retry) else { return nil }
        let error = error(in: line)
        // This is the first request of each command.
        if [.unreachable, .noRepository].contains(error.kind) { return line.hasPrefix("Stat(<config/") ? error : nil }
        if error.kind == .damaged, let file = unreadableFile(in: line) {
            // The pauses grow, and one of 20 s follows about half a minute of failures. A list of snapshots has less time.
            return pause(in: line) >= (file.kind == "snapshot" ? 3 : 20) ? error : nil
        }
        if error.kind == .damaged { return line.hasPrefix("Load(<data/") && isAbsence(error) ? error : nil }
        return [.targetFull, .wrongClock, .denied, .untrusted].contains(error.kind) ? error : nil
    }

    /// The seconds until restic's next attempt, up to a minute.
    private static func pause(in line: String) -> Double {
        let text: Substring = line.firstRange(of: retry + " ").map { line[$0.upperBound...].prefix { $0 != ":" } } ?? ""
        guard !text.hasSuffix("ms") else { return 0 }
        return text.contains("m") ? 60 : Double(text.dropLast()) ?? 0
    }

    /// Whether the storage has answered a reading with an error. SFTP has no code for EIO, and sends its general one.
    static func isReadError(_ line: String) -> Bool {
        let lower: String = line.lowercased()
        return lower.contains("input/output error") || lower.contains("sftp: \"failure\"")
            || (lower.contains("remote") && lower.withoutOuterSpaces.hasSuffix(": failure"))
    }

    /// The kind and the first digits of a file that restic cannot read, in a line such as `Load(<data/3f2a9c1e00>, 0, 0) returned error`.
    static func unreadableFile(in line: String) -> (kind: String, digits: String)? {
        guard line.hasPrefix("Load(<"), isReadError(line) else { return nil }
        let names: [String] = line.dropFirst(6).prefix { $0 != ">" }.split(separator: "/").map(String.init)
        guard names.count == 2, ["data", "index", "snapshot"].contains(names[0]), Names.isIdentifier(names[1]) else { return nil }
        return (names[0], names[1])
    }

    /// Whether a file of the repository is missing.
    static func isAbsence(_ error: BackupError) -> Bool { error.kind == .damaged && absence.contains { error.detail.contains($0) } }
}

extension BackupError {
    private static let detailBytes = 300

    /// A system call of this server has failed.
    static func system(_ action: String, _ code: Int32 = errno) -> BackupError {
        BackupError(.local, "cannot \(action): \(String(cString: strerror(code)))")
    }

    /// The error as it leaves the module. A target chooses a part of the words, so only visible ASCII stays.
    func hiding(_ secrets: [String]) -> BackupError {
        let text = secrets.filter { !$0.isEmpty }.reduce(detail) { $0.replacing($1, with: "***") }
        let visible = text.utf8.prefix(Self.detailBytes).map { (0x20..<0x7F).contains($0) ? $0 : UInt8(ascii: " ") }
        return BackupError(kind, String(decoding: visible, as: UTF8.self).withoutOuterSpaces)
    }
}
