/// The checks of `ovm doctor`, in the order of its table.
package enum ServerCheck: String, Codable, Hashable, Sendable, CaseIterable {
    case xen
    case domain0Memory = "dom0-memory"
    case bootOptions = "boot-options"
    case firmware
    case guestDisks = "guest-disks"
    case mirrors
    case diskHealth = "disk-health"
    case bridge
    case dhcp
    case tunnels
    case migrationNetwork = "migration-network"
    case clock
    case ports
    case importSandbox = "import-sandbox"
    case backupTools = "backup-tools"
    case storage
    case consoleLogs = "console-logs"
    case shutdown
    case leaseHolder = "lease-holder"
}

/// A fault that a check finds. An agent reports only the code to the pool, and the texts here explain it.
package enum ServerFault: String, Hashable, Sendable, CaseIterable {
    case xenUnavailable = "xen-unavailable"
    case domain0MemoryNotFixed = "dom0-memory-not-fixed"
    case bootOptionsMissing = "boot-options-missing"
    case firmwareMissing = "firmware-missing"
    case guestDisksExposed = "guest-disks-exposed"
    case guestDiskInUse = "guest-disk-in-use"
    case mirrorDegraded = "mirror-degraded"
    case diskFailing = "disk-failing"
    case noBridge = "no-bridge"
    case bridgeDown = "bridge-down"
    case bridgeWithoutPort = "bridge-without-port"
    case dhcpFails = "dhcp-fails"
    case tunnelSilent = "tunnel-silent"
    case migrationAddressMissing = "migration-address-missing"
    case migrationNetworkShared = "migration-network-shared"
    case migrationNetworkSilent = "migration-network-silent"
    case clockNotSynchronised = "clock-not-synchronised"
    case clockWrong = "clock-wrong"
    case clockUnreadable = "clock-unreadable"
    case portUnavailable = "port-unavailable"
    case agentSilent = "agent-silent"
    case importFails = "import-fails"
    case firstBootFails = "first-boot-fails"
    case backupToolsFail = "backup-tools-fail"
    case dataDirectoryUnusable = "data-directory-unusable"
    case dataDiskNearlyFull = "data-disk-nearly-full"
    case repositoryUnwritable = "repository-unwritable"
    case repositorySilent = "repository-silent"
    case connectionFaulty = "storage-connection-faulty"
    case consoleLogsOff = "console-logs-off"
    case shutdownUnitInactive = "shutdown-unit-inactive"
    case leaseHolderInactive = "lease-holder-inactive"

    package var check: ServerCheck {
        switch self {
        case .xenUnavailable: .xen
        case .domain0MemoryNotFixed: .domain0Memory
        case .bootOptionsMissing: .bootOptions
        case .firmwareMissing: .firmware
        case .guestDisksExposed, .guestDiskInUse: .guestDisks
        case .mirrorDegraded: .mirrors
        case .diskFailing: .diskHealth
        case .noBridge, .bridgeDown, .bridgeWithoutPort: .bridge
        case .dhcpFails: .dhcp
        case .tunnelSilent: .tunnels
        case .migrationAddressMissing, .migrationNetworkShared, .migrationNetworkSilent: .migrationNetwork
        case .clockNotSynchronised, .clockWrong, .clockUnreadable: .clock
        case .portUnavailable, .agentSilent: .ports
        case .importFails, .firstBootFails: .importSandbox
        case .backupToolsFail: .backupTools
        case .dataDirectoryUnusable, .dataDiskNearlyFull, .repositoryUnwritable, .repositorySilent, .connectionFaulty: .storage
        case .consoleLogsOff: .consoleLogs
        case .shutdownUnitInactive: .shutdown
        case .leaseHolderInactive: .leaseHolder
        }
    }

    /// The fault and its consequence, in whole sentences.
    package var cause: String {
        switch self {
        case .xenUnavailable: "Xen does not answer."
        case .domain0MemoryNotFixed: "The memory of Domain-0 is not fixed, so little memory is left for virtual machines."
        case .bootOptionsMissing:
            "The server runs without some boot options of ovm. Large or busy guests can then fail, or reset the server."
        case .firmwareMissing: "The microcode of the CPUs or the firmware of a network card is missing."
        case .guestDisksExposed: "udev reads the disks of guests, so Domain-0 can activate their volume groups and RAID arrays."
        case .guestDiskInUse: "Domain-0 has activated a volume or an array inside the disk of a guest. That can destroy the guest's data."
        case .mirrorDegraded: "A mirror or another RAID array of the server lacks a working disk. One more failure can destroy its data."
        case .diskFailing: "A disk of the server reports that it is failing. Its data can be lost at any time."
        case .noBridge: "The server has no bridge, so its virtual machines can have no network."
        case .bridgeDown: "No bridge is up, so the server's virtual machines have no network."
        case .bridgeWithoutPort: "No bridge has a network card as its port, so the server's virtual machines reach no other computer."
        case .dhcpFails: "The server does not answer DHCP in a network, so guests that boot there get no address."
        case .tunnelSilent: "The private networks of the server do not reach another server, although that server is up."
        case .migrationAddressMissing:
            "The agent cannot listen in the pool's migration network, so the server's migrations use its peer address."
        case .migrationNetworkShared:
            "The pool's migration network includes the server's peer address, so its migrations share that link with the elections."
        case .migrationNetworkSilent:
            "The migration network does not reach another server, although that server is up. Migrations there use the peer address."
        case .clockNotSynchronised: "The clock is not synchronised. Certificates and tokens need the right time."
        case .clockWrong: "The clock differs from that of another server by more than 30 seconds."
        case .clockUnreadable: "The state of the clock cannot be read."
        case .portUnavailable: "The agent cannot listen on one of its ports."
        case .agentSilent: "The agent does not answer on one of its ports."
        case .importFails: "Disk images cannot be imported."
        case .firstBootFails: "The seed image with a machine's cloud-init settings cannot be made."
        case .backupToolsFail: "The server cannot make backups."
        case .dataDirectoryUnusable: "The data directory cannot be used."
        case .dataDiskNearlyFull: "The disk with / or with the data directory is nearly full. A full disk can stop the agent."
        case .repositoryUnwritable: "The server cannot write to a repository."
        case .repositorySilent: "A repository does not answer the server."
        case .connectionFaulty: "A connection of the server to shared storage fails, or lacks a path."
        case .consoleLogsOff: "The consoles of guests are not logged. xenconsoled needs the option --log=guest, and its folder."
        case .shutdownUnitInactive: "A reboot of the server would cut the power of its guests, because ovm-guests.service is not active."
        case .leaseHolderInactive: "The server cannot run protected machines, because ovm-lease-holder.service is not active."
        }
    }

    /// The fix on the server, in whole sentences.
    package var remedy: String {
        switch self {
        case .xenUnavailable:
            "Run `apt-get install xen-system-amd64`, and reboot into Xen. If the server already runs Xen, look at `systemctl status xen`."
        case .domain0MemoryNotFixed:
            """
            Run `update-grub`, and reboot. Without the package ovm, first add dom0_mem=4G,max:4G to GRUB_CMDLINE_XEN_DEFAULT in \
            /etc/default/grub.
            """
        case .bootOptionsMissing:
            """
            Run `update-grub`, and reboot. If the fault stays, compare your options with "Boot options" in \
            /usr/share/doc/ovm/docs/how-to/server-settings.md.
            """
        case .firmwareMissing: "Run `ovm doctor` on the server. It names the package to install."
        case .guestDisksExposed:
            """
            Run `apt-get install --reinstall ovm`. If /etc/udev/rules.d has a file 55-ovm.rules, delete it first, because it replaces that of \
            the package.
            """
        case .guestDiskInUse: "Reboot the server soon, with `ovm pool reboot SERVER`. Until then, do not use these volumes in Domain-0."
        case .noBridge:
            """
            Run `/usr/lib/ovm/make-bridge CARD` with the name of the network card, and reboot. See "Make a bridge" in \
            /usr/share/doc/ovm/docs/first-steps/install.md.
            """
        case .tunnelSilent:
            "Let UDP port 8899 pass between all servers. `ovm network check NAME` names the servers that do not reach each other."
        case .mirrorDegraded:
            """
            Run `ovm doctor` on the server, which names the array. Then see "Replace a disk of the mirror" in \
            /usr/share/doc/ovm/docs/how-to/server-settings.md.
            """
        case .diskFailing:
            "Run `sudo ovm doctor` on the server, which names the disk. Check that its data has a backup or a mirror, and replace the disk."
        case .migrationAddressMissing:
            """
            Give the server an address in the subnet that `ovm pool settings` shows, or correct that subnet. If the server has such an \
            address, `journalctl -u ovm-agent` has the cause.
            """
        case .migrationNetworkShared:
            "Name a subnet without peer addresses with `ovm pool set --migration-network SUBNET`, or give the server another peer address."
        case .migrationNetworkSilent:
            """
            Check the cables, the MTU of the cards and switches, and that TCP port 8899 passes. `journalctl -u ovm-agent` names the other \
            server.
            """
        case .dhcpFails:
            "Run `apt-get install dnsmasq-base ethtool bubblewrap`. If that does not help, run `ovm doctor` on the server."
        case .bridgeWithoutPort:
            "Name the network card after `bridge_ports` in /etc/network/interfaces, and reboot. `ip -brief link` lists the cards."
        case .bridgeDown:
            """
            Run `ifup xenbr0`, with the name of your bridge. The line `auto xenbr0` in /etc/network/interfaces does that at each boot. See \
            "Make a bridge" in /usr/share/doc/ovm/docs/first-steps/install.md.
            """
        case .clockNotSynchronised, .clockWrong:
            """
            If the server has no NTP client, run `apt-get install systemd-timesyncd`. Run `timedatectl set-ntp true`, and check that the \
            server reaches a time server.
            """
        case .clockUnreadable:
            "Allow the system call adjtimex: remove ProtectClock and SystemCallFilter from the unit that `systemctl cat ovm-agent` shows."
        case .portUnavailable: "Stop the program that uses the port (`ss -ltnp`), or choose other addresses with --address and --query."
        case .agentSilent: "Run `systemctl enable --now ovm-agent`. If the agent does not start, look at `journalctl -u ovm-agent`."
        case .importFails:
            "Run `apt-get install qemu-utils bubblewrap`. If both are installed, run `ovm doctor` on the server to find the cause."
        case .firstBootFails: "Run `apt-get install xorriso`. If it is installed, run `ovm doctor` on the server to find the cause."
        case .backupToolsFail:
            "Run `apt-get install restic openssh-client` and `modprobe fuse`. If that does not help, run `ovm doctor` on the server."
        case .dataDirectoryUnusable: "Check that its file system answers, has free space and is mounted for writing."
        case .dataDiskNearlyFull: "Free some space on the server. `du -xh -d 2 /var` shows what takes it."
        case .repositoryUnwritable:
            "Check that the storage answers, has free space and is mounted for writing. An NFS export needs no_root_squash."
        case .repositorySilent, .connectionFaulty: "Check the storage, and the network between the server and the storage."
        case .consoleLogsOff:
            "Reboot the server. Without the package ovm, first set XENCONSOLED_ARGS=\"--log=guest\" in /etc/default/xen."
        case .shutdownUnitInactive: "Run `systemctl enable --now ovm-guests`."
        case .leaseHolderInactive: "Run `systemctl start ovm-lease-holder`. If that fails, look at `journalctl -u ovm-lease-holder`."
        }
    }
}

package struct FailedCheckDocument: APIObject {
    package var code: String
    package var cause: String
    package var remedy: String

    package static let schema = SchemaNotes(
        "FailedCheck", "A check of `ovm doctor` that fails in the agent of a server.",
        [
            Field(
                "code",
                "The code of the fault: \(ServerFault.allCases.map(\.rawValue).joined(separator: ", ")), or a code of a newer agent."),
            Field("cause", "The fault and its consequence."),
            Field("remedy", "The fix on that server."),
        ])

    package init(code: String) {
        let fault = ServerFault(rawValue: code)
        self.code = code
        cause = fault?.cause ?? "A check fails with the code \(code)."
        remedy = fault?.remedy ?? "Run `ovm doctor` on the server."
    }
}
