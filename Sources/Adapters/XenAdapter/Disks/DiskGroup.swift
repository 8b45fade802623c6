import Glibc
import ServerEnvironment

/// The control group with the threads of blkback that serve one domain (Documentation/admin-guide/cgroup-v2.rst of Linux).
struct DiskGroup {
    private static let name: String = "ovm-disks"
    static let unlimited: String = rule(operations: nil, bytes: nil)

    private let top: String
    private let folder: String

    /// - Parameter root: the folder that is used as `/`.
    init(of domain: UInt32, root: String = "") {
        top = "\(root)/sys/fs/cgroup"
        folder = "\(top)/\(Self.name)/\(domain)"
    }

    /// The domains that have a group.
    static func domains(root: String) -> [UInt32] {
        SystemFile.names(in: "\(root)/sys/fs/cgroup/\(name)", limit: 1 << 16).compactMap { UInt32($0) }
    }

    /// The values in a line of `io.max`, as Linux prints them.
    static func rule(operations: Int?, bytes: Int?) -> String {
        let count: String = operations.map { "\($0)" } ?? "max"
        let rate: String = bytes.map { "\($0)" } ?? "max"
        return "rbps=\(rate) wbps=\(rate) riops=\(count) wiops=\(count)"
    }

    /// Makes the group, unless it exists.
    func make() throws(FileFailure) {
        guard !SystemFile.exists("\(folder)/io.max") else { return }
        guard words(in: "\(top)/cgroup.controllers").contains("io") else {
            throw FileFailure(reason: "Linux has no controller `io` in \(top). Boot Domain-0 with version 2 of the control groups.")
        }
        // systemd cannot switch the controller off at the top while a group below passes it on.
        for (parent, child) in [(top, "\(top)/\(Self.name)"), ("\(top)/\(Self.name)", folder)] {
            try write("+io", to: "\(parent)/cgroup.subtree_control")
            guard mkdir(child, 0o755) == 0 || errno == EEXIST else { throw FileFailure("make the control group \(child)", errno) }
        }
    }

    /// Gives these devices the rule, and frees all others.
    ///
    /// - Parameter devices: their numbers, such as `7:3`.
    func limit(_ devices: Set<String>, to rule: String) throws(FileFailure) {
        var present: [String: String] = [:]
        for line in (SystemFile.text("\(folder)/io.max") ?? "").split(separator: "\n") {
            let parts: [Substring] = line.split(separator: " ", maxSplits: 1)
            if parts.count == 2 { present[String(parts[0])] = String(parts[1]) }
        }
        for device in devices.union(present.keys).sorted() {
            let wanted: String = devices.contains(device) ? rule : Self.unlimited
            if present[device] != wanted { try write("\(device) \(wanted)", to: "\(folder)/io.max") }
        }
    }

    func add(_ threads: [Int32]) throws(FileFailure) {
        let present: [Substring] = words(in: "\(folder)/cgroup.procs")
        for thread in threads where !present.contains("\(thread)") { try write("\(thread)", to: "\(folder)/cgroup.procs") }
    }

    /// Lets all waiting requests pass. The agent's next look limits a running guest again.
    func lift() {
        // After a failure the requests only take longer. Their device counts them until they end.
        do { try limit([], to: Self.unlimited) } catch { return }
    }

    /// Ends the limit, and deletes the group.
    func remove() throws(FileFailure) {
        try limit([], to: Self.unlimited)
        for thread in words(in: "\(folder)/cgroup.procs") { try write(String(thread), to: "\(top)/cgroup.procs") }
        rmdir(folder)
    }

    private func words(in file: String) -> [Substring] { (SystemFile.text(file) ?? "").split(whereSeparator: \.isWhitespace) }

    private func write(_ text: String, to file: String) throws(FileFailure) {
        let line: String = text + "\n"
        let descriptor: Int32 = open(file, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { throw FileFailure("open \(file)", errno) }
        defer { close(descriptor) }
        // ESRCH: the thread has ended.
        guard Glibc.write(descriptor, line, line.utf8.count) >= 0 || errno == ESRCH else { throw FileFailure("write to \(file)", errno) }
    }
}
