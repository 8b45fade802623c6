import ArgumentParser
import PoolModel

/// The options that choose the emulated hardware of a virtual machine or a template.
struct GuestHardwareOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The firmware that the guest boots with. An installed guest needs the one that it was installed with.", valueName: "bios|uefi"),
        completion: .list(Firmware.allCases.map(\.rawValue)))
    var firmware: String?
    @Option(
        help: ArgumentHelp(
            "The guest's operating system. `windows` chooses a clock, a display and network cards that suit Windows.",
            valueName: "linux|windows|other"),
        completion: .list(GuestSystem.allCases.map(\.rawValue)))
    var os: String?

    var isEmpty: Bool { firmware == nil && os == nil }

    func validate() throws {
        if let firmware, Firmware(rawValue: firmware) == nil { throw ValidationError("Use --firmware bios or --firmware uefi.") }
        if let os, GuestSystem(rawValue: os) == nil { throw ValidationError("Use --os linux, --os windows or --os other.") }
    }
}
