import CXenControl
import CXenLight
import PoolModel

/// A VM generation ID as the guest has it in its memory: 16 bytes, in the order of the ID's text.
struct GenerationID: Hashable, Sendable {
    private let words: [UInt64]

    init(_ id: UniqueIdentifier) { words = [id.high.bigEndian, id.low.bigEndian] }

    var libxlValue: libxl_ms_vm_genid { words.withUnsafeBytes { $0.loadUnaligned(as: libxl_ms_vm_genid.self) } }

    /// Writes the ID into a paused domain that has got its memory from a saved state or a migration.
    ///
    /// libxl must not do that. The guest chooses the address, and libxl 4.17 and 4.20 would write past the end of the mapped page.
    ///
    /// - Parameter isMigrating: such a guest keeps the ID in its memory, so a wrong address cannot hold up an evacuation.
    func write(to domain: UInt32, isMigrating: Bool, _ store: XenStore, _ what: String) throws(XenFailure) {
        // hvmloader reads this node, if it has not made the ACPI tables yet.
        try store.write("\(words[0]):\(words[1])", to: "/local/domain/\(domain)/platform/generation-id")
        guard isMigrating || ovm_write_generation_id("libxenctrl.so.\(XenLibraryNames.release)", domain, words) else {
            throw XenFailure(
                what, reason: "The generation ID could not be written into the guest's memory. Stop the machine by force, then start it.")
        }
    }
}
