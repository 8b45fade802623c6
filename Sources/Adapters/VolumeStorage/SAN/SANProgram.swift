import AgentPorts
import PoolModel
import ServerEnvironment
import SystemBasics

/// A program that a SAN needs.
struct SANProgram: Sendable {
    struct Answer {
        let status: Int32
        let output: String
        let errors: String
    }

    static let blkdiscard = SANProgram(path: "/sbin/blkdiscard", debianPackage: "util-linux")
    static let dmsetup = SANProgram(path: "/sbin/dmsetup", debianPackage: "dmsetup")
    static let fallocate = SANProgram(path: "/usr/bin/fallocate", debianPackage: "util-linux")
    static let iscsiadm = SANProgram(path: "/sbin/iscsiadm", debianPackage: "open-iscsi")
    static let multipath = SANProgram(path: "/sbin/multipath", debianPackage: "multipath-tools")
    static let multipathd = SANProgram(path: "/sbin/multipathd", debianPackage: "multipath-tools")
    static let systemctl = SANProgram(path: "/bin/systemctl", debianPackage: "systemd")
    static let udevadm = SANProgram(path: "/bin/udevadm", debianPackage: "udev")
    static let unshare = SANProgram(path: "/usr/bin/unshare", debianPackage: "util-linux")
    static let wipefs = SANProgram(path: "/sbin/wipefs", debianPackage: "util-linux")
    /// The limit for work that waits until the paths are back.
    static let longTime = Duration.seconds(7 * 86_400)
    private static let outputLimit = 64 << 20

    let path: String
    let debianPackage: String

    func require() throws(ConnectionFailure) {
        guard SystemFile.exists(path) else { throw ConnectionFailure(fault: .clientMissing, detail: debianPackage) }
    }

    /// The status is -1 if the program was not started, or was killed.
    @discardableResult
    func run(_ arguments: [String], input: String = "", within time: Duration = .seconds(90)) -> Answer {
        var output: [UInt8] = []
        let deadline = WorkWatch.now() + time
        let check = { () throws(StorageStop) in
            guard WorkWatch.now() < deadline else { throw StorageStop.cancelled }
        }
        do throws(StorageStop) {
            let child = ChildProgram(path: path, arguments: arguments)
            let result = try child.run(input: Array(input.utf8), check: check) { (part) throws(StorageStop) in
                guard output.count + part.count <= Self.outputLimit else { throw StorageStop.cancelled }
                output += part
            }
            guard case .success(let end) = result else {
                return Answer(status: -1, output: "", errors: "\(path) of the package \(debianPackage) cannot be run")
            }
            return Answer(status: end.status, output: String(decoding: output, as: UTF8.self), errors: Self.reason(in: end.errors))
        } catch { return Answer(status: -1, output: "", errors: "\(path) did not end in time") }
    }

    /// - Parameter action: as in "The server cannot …".
    @discardableResult
    func output(_ arguments: [String], input: String = "", to action: String) throws(StorageStop) -> String {
        let answer = run(arguments, input: input, within: Self.longTime)
        guard answer.status == 0 else { throw .san(action, answer.errors) }
        return answer.output
    }

    static func reason(in errors: String) -> String {
        errors.split(separator: "\n").map { $0.drop { $0 == " " } }.filter { !$0.hasPrefix("WARNING") }.joined(separator: " ")
    }
}

extension StorageStop {
    static func san(_ action: String, _ reason: String) -> StorageStop {
        .other("\(SystemText.thisServer) cannot \(action) (\(reason)). Check that server (`ovm doctor`), then try again.")
    }
}

extension ConnectionFailure {
    static func san(_ stop: StorageStop) -> ConnectionFailure { ConnectionFailure(fault: .other, detail: stop.failure.message) }
}
