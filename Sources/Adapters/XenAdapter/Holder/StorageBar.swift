import AgentPorts
import Glibc

/// Keeps Domain-0 from sending to its storage: an nftables chain at the egress hook of each device that has an address.
///
/// The output hook is too early: a write that waits for a neighbour gets past it. Bridged frames of guests do not pass the bridge's own hook.
/// The library is loaded once, because the program `nft` may be on a disk that does not answer.
final class StorageBar {
    static let table = "netdev ovm_bar"

    private typealias Run = @convention(c) (OpaquePointer, UnsafePointer<CChar>) -> Int32
    private typealias Buffer = @convention(c) (OpaquePointer) -> UnsafePointer<CChar>?

    private let library: (context: OpaquePointer, run: Run, errors: Buffer)?
    private let openPorts: [Int]
    /// The barred devices. Nil if this process has set no bar.
    private var covered: [String]?

    init(openPorts: [Int]) {
        self.openPorts = Set(openPorts).sorted()
        guard Self.hasNetfilter(), let handle = dlopen("libnftables.so.1", RTLD_NOW | RTLD_LOCAL), let new = dlsym(handle, "nft_ctx_new"),
            let run = dlsym(handle, "nft_run_cmd_from_buffer"), let buffer = dlsym(handle, "nft_ctx_buffer_error"),
            let errors = dlsym(handle, "nft_ctx_get_error_buffer"),
            let context = unsafeBitCast(new, to: (@convention(c) (UInt32) -> OpaquePointer?).self)(0)
        else {
            library = nil
            return
        }
        _ = unsafeBitCast(buffer, to: (@convention(c) (OpaquePointer) -> Int32).self)(context)
        library = (context, unsafeBitCast(run, to: Run.self), unsafeBitCast(errors, to: Buffer.self))
    }

    /// The library would end the process if the kernel has no such sockets (`NETLINK_NETFILTER`).
    private static func hasNetfilter() -> Bool {
        let probe = socket(AF_NETLINK, Int32(SOCK_RAW.rawValue), 12)
        return probe >= 0 && close(probe) == 0
    }

    /// Tries the rules in a table that bars nothing. That also loads the kernel's modules.
    ///
    /// - Returns: the reason why the bar does not work here, or nil.
    func prepare() -> String? {
        let trial = "netdev ovm_trial"
        return (run(rules(table: trial, devices: ["lo"], policy: "accept")) ?? run("delete table \(trial)")).map {
            "nftables cannot bar the storage (\($0)). Install libnftables1, and use Linux 5.16 or later."
        }
    }

    func set(_ isOn: Bool) -> Bool {
        guard isOn else {
            covered = nil
            return run("add table \(Self.table)\ndelete table \(Self.table)") == nil
        }
        guard let devices = Self.devices(), run(rules(table: Self.table, devices: devices, policy: "drop")) == nil else { return false }
        covered = devices
        return true
    }

    func coverNewDevices() {
        if let covered, Self.devices() != covered { _ = set(true) }
    }

    /// One transaction, which replaces the table. DNS and DHCP pass, because the agent may need them to reach the master.
    private func rules(table: String, devices: [String], policy: String) -> String {
        let ports = openPorts.map(String.init).joined(separator: ", ")
        let chains = devices.enumerated().map { number, device in
            """
            chain device\(number) {
              type filter hook egress device "\(device)" priority 0; policy \(policy);
              meta protocol arp accept
              meta mark \(BarPass.mark) accept
              meta l4proto { 1, 58 } accept
              tcp sport { \(ports) } accept
              tcp dport { \(ports) } accept
              udp dport { 53, 67, 547 } accept
            }

            """
        }
        return "add table \(table)\ndelete table \(table)\ntable \(table) {\n\(chains.joined())}\n"
    }

    /// Returns the first line of the error, or nil.
    private func run(_ commands: String) -> String? {
        guard let library else { return "the library or the kernel's module is missing" }
        guard library.run(library.context, commands) != 0 else { return nil }
        return library.errors(library.context).map { String(String(cString: $0).prefix { $0 != "\n" }) } ?? "no reason was given"
    }

    static func isGuestDevice(_ name: String) -> Bool { name.hasPrefix("vif") }

    private static func devices() -> [String]? {
        var first: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&first) == 0 else { return nil }
        defer { freeifaddrs(first) }
        var names: Set<String> = []
        var next = first
        while let entry = next?.pointee {
            next = entry.ifa_next
            guard let family = entry.ifa_addr?.pointee.sa_family, family == AF_INET || family == AF_INET6 else { continue }
            // An address can have a label such as eth0:1.
            names.insert(String(String(cString: entry.ifa_name).prefix { $0 != ":" }))
        }
        return names.filter { $0 != "lo" && !isGuestDevice($0) }.sorted()
    }
}
