import APIDocuments
import ServerEnvironment

/// The checks of what this boot has given Xen and Domain-0: the options of Deploy/debian/grub.cfg, microcode and firmware.
struct BootChecks {
    /// The upper end of `dom0_max_vcpus` in the package.
    private static let mostProcessors: Int = 16
    /// Below these makers, Xen runs in a virtual machine and cannot load microcode.
    private static let virtualComputers: [String] = ["QEMU", "VMware", "Xen", "innotek", "Microsoft"]
    private static let microcodes: [(maker: String, folder: String, package: String)] = [
        ("GenuineIntel", "intel-ucode", "intel-microcode"), ("AuthenticAMD", "amd-ucode", "amd64-microcode"),
    ]
    private static let cards: [(driver: String, file: String, packages: String)] = [
        ("ice", "intel/ice/ddp/ice.pkg", "firmware-intel-misc (on Debian 12: firmware-misc-nonfree)"),
        ("cxgb4", "cxgb4", "firmware-misc-nonfree"),
    ]

    private let root: String
    private let xen: BootOptions

    init(root: String, xenCommandLine: String) {
        self.root = root
        xen = BootOptions(xenCommandLine)
    }

    /// Any value of the operator passes, except for one that can reset the server.
    func options() -> CheckResult {
        var faults: [String] = []
        if !isPreemptible { faults.append("Domain-0 runs without preempt=full, so the stop of a large guest can reset the server.") }
        if xen["dom0_max_vcpus"] == nil, processors > Self.mostProcessors {
            faults.append("Without dom0_max_vcpus, Domain-0 has \(processors) vCPUs, whose drivers use up its memory and interrupts.")
        }
        if xen["gnttab_max_maptrack_frames"] == nil {
            faults.append("Without gnttab_max_maptrack_frames, guests get I/O errors from about 60 busy disks on.")
        }
        if xen["gnttab_max_frames"] == nil { faults.append("Without gnttab_max_frames, the eighth busy disk of a guest waits.") }
        if xen["ucode"] == nil { faults.append("Without ucode=scan, Xen loads no microcode.") }
        guard faults.isEmpty else { return .failed(.bootOptionsMissing, faults.joined(separator: " ")) }
        let names: [String] = ["dom0_max_vcpus", "gnttab_max_maptrack_frames", "gnttab_max_frames", "ucode"]
        let found: [String] = names.compactMap { name in xen[name].map { "\(name)=\($0)" } }
        return .passed(.bootOptions, "Domain-0 can interrupt long hypercalls. Xen was booted with \(found.joined(separator: " ")).")
    }

    func firmware() -> CheckResult {
        if let package: String = missingMicrocode {
            return .failed(
                .firmwareMissing, "The server has no microcode for its CPUs, so the fixes for their flaws are missing.",
                fix: Self.fix(installing: package))
        }
        for card in Self.cards {
            let ports: [String] = ports(of: card.driver)
            if let port: String = ports.first, !SystemFile.exists("\(root)/lib/firmware/\(card.file)") {
                return .failed(
                    .firmwareMissing, "The firmware of the network card \(port) is missing.", fix: Self.fix(installing: card.packages))
            }
            // The safe mode of this driver has one queue. The file may have come after the boot, or may be missing in the initramfs.
            if card.driver == "ice", processors > 1,
                let port: String = ports.first(where: { !SystemFile.exists("\(root)/sys/class/net/\($0)/queues/tx-1") })
            {
                return .failed(
                    .firmwareMissing, "The network card \(port) has only one queue, as it has when it starts without its firmware.",
                    fix: "Run `update-initramfs -u`, and reboot. If the fault stays, look at `journalctl -k -g ice`.")
            }
        }
        return .passed(.firmware, "No microcode, and no firmware of an E810 or Chelsio card, is missing.")
    }

    private static func fix(installing package: String) -> String {
        "Install the package \(package) from Debian's component non-free-firmware, and reboot."
    }

    /// Only a kernel that chooses its mode at the boot needs the option. Each of the others has its own way to interrupt a hypercall.
    private var isPreemptible: Bool {
        guard text("/proc/version").contains("PREEMPT_DYNAMIC") else { return true }
        // The mode can change while Linux runs. Without debugfs, or in a locked-down kernel, the file cannot be read.
        let modes: String = text("/sys/kernel/debug/sched/preempt")
        return modes.isEmpty ? BootOptions(text("/proc/cmdline"))["preempt"] == "full" : modes.contains("(full)")
    }

    private var processors: Int {
        SystemFile.names(in: "\(root)/sys/devices/system/cpu", limit: 65_536).count { $0.hasPrefix("cpu") && Int($0.dropFirst(3)) != nil }
    }

    /// Nil also if the operator has chosen another source than the initramfs.
    private var missingMicrocode: String? {
        let maker: String = text("/sys/class/dmi/id/sys_vendor")
        guard !Self.virtualComputers.contains(where: { maker.hasPrefix($0) }) else { return nil }
        guard (xen["ucode"] ?? "scan").split(separator: ",").contains("scan") else { return nil }
        let description: String = text("/proc/cpuinfo")
        return Self.microcodes.first { description.contains($0.maker) && !SystemFile.exists("\(root)/lib/firmware/\($0.folder)") }?.package
    }

    private func ports(of driver: String) -> [String] {
        let folder: String = "\(root)/sys/bus/pci/drivers/\(driver)"
        return SystemFile.names(in: folder, limit: 4_096).flatMap { SystemFile.names(in: "\(folder)/\($0)/net", limit: 4_096) }
    }

    private func text(_ path: String) -> String { SystemFile.text(root + path) ?? "" }
}
