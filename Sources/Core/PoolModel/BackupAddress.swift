/// The checked address of a backup target. No part of it can be an option or a special character of another program.
package enum BackupAddress: Hashable, Sendable {
    /// `/FOLDER`
    case folder(String)
    /// `sftp://USER@HOST[:PORT]/FOLDER`, or `sftp:USER@HOST:/FOLDER`. The folder is absolute.
    case sftp(user: String, host: String, port: Int, folder: String)
    /// `s3:https://HOST[:PORT]/BUCKET[/FOLDER]`, or the same with `http`. `server` has the scheme and the port. `folder` may be empty.
    case s3(server: String, bucket: String, folder: String)

    /// The limit for the text, in bytes.
    package static let textBytes = 1_024

    /// Nil for any other form. Names of folders have only letters, digits and `._-+=@`. An IPv6 address is in square brackets.
    package init?(_ text: String) {
        guard text.utf8.count <= Self.textBytes else { return nil }
        if text.hasPrefix("/") {
            guard let names = Self.names(text[...]), !names.isEmpty else { return nil }
            self = .folder("/" + names.joined(separator: "/"))
        } else if text.hasPrefix("sftp:") {
            let rest = text.dropFirst(text.hasPrefix("sftp://") ? 7 : 5)
            guard let at = rest.firstIndex(of: "@"), let slash = rest.firstIndex(of: "/"), at < slash, Self.isWord(rest[..<at], "._-")
            else { return nil }
            var server = rest[at..<slash].dropFirst()
            if !text.hasPrefix("sftp://"), server.popLast() != ":" { return nil }
            guard let (host, port) = Self.server(server), let names = Self.names(rest[slash...]), !names.isEmpty else { return nil }
            self = .sftp(user: String(rest[..<at]), host: host, port: port ?? 22, folder: "/" + names.joined(separator: "/"))
        } else if let start = ["s3:https://", "s3:http://"].first(where: text.hasPrefix) {
            let rest = text.dropFirst(start.count)
            guard let slash = rest.firstIndex(of: "/"), Self.server(rest[..<slash]) != nil, let names = Self.names(rest[slash...]),
                let bucket = names.first, Self.isWord(bucket, "._-"), names.allSatisfy({ Self.isWord($0, "._-") })
            else { return nil }
            self = .s3(
                server: String(text[..<slash].dropFirst(3)), bucket: String(bucket), folder: names.dropFirst().joined(separator: "/"))
        } else {
            return nil
        }
    }

    /// The usual spelling. `init` and restic read it as the same address.
    package var text: String {
        switch self {
        case .folder(let path): path
        case .sftp(let user, let host, let port, let folder):
            // With one slash after the port, restic would begin in the user's home folder.
            port == 22 && !host.contains(":")
                ? "sftp:\(user)@\(host):\(folder)" : "sftp://\(user)@\(host.contains(":") ? "[\(host)]" : host):\(port)/\(folder)"
        case .s3(let server, let bucket, let folder): "s3:\(server)/\(bucket)\(folder.isEmpty ? "" : "/" + folder)"
        }
    }

    private static func names(_ path: Substring) -> [Substring]? {
        let names = path.split(separator: "/")
        return names.allSatisfy { $0 != "." && $0 != ".." && isWord($0, "._-+=@") } ? names : nil
    }

    static func server(_ text: Substring) -> (host: String, port: Int?)? {
        var (host, port) = (text, Int?.none)
        if let colon = text.lastIndex(of: ":"), text.last != "]" {
            guard let number = Int(text[colon...].dropFirst()), (1...65_535).contains(number) else { return nil }
            (host, port) = (text[..<colon], number)
        }
        if host.first == "[", host.last == "]" {
            let inner = host.dropFirst().dropLast()
            return inner.contains(":") && isWord(inner, ":.") ? (String(inner), port) : nil
        }
        return isWord(host, "._-") ? (String(host), port) : nil
    }

    static func isWord(_ text: Substring, _ signs: String) -> Bool {
        !text.isEmpty && text.first != "-" && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || signs.contains($0)) }
    }
}
