import Glibc

/// The images of GRUB in Debian's package grub-xen-host, by their paths.
///
/// Such an image runs inside the domain, and boots by the grub.cfg on its disks. `pygrub` reads these disks in Domain-0 instead, as root.
package enum GrubImage: String, Hashable, Sendable, CaseIterable {
    case pv32 = "/usr/lib/grub-xen/grub-i386-xen.bin"
    case pv64 = "/usr/lib/grub-xen/grub-x86_64-xen.bin"
    /// A pvh domain starts in 32-bit mode, so this image boots 64-bit kernels too.
    case pvh = "/usr/lib/grub-xen/grub-i386-xen_pvh.bin"

    /// Refuses a kernel that is one of these images and is not installed. libxl would fail too, but would not name the package.
    package static func require(_ kernel: String?, exists: (String) -> Bool = { access($0, R_OK) == 0 }) throws(XenRefusal) {
        guard let kernel, GrubImage(rawValue: kernel) != nil, !exists(kernel) else { return }
        throw XenRefusal(
            cause: "The virtual machine boots with GRUB, but the server lacks the file \(kernel).",
            remedy: "Run `apt-get install grub-xen-host` on the server.")
    }
}
