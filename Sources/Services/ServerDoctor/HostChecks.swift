import APIDocuments
import AgentPorts
import Glibc
import NetworkPorts
import ServerEnvironment

/// The checks of Xen and of the system around it.
struct HostChecks: Sendable {
    let server: ThisServer
    let calls: BoundedCalls

    private static let mostNames = 65_536
    private static let logFolder = "/var/log/xen/console"

    func askXen() async -> ThisServer.Xen {
        await calls.run("xen", server.xen) ?? .unavailable(cause: "Xen did not answer \(calls.within).", fix: nil)
    }

    /// The option is `dom0_mem=[SIZE][,min:SIZE][,max:SIZE]`. A minimum alone leaves all memory to Domain-0.
    static func domain0Memory(_ commandLine: String) -> CheckResult {
        let option = commandLine.split(whereSeparator: \.isWhitespace).last { word in
            word.hasPrefix("dom0_mem=") && word.dropFirst("dom0_mem=".count).split(separator: ",").contains { !$0.hasPrefix("min:") }
        }
        return option.map { .passed(.domain0Memory, "Xen was booted with \($0).") } ?? .failed(.domain0MemoryNotFixed)
    }

    func bridge() async -> CheckResult {
        let folder = "\(server.root)/sys/class/net"
        var bridges = SystemFile.names(in: folder, limit: Self.mostNames).filter { SystemFile.exists("\(folder)/\($0)/bridge") }
        // Docker makes this bridge for its containers.
        bridges.removeAll { $0 == "docker0" }
        let openVSwitch = "\(server.root)/usr/bin/ovs-vsctl"
        if SystemFile.exists(openVSwitch) {
            let output = await calls.output(of: openVSwitch, ["--timeout=5", "list-br"])
            bridges += String(decoding: output.bytes, as: UTF8.self).split(separator: "\n").map(String.init)
        }
        // The flag counts, not the carrier. A bridge for guests alone has no carrier until the first guest starts.
        let up = bridges.filter { name in
            let flags = SystemFile.text("\(folder)/\(name)/flags").flatMap { Int($0.dropFirst(2).prefix(while: \.isHexDigit), radix: 16) }
            return (flags ?? 0) & 1 == 1
        }
        guard !up.isEmpty else {
            return bridges.isEmpty ? .failed(.noBridge) : .failed(.bridgeDown, "No bridge is up. Down: \(bridges.joined(separator: ", ")).")
        }
        var closed: [String] = []
        for name in up {
            var ports = SystemFile.names(in: "\(folder)/\(name)/brif", limit: Self.mostNames)
            if !SystemFile.exists("\(folder)/\(name)/bridge") {
                let output = await calls.output(of: openVSwitch, ["--timeout=5", "list-ports", name])
                ports = String(decoding: output.bytes, as: UTF8.self).split(separator: "\n").map(String.init)
            }
            ports.removeAll { port in [".", "vif", "tap", "ovmvx"].contains { port.hasPrefix($0) } }
            // A bridge for NAT needs no card, because the server routes for it.
            let isRouted = SystemFile.text("\(server.root)/proc/sys/net/ipv4/conf/\(name)/forwarding") == "1\n"
            if ports.isEmpty, !isRouted { closed.append(name) }
        }
        guard closed != up else { return .failed(.bridgeWithoutPort) }
        let finding = up.count == 1 ? "The bridge \(up[0]) is up." : "The bridges \(up.joined(separator: ", ")) are up."
        return .passed(.bridge, finding + (closed.isEmpty ? "" : " Without a network card: \(closed.joined(separator: ", "))."))
    }

    /// The agent looks at its DHCP services every two seconds, and starts them again. It leaves a file while that fails.
    func dhcp() -> CheckResult {
        guard let cause = SystemFile.text("\(server.root)\(DHCPFiles.folder)/\(DHCPFiles.fault)") else {
            return .passed(.dhcp, "The agent reports no fault of a DHCP service.")
        }
        return .failed(
            .dhcpFails, "\(ServerFault.dhcpFails.cause) \(cause)",
            fix: "Run `apt-get install dnsmasq-base ethtool bubblewrap` and `modprobe -a veth nft_limit nft_fwd_netdev nft_dup_netdev`.")
    }

