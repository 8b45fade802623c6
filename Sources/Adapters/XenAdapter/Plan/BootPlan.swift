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

    /// The folder of Xen's own boot loader images (`firmware` of pv and pvh machines).
    private static let firmwareFolder = "/usr/lib/xen-4.17/boot"

    init(_ settings: DomainSettings, type: PoolModel.DomainType, keys: inout ConfigurationKeys) throws(XenRefusal) {
        kernel = settings.kernel
        ramdisk = settings.ramdisk
        commandLine = settings.commandLine
        bootloader = settings.bootloader
        bootloaderArguments = Self.arguments(&keys)
        switch type {
        case .hvm: dropForHardware(&keys)
        case .pv, .pvh:
            if let firmware = keys.text("firmware") { try useFirmware(firmware) }
            guard kernel != nil || bootloader != nil else {
                throw XenRefusal(
                    cause: "A \(type.rawValue) machine needs a kernel.",
                    cure: "Set `kernel`, or add `bootloader = \"pygrub\"` to use the kernel on the machine's disk.")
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

    private mutating func useFirmware(_ firmware: String) throws(XenRefusal) {
        guard firmware == "pvgrub32" || firmware == "pvgrub64" else {
            throw XenRefusal(
                cause: "A pv or pvh machine cannot use the firmware \"\(ForeignText.shown(firmware, longest: 80))\".",
                cure: "Set `firmware` to \"pvgrub64\" or \"pvgrub32\". Alternatively, remove `firmware` and set `kernel` or `bootloader`.")
        }
        guard kernel == nil else {
            throw XenRefusal(cause: "The configuration sets both `kernel` and `firmware`.", cure: "Remove one of them.")
        }
        kernel = "\(Self.firmwareFolder)/\(firmware).bin"
    }
}
