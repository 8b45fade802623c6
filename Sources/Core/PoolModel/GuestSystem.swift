/// The firmware of a machine with emulated hardware.
package enum Firmware: String, Hashable, Sendable, CaseIterable {
    case bios, uefi
}

/// The kind of operating system in a guest. It decides about the emulated hardware.
package enum GuestSystem: String, Hashable, Sendable, CaseIterable {
    case linux, windows, other
}