    /// The agent watches the handshakes of WireGuard, and leaves a file with the names of the silent servers.
    func tunnels() -> CheckResult {
        guard let names = SystemFile.text("\(server.root)\(TunnelPlan.faultFile)") else {
            return .passed(.tunnels, "The agent reports no silent tunnel of a private network.")
        }
        return .failed(.tunnelSilent, "\(ServerFault.tunnelSilent.cause) No answer comes from \(names).")
    }

    /// The kernel lets the error grow to 16 s unless an NTP client corrects it. The flag STA_UNSYNC would not do: chrony may leave it set.
    func clock() -> CheckResult {
        guard let error = server.clockError() else { return .failed(.clockUnreadable) }
        return error < .seconds(16) ? .passed(.clock, "The clock is synchronised.") : .failed(.clockNotSynchronised)
    }

    /// Looks at the running process, because a changed setting takes effect only at its next start.
    func consoleLogs() async -> CheckResult {
        let folder = "\(server.root)/proc"
        let commands = await calls.run(folder) {
            SystemFile.names(in: folder, limit: Self.mostNames).filter { Int($0) != nil }
                .filter { SystemFile.text("\(folder)/\($0)/comm") == "xenconsoled\n" }
                .map { (SystemFile.text("\(folder)/\($0)/cmdline") ?? "").split(separator: "\0") }
        }
        guard let commands, !commands.isEmpty else {
            return .failed(.consoleLogsOff, "xenconsoled does not run.", fix: "Look at `systemctl status xen`, then reboot the server.")
        }
        for words in commands {
            let options = words.map(String.init) + zip(words, words.dropFirst()).map { "\($0)=\($1)" }
            if let option = options.first(where: ["--log=guest", "--log=all"].contains) {
                // xenconsoled does not make its folder.
                guard SystemFile.exists(server.root + Self.logFolder) else {
                    return .failed(
                        .consoleLogsOff, "The folder \(Self.logFolder) is missing.", fix: "Run `mkdir -m 700 \(Self.logFolder)`.")
                }
                return .passed(.consoleLogs, "xenconsoled runs with \(option).")
            }
        }
        return .failed(.consoleLogsOff)
    }

    func backupTools() async -> CheckResult {
        switch await calls.run("backup tools", server.backupTools) {
        case .success(let version): .passed(.backupTools, "restic \(version) and ssh run, and FUSE can show disks to restic.")
        case .failure(let error): .failed(.backupToolsFail, "\(ServerFault.backupToolsFail.cause) The test reports: \(error.detail)")
        case nil: .failed(.backupToolsFail, "The test of restic and FUSE did not end \(calls.within).")
        }
    }

    func shutdown() async -> CheckResult {
        // The folder exists only if systemd runs the computer: sd_booted(3).
        guard SystemFile.exists("\(server.root)/run/systemd/system") else { return .skipped(.shutdown, "The server does not run systemd.") }
        let output = await calls.output(of: "\(server.root)/usr/bin/systemctl", ["is-active", "ovm-guests.service"])
        guard output.failure == nil else { return .failed(.shutdownUnitInactive) }
        return .passed(.shutdown, "ovm-guests.service is active. It shuts the guests down before the server goes down.")
    }

    func leaseHolder() async -> CheckResult {
        guard SystemFile.exists("\(server.root)/run/systemd/system") else {
            return .skipped(.leaseHolder, "The server does not run systemd.")
        }
        let output = await calls.output(of: "\(server.root)/usr/bin/systemctl", ["is-active", "ovm-lease-holder.service"])
        guard output.failure == nil else { return .failed(.leaseHolderInactive) }
        return .passed(.leaseHolder, "ovm-lease-holder.service is active. It freezes the protected machines if their lease ends.")
    }
}
