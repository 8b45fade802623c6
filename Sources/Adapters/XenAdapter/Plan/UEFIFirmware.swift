import Glibc

/// The UEFI firmware of the package, which `Deploy/make-firmware.sh` builds.
///
/// libxl's default is the file of Debian's package ovmf. That firmware is built for KVM, and it does not boot on Xen.
package enum UEFIFirmware {
    package static let path = "/usr/lib/ovm/uefi.fd"

    /// Refuses a domain that needs this firmware if the server lacks it. libxl would fail too, but would name no remedy.
    package static func require(_ hardware: HardwarePlan?, exists: (String) -> Bool = { access($0, R_OK) == 0 }) throws(XenRefusal) {
        guard hardware?.systemFirmwarePath == path, !exists(path) else { return }
        throw XenRefusal(
            cause: "The virtual machine boots with UEFI, but the server lacks the firmware \(path).",
            remedy: """
                Install the package ovm on the server again. Without the package, run `Deploy/make-firmware.sh \(path)` in ovm's source.
                """)
    }
}
