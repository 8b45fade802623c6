import FoundationEssentials
import Glibc
import NetworkPorts
import SystemBasics

/// Runs the programs of the server, each with a timeout.
struct Programs {
    private static let outputLimit = 64 * 1_024

    /// The folders with the programs.
    let folders: [String]

    /// Returns the output. A failure has the first line of the program's error.
    @discardableResult
    func run(_ name: String, _ arguments: [String], input: String = "", timeout: Duration = .seconds(30)) throws(NetworkError) -> String {
        let paths: [String] = folders.map { "\($0)/\(name)" }
        guard let path = paths.first(where: { (path: String) in access(path, X_OK) == 0 }) else {
            throw NetworkError(
                "The program `\(name)` is missing. Install the packages nftables, iproute2, wireguard-tools and xenstore-utils.")
        }
        let deadline = ContinuousClock.now + timeout
        var output: [UInt8] = []
        let end = try ChildProgram(path: path, arguments: arguments).run(input: Array(input.utf8)) { () throws(NetworkError) in
            guard ContinuousClock.now < deadline else { throw NetworkError("`\(name)` has timed out. Check the load of the server.") }
        } onOutput: { (part) throws(NetworkError) in
            output += part.prefix(Self.outputLimit - output.count)
        }
        switch end {
        case .failure(let failure): throw NetworkError(call: "start \(path)", code: failure.code)
        case .success(let end) where end.status != 0:
            let reason = end.errors.prefix { $0 != "\n" }.prefix(120)
            throw NetworkError(
                "`\(name)` has failed (\(reason)). Check the modules nf_tables, nft_meta_bridge, 8021q, vxlan and wireguard.")
        case .success: return String(decoding: output, as: UTF8.self)
        }
    }

    /// Like `run`, for work whose failure has no consequence.
    @discardableResult
    func attempt(_ name: String, _ arguments: [String], timeout: Duration) -> String? {
        do { return try run(name, arguments, timeout: timeout) } catch { return nil }
    }

    /// Runs the commands of nftables as one transaction.
    func load(_ rules: String) throws(NetworkError) { try run("nft", ["-f", "-"], input: rules) }

    /// Runs commands of `ip` or `bridge`, up to the first failure.
    func batch(_ name: String, _ commands: [String]) throws(NetworkError) {
        if !commands.isEmpty { try run(name, ["-batch", "-"], input: commands.joined(separator: "\n") + "\n") }
    }

    /// The commands that delete a table, whether it exists or not.
    static func deletion(of table: String) -> String { "table \(table)\ndelete table \(table)\n" }
}

/// Small files that other programs read at any time.
enum WholeFile {
    static func read(_ path: String) -> String? { FileManager.default.contents(atPath: path).map { String(decoding: $0, as: UTF8.self) } }

    /// Replaces the file in one step, and makes its folder. Two threads must not write one file at once.
    static func write(_ text: String, to path: String, mode: mode_t) throws(NetworkError) {
        for slash in path.indices.dropFirst() where path[slash] == "/" { mkdir(String(path[..<slash]), 0o755) }
        let descriptor = open(path + ".new", O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, mode)
        guard descriptor >= 0 else { throw NetworkError(call: "write \(path)") }
        let isWritten = Glibc.write(descriptor, text, text.utf8.count) == text.utf8.count && fchmod(descriptor, mode) == 0
        guard close(descriptor) == 0, isWritten, rename(path + ".new", path) == 0 else { throw NetworkError(call: "write \(path)") }
    }

    static func names(in folder: String) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: folder) } catch { return [] }
    }
}

extension NetworkError {
    init(call: String, code: Int32 = errno) {
        self.init("The agent cannot \(call) (\(String(cString: strerror(code)))). Look for the cause in the server's journal.")
    }
}
