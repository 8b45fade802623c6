import PoolModel
import VMConfigFile

/// The source of a domain's kernel.
package struct BootPlan: Hashable, Sendable {
    package var kernel: String?
    package var ramdisk: String?
    package var commandLine: String?
    /// A program that finds the kernel on the domain's disk, for example `pygrub`. libxl searches its own folder for a name without a path.
    package var bootloader: String?
    package var bootloaderArguments: [String]

    init(_ settings: DomainSettings, type: PoolModel.DomainType, _ platform: PlatformPlan, mustBoot: Bool, keys: inout ConfigurationKeys)
        throws(XenRefusal)
    {
        kernel = settings.kernel
        ramdisk = settings.ramdisk
        commandLine = settings.commandLine
        // Newer releases of Xen have no /usr/bin/pygrub, and each release has another folder.
        bootloader = settings.bootloader.map { XenFile.isPygrub($0) ? "pygrub" : $0 }
        bootloaderArguments = Self.arguments(&keys)
        switch type {
        case .hvm:
            // QEMU would open that name as a file at each migration and each resumption.
            guard !mustBoot || kernel != XenFile.selfTestKernel else {
                throw XenRefusal(
                    cause: "An hvm machine cannot boot the guest of the self-test.", remedy: "Remove `kernel`, or set `type` to \"pvh\".")
            }
            dropForHardware(&keys)
        case .pv, .pvh:
            guard mustBoot else { return }
            // Inside the shim, a pvh domain runs a pv kernel.
            let isPVH = type == .pvh && platform.shim != true
            if let firmware = keys.text("firmware") {
                let image = try image(of: firmware)
                use(isPVH ? .pvh : image, &keys)
            } else if kernel == nil, bootloader == nil {
                guard !settings.disks.isEmpty else {
                    throw XenRefusal(
                        cause: "A \(type.rawValue) machine needs a kernel.",
                        remedy: "Set `kernel`, or add a disk that has a kernel and a grub.cfg.")
                }
                use(isPVH ? .pvh : .pv64, &keys)
            }
        }
    }

    private static func arguments(_ keys: inout ConfigurationKeys) -> [String] {
        switch keys.take("bootloader_args") {
        case nil: []
        case .list(let elements): elements.map(\.flatText)
        // xl splits a single string at its blanks.
        case .some(let value): value.flatText.split(whereSeparator: { $0 == " " || $0 == "\t" || $0 == "\n" }).map(String.init)
        }
    }

    private mutating func dropForHardware(_ keys: inout ConfigurationKeys) {
        // Old files name the firmware as the kernel. libxl chooses the same firmware by itself.
        if let path = kernel, path.split(separator: "/").last == "hvmloader" { kernel = nil }
        if bootloader != nil {
            keys.warn("bootloader", "The key `bootloader` is ignored, because an hvm machine boots from its firmware.")
            bootloader = nil
        }
    }

    private func image(of firmware: String) throws(XenRefusal) -> GrubImage {
        guard firmware == "pvgrub32" || firmware == "pvgrub64" else {
            throw XenRefusal(
                cause: "A pv or pvh machine cannot use the firmware \"\(ForeignText.shown(firmware, longest: 80))\".",
                remedy: "Set `firmware` to \"pvgrub64\" or \"pvgrub32\". Alternatively, remove `firmware` and set `kernel` or `bootloader`."
            )
        }
        guard kernel == nil else {
            throw XenRefusal(cause: "The configuration sets both `kernel` and `firmware`.", remedy: "Remove one of them.")
        }
        return firmware == "pvgrub32" ? .pv32 : .pv64
    }

    private mutating func use(_ image: GrubImage, _ keys: inout ConfigurationKeys) {
        kernel = image.rawValue
        // A `bootloader` gets these values as its arguments.
        guard bootloader == nil else { return }
        for key in ["ramdisk", "cmdline", "root", "extra"] where keys.isSet(key) {
            keys.warn(key, "The key `\(key)` is ignored, because GRUB takes the kernel and its arguments from the machine's grub.cfg.")
        }
        ramdisk = nil
        commandLine = nil
    }
}
