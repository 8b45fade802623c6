import Foundation

/// systemctl(1) on this server.
struct Systemctl: Sendable {
    static let standardPath = "/usr/bin/systemctl"
    let program: String

    /// Runs systemctl and waits for its end.
    ///
    /// - Returns: the reason of a failure, as part of a sentence; nil after a success.
    func run(_ arguments: [String]) -> String? {
        let process = Process()
        process.executableURL = URL(filePath: program)
        process.arguments = arguments
        do { try process.run() } catch { return "ovm could not start \(program)" }
        process.waitUntilExit()
        return process.terminationStatus == 0 ? nil : "systemctl ended with status \(process.terminationStatus)"
    }
}
