package import PoolModel
import SystemBasics

/// Lists and installs the updates of this server with the script `Deploy/update-packages`, which runs apt in a unit of its own.
package struct PackageManager: Sendable {
    /// The script's exit status while apt works.
    private static let isWorking: Int32 = 75
    private static let script = "/usr/lib/ovm/update-packages"
    private static let outputLimit = 1_024 * 1_024

    private let threads = CallThreads(name: "ovm.update", most: 2, mostWaiting: 0)

    init() {}

    /// - Returns: nil until the work has ended.
    func update(_ order: UpdateOrder) async -> UpdateOutcome? {
        do throws(CallEnd) {
            return try await threads.run(timeout: .seconds(60), slowness: .seconds(60), onSlow: { _ in }) { self.ask(order) }
        } catch {
            // The agent asks again, and the task has a timeout.
            return nil
        }
    }

    /// The reason why the server must not reboot now: it may not come back with a half-installed kernel. Nil if there is none.
    func obstacleToReboot() async -> String? {
        do throws(CallEnd) {
            return try await threads.run(timeout: .seconds(60), slowness: .seconds(60), onSlow: { _ in }) { () -> String? in
                // A server without our package has no script.
                let result = ChildProgram(path: Self.script, arguments: ["may-reboot"]).run(check: {}) { _ in }
                guard case .success(let end) = result, end.status != 0 else { return nil }
                return end.errors.withoutOuterSpaces
            }
        } catch {
            return "The package manager does not answer."
        }
    }

    /// Reads lines with a name, the new version, and the installed version if there is one.
    package static func list(from text: String) -> UpdateOutcome {
        var packages: [PackageUpdate] = []
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ").map { String($0) }
            guard (2...3).contains(words.count),
                let update = PackageUpdate(name: words[0], version: words[1], installedVersion: words.dropFirst(2).first)
            else { return .failed(.foreign("The pool cannot read this update: \(line.prefix(200)). Install it with apt on the server.")) }
            packages.append(update)
        }
        guard packages.count <= PackageUpdate.listLimit else {
            return .failed(.foreign("More than \(PackageUpdate.listLimit) updates wait. Install them with apt on the server."))
        }
        return .listed(packages)
    }

    private func ask(_ order: UpdateOrder) -> UpdateOutcome? {
        var verb = "check"
        var input = ""
        if case .install(_, let packages) = order {
            verb = "install"
            input = packages.map { "\($0.name) \($0.version)\n" }.joined()
        }
        var output: [UInt8] = []
        let program = ChildProgram(path: Self.script, arguments: [verb, order.task.description])
        let result = program.run(input: Array(input.utf8), check: {}) { output += $0.prefix(Self.outputLimit - output.count) }
        guard case .success(let end) = result else {
            return .failed(.foreign("The agent cannot run \(Self.script). Install ovm from its Debian package."))
        }
        // The stop of a witness's agent sends a signal to the script too.
        guard end.status != Self.isWorking, end.status < 128 else { return nil }
        guard end.status == 0 else { return .failed(.foreign(String(end.errors.withoutOuterSpaces.suffix(PoolLimits.causeBytes)))) }
        guard case .check = order else { return .installed }
        return Self.list(from: String(decoding: output, as: UTF8.self))
    }
}
