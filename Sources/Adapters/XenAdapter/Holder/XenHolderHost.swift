import AgentPorts
import CXenControl
import Glibc
package import Leases
import PoolModel
import ServerEnvironment
import SystemBasics

/// A real server, for the lease holder: Xen's watchdog and pauses, the bar of nftables, and the reset.
package final class XenHolderHost: HolderHost {
    private var xen = ovm_xenctrl()
    private let bar: StorageBar
    private let writes = WriteInspector()
    private let claims = DeviceClaims()
    /// The reason why this server cannot protect machines, if the start has shown one.
    package let obstacle: String?

    /// - Parameter openPorts: the TCP ports that pass the bar.
    package init(openPorts: [Int]) {
        bar = StorageBar(openPorts: openPorts)
        obstacle = Self.otherWatchdogUser().map { "\($0) uses Xen's watchdog. Switch it off." } ?? bar.prepare()
    }

    /// Xen has only two timers for Domain-0, and the holder takes them over by their numbers.
    private static func otherWatchdogUser() -> String? {
        for device in SystemFile.names(in: "/sys/class/watchdog", limit: 64) {
            let folder = "/sys/class/watchdog/\(device)"
            if SystemFile.text("\(folder)/identity") == "xen_wdt\n", SystemFile.text("\(folder)/state") == "active\n" {
                return "The program that has opened /dev/\(device)"
            }
        }
        let processes = SystemFile.names(in: "/proc", limit: 1 << 20).filter { Int($0) != nil }
        return processes.contains { SystemFile.text("/proc/\($0)/comm") == "xenwatchdogd\n" } ? "xenwatchdogd" : nil
    }

    /// After a boot, Xen's kernel modules may come later than the holder.
    private var isOpen: Bool { xen.handle != nil || ovm_xenctrl_open(&xen, "libxenctrl.so.\(XenLibraryNames.release)") }

    package func read() -> (hasWatchdog: Bool, hasGuestNetwork: Bool) {
        bar.coverNewDevices()
        return (obstacle == nil && isOpen, Self.hasGuestNetwork())
    }

    package func perform(_ call: HostCall) -> HostAnswer {
        guard isOpen else { return .failed }
        switch call {
        case .setTimer(let timer, let seconds): return setTimer(timer, seconds: seconds) ? .done : .failed
        case .stopTimer(let timer): return ovm_xenctrl_watchdog(&xen, timer, 0) >= 0 || errno == EINVAL ? .done : .failed
        case .listDomains: return domains().map { .domains($0) } ?? .failed
        case .pause(let domain):
            writes.discardFinding()
            return ovm_xenctrl_pause(&xen, domain) == 0 ? .done : .failed
        case .unpause(let domain): return ovm_xenctrl_unpause(&xen, domain) == 0 ? .done : .failed
        case .crash(let domain): return crash(domain) ? .done : .failed
        case .setBar(let isOn):
            // The next freeze may have only a lock, and so no pause.
            if !isOn { writes.discardFinding() }
            return bar.set(isOn) ? .done : .failed
        case .findUnfinishedWrites: return domains().map { .writes(writes.find(of: $0.filter { !$0.canRun }.map(\.domain))) } ?? .failed
        case .stopStorageJobs: return .failed
        case .reboot:
            // reboot(2) would first shut all devices down, and wait for the storage.
            let trigger = open("/proc/sysrq-trigger", O_WRONLY | O_CLOEXEC)
            defer { close(trigger) }
            return write(trigger, "b", 1) == 1 ? .done : .failed
        }
    }

    private func setTimer(_ timer: UInt32, seconds: UInt32) -> Bool {
        guard obstacle == nil else { return false }
        if ovm_xenctrl_watchdog(&xen, timer, seconds) >= 0 { return true }
        // Xen gives out the lowest free number.
        return (1...timer).contains { _ in ovm_xenctrl_watchdog(&xen, 0, seconds) == timer }
    }

    /// The guest ends first. So it never continues without its devices, also if the holder is killed here.
    private func crash(_ number: UInt32) -> Bool {
        guard ovm_xenctrl_crash(&xen, number) == 0 else { return errno == ESRCH }
        guard let domain = domains()?.first(where: { $0.domain == number }) else { return false }
        let addresses = claims.addresses(of: domain.uuid)
        if addresses.contains(where: { $0.bus == .usb }) {
            // QEMU drives the USB devices. It is not killed, because its open files show the unfinished writes.
            for process in GuestDisks(root: "").deviceModels(of: [number]) { kill(process, SIGSTOP) }
        }
        let functions = addresses.filter { $0.bus == .pci }
        let isCutOff = functions.allSatisfy { ovm_xenctrl_deassign(&xen, number, $0.sbdf) == 0 || errno == ENODEV || errno == EINVAL }
        guard isCutOff else { return false }
        return SystemThread.start(name: "ovm.interrupts", stackBytes: 1 << 18) { InterruptLines(of: functions).mask() }
    }

    private func domains() -> [HeldDomain]? {
        var all: [HeldDomain] = []
        var part = [ovm_held_domain](repeating: ovm_held_domain(), count: Int(ovm_domains_of_list))
        while true {
            let count = Int(ovm_xenctrl_list(&xen, (all.last?.domain ?? 0) + 1, &part))
            guard count >= 0 else { return nil }
            for found in part[..<count] {
                let uuid = UniqueIdentifier(high: found.uuid_high, low: found.uuid_low)
                let isClaimant = !claims.addresses(of: uuid).isEmpty
                all.append(HeldDomain(domain: found.number, uuid: uuid, canRun: found.can_run, hasPassthrough: isClaimant))
            }
            if count < part.count { return all }
        }
    }

    /// Looks at the ports of Linux bridges that lead out of the server.
    static func hasGuestNetwork(folder: String = "/sys/class/net") -> Bool {
        let uplinks = SystemFile.names(in: folder, limit: 65_536).filter {
            // `vifname` gives the backend of a guest's interface, and its tap device, any name.
            let isOfGuest =
                StorageBar.isGuestDevice($0) || SystemFile.exists("\(folder)/\($0)/tun_flags")
                || SystemFile.text("\(folder)/\($0)/device/nodename")?.hasPrefix("backend/") == true
            // The tunnel of a private network has a carrier without any cable.
            return !isOfGuest && !$0.hasPrefix("\(NetworkLimits.devicePrefix)vx") && SystemFile.exists("\(folder)/\($0)/brport")
        }
        // In Linux 6.12, a read of `carrier` spins until it gets the lock of all network devices. With real-time priority, that starves the
        // owner of the lock. `operstate` needs no such lock. A driver that never reports its link leaves it `unknown`.
        let states = uplinks.map { SystemFile.text("\(folder)/\($0)/operstate") }
        return uplinks.isEmpty || states.contains("up\n") || states.contains("unknown\n")
    }
}
