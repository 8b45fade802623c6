import AgentPorts
import Glibc
package import PoolModel
import SystemBasics

/// The updates, the reboot and the shutdown of this server, through systemd.
package struct SystemPower: PowerPort {
    private let threads = CallThreads(name: "ovm.power", most: 2, mostWaiting: 0)
    private let packages = PackageManager()

    package init() {}

    package func rebootReasons() async -> [RebootReason] { InstalledUpdates().rebootReasons }

    package func reboot() async -> String? {
        // An agent that somebody has started by hand would not come back. The computer may not even be a server.
        guard ServiceManager.isPresent else {
            return "The agent does not run as a service of systemd. Start it with `systemctl enable --now ovm-agent`."
        }
        if let obstacle = await packages.obstacleToReboot() { return obstacle }
        guard let end = await systemctl("reboot", timeout: .seconds(60)) else { return "`systemctl reboot` did not start, or did not end." }
        return end.status == 0 ? nil : "`systemctl reboot` ended with status \(end.status). \(end.errors.withoutOuterSpaces)"
    }

    package func update(_ order: UpdateOrder) async -> UpdateOutcome? {
        // An agent that somebody has started by hand may be a demonstration on a workstation.
        guard ServiceManager.isPresent else {
            return .failed(.foreign("The agent does not run as a service of systemd. Start it with `systemctl enable --now ovm-agent`."))
        }
        return await packages.update(order)
    }

    /// Whether systemd stops the agent because the whole server goes down.
    package func isGoingDown() async -> Bool {
        guard ServiceManager.isPresent else { return false }
        return await systemctl("is-system-running", timeout: .seconds(5))?.output == "stopping\n"
    }

    private func systemctl(_ verb: String, timeout: Duration) async -> (status: Int32, output: String, errors: String)? {
        do throws(CallEnd) {
            return try await threads.run(timeout: timeout, slowness: timeout, onSlow: { _ in }) {
                var output: [UInt8] = []
                let end = ChildProgram(path: "/usr/bin/systemctl", arguments: [verb]).run(check: {}) { output += $0.prefix(64) }
                guard case .success(let end) = end else { return nil }
                return (end.status, String(decoding: output, as: UTF8.self), end.errors)
            }
        } catch {
            return nil
        }
    }
}

/// Finds the updates that are installed on this server, and that only a reboot puts into use.
package struct InstalledUpdates {
    private let root: String

    /// - Parameter root: the folder that is used as `/`.
    package init(root: String = "") { self.root = root }

    package var rebootReasons: [RebootReason] {
        let files = SystemFile.names(in: "\(root)/boot", limit: 1_024)
        var reasons: [RebootReason] = []
        if let major = line("/sys/hypervisor/version/major"), let minor = line("/sys/hypervisor/version/minor"),
            isNewer(files.filter { $0.hasPrefix("xen-") && $0.hasSuffix(".gz") }, than: "\(major).\(minor)", parts: 2)
        {
            reasons.append(.xen)
        }
        if let release = line("/proc/sys/kernel/osrelease"), isNewer(files.filter { $0.hasPrefix("vmlinuz-") }, than: release, parts: 4) {
            reasons.append(.kernel)
        }
        if SystemFile.exists("\(root)/run/reboot-required") { reasons.append(.packages) }
        return reasons
    }

    /// Whether a file has a higher version in its name, or has the running version and was installed after the boot. Debian keeps the name
    /// for most updates of Xen.
    private func isNewer(_ files: [String], than running: String, parts: Int) -> Bool {
        func numbers(_ text: String) -> [Int] { Array(text.split { !$0.isNumber }.compactMap { Int($0) }.prefix(parts)) }
        return files.contains { file in
            guard numbers(file) == numbers(running) else { return numbers(running).lexicographicallyPrecedes(numbers(file)) }
            // dpkg keeps the time of the build as the modification time.
            var status = stat()
            guard stat("\(root)/boot/\(file)", &status) == 0, let bootTime else { return false }
            return status.st_ctim.tv_sec > bootTime
        }
    }

    /// In seconds since 1970.
    private var bootTime: Int? {
        guard let uptime = line("/proc/uptime").flatMap({ Int($0.prefix { $0.isNumber }) }) else { return nil }
        return time(nil) - uptime
    }

    private func line(_ path: String) -> String? { SystemFile.text(root + path)?.split(separator: "\n").first.map(String.init) }
}
