import CXenControl
import CXenLight
import Glibc
import ServerEnvironment

/// The protection that Xen has against the PCI device of a guest.
package enum IOMMU: Sendable {
    case missing
    /// A device may be able to raise any interrupt, which lets its guest take over Xen (XSA-3).
    case memoryOnly
    case complete

    /// Xen reports interrupt remapping only in its boot messages. Later messages replace these, so a file keeps the finding.
    ///
    /// - Parameter root: the folder with `run`.
    package static func find(root: String = "", messages: () -> String) -> IOMMU {
        let note = "\(root)/run/xen/ovm-interrupt-remapping"
        if SystemFile.exists(note) { return .complete }
        // The lines of guests have another prefix, but the oldest line may have lost its beginning.
        let lines = messages().split(separator: "\n").dropFirst()
        guard lines.contains(where: { $0.hasPrefix("(XEN) ") && $0.hasSuffix(" Interrupt remapping enabled") }) else { return .memoryOnly }
        close(open(note, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600))
        return .complete
    }

    static func read(_ context: XenContext) throws(XenFailure) -> IOMMU {
        guard try context.physicalInfo().cap_hvm_directio else { return .missing }
        return find(messages: oldestMessages)
    }

    private static func oldestMessages() -> String {
        let size = 256 << 10
        var bytes = [UInt8](repeating: 0, count: size)
        let count = ovm_xen_messages("libxenctrl.so.\(XenLibraryNames.release)", &bytes, UInt32(size))
        return String(decoding: bytes.prefix(Int(count)), as: UTF8.self)
    }
}
