import ServerEnvironment
import SystemBasics

/// The name of this server in EHLO. RFC 5321 §4.1.4 asks for a full name, or else for an address in brackets.
enum GreetingName {
    private struct Late: Error {}

    /// A failed DNS must not hold up the alert about it.
    private static let lookupTimeout: Duration = .seconds(2)

    static func find() -> String {
        choose(host: SystemFile.text("/proc/sys/kernel/hostname") ?? "", canonical: canonical, addresses: OwnAddress.all)
    }

    /// - Parameter canonical: the name that /etc/hosts or DNS has for the host name.
    static func choose(host: String, canonical: () -> String, addresses: () -> [String]) -> String {
        if let name = full(host) ?? full(canonical()) { return name }
        let address: String = addresses().first { !OwnAddress.isLocal($0) } ?? "127.0.0.1"
        return address.contains(":") ? "[IPv6:\(address)]" : "[\(address)]"
    }

    private static func full(_ line: String) -> String? {
        let name: String = String(line.prefix { !$0.isNewline })
        let isValid: Bool = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-.".contains($0)) }
        return isValid && name.split(separator: ".").count > 1 && !name.hasPrefix("localhost.") ? name : nil
    }

    /// Unlike getaddrinfo(3), a program can have a timeout.
    private static func canonical() -> String {
        let deadline: ContinuousClock.Instant = .now + lookupTimeout
        var output: [UInt8] = []
        func check() throws(Late) { if ContinuousClock.now >= deadline { throw Late() } }
        do throws(Late) {
            _ = try ChildProgram(path: "/bin/hostname", arguments: ["--fqdn"]).run(check: check) { (part) throws(Late) in output += part }
        } catch {
            return ""
        }
        return String(decoding: output, as: UTF8.self)
    }
}
