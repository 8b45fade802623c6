import SystemBasics

/// systemctl(1) on this server.
struct Systemctl: Sendable {
    static let standardPath = "/usr/bin/systemctl"
    let program: String

    /// The reason of a failure. Its description is part of a sentence.
    enum Failure: Sendable, CustomStringConvertible {
        case notRun(program: String)
        case ended(status: Int32)

        var description: String {
            switch self {
            case .notRun(let program): "ovm could not run \(program)"
            case .ended(let status): "systemctl ended with status \(status)"
            }
        }
    }

    /// Runs systemctl and waits for its end.
    ///
    /// - Returns: nil after a success.
    func run(_ arguments: [String]) -> Failure? {
        guard let status = ProgramStart(path: program, arguments: arguments, group: .own).run() else { return .notRun(program: program) }
        return status == 0 ? nil : .ended(status: status)
    }
}
