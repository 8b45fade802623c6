import AgentCore
package import PoolModel

/// The owner of a domain as stored in xenstore: `1 POOL MACHINE EPOCH`.
///
/// libxl writes it in the same transaction that adds the domain to xenstore. The node is below `/local/domain/N`, which belongs to
/// Domain-0. The guest can only read it.
package enum OwnershipRecord {
    /// The node with the owner, below `/local/domain/N`.
    static let node = "ovm/owner"
    /// The node with the requested memory in MiB. libxl's own target is smaller by the amount that libxl keeps for itself.
    static let memoryNode = "ovm/memory"
    /// The node that marks a completely built domain.
    static let builtNode = "ovm/built"
    /// The node with the path of the domain's memory dump.
    static let dumpNode = "ovm/dump"
    /// The node with the path of a saved state. Either the domain was built from the saved state and has not run yet, or its memory is
    /// written to the saved state.
    static let savedStateNode = "ovm/image"
    /// The node that marks a domain being sent to another server, or one whose suspend failed. It holds the epoch there, or that of the
    /// saved state. It stays until the agent resumes the suspended guest or suspends it to a saved state.
    static let sendNode = "ovm/send"
    /// The node with the guest's own cap, while a migration slows the guest down.
    static let ownCapNode = "ovm/own-cap"
    /// The folder with the owners of domains that are being built, by UUID. Xen has a domain slightly earlier than xenstore.
    private static let buildingFolder = "/tool/ovm/building"
    /// The longest record in bytes: the version, a UUID and two 64-bit numbers.
    package static let longest = 1 + 1 + 36 + 1 + 20 + 1 + 20

    /// The version of the format. It only increases.
    private static let version = "1"

    package static func text(of ownership: DomainOwnership) -> String {
        "\(version) \(ownership.pool) \(ownership.machine) \(ownership.epoch)"
    }

    /// Reads the exact format that `text(of:)` writes.
    package static func read(_ bytes: [UInt8]) -> DomainOwnership? {
        guard bytes.count <= longest, let text = String(validating: bytes, as: UTF8.self) else { return nil }
        let words = text.split(separator: " ", omittingEmptySubsequences: false)
        guard words.count == 4, words[0] == version, let pool = UniqueIdentifier(words[1]), let machine = UInt64(words[2]),
            let epoch = UInt64(words[3])
        else { return nil }
        let ownership = DomainOwnership(pool: pool, machine: VirtualMachineID(machine), epoch: PlacementEpoch(epoch))
        // Each value has only one valid spelling: no plus signs, leading zeros or capitals.
        return self.text(of: ownership) == text ? ownership : nil
    }

    /// Returns the owner of a domain. The result is nil if the record is missing, malformed, or writable by anybody except Domain-0.
    static func read(domain: UInt32, in store: XenStore) -> DomainOwnership? {
        read(at: "/local/domain/\(domain)/\(node)", in: store)
    }

    private static func read(at path: String, in store: XenStore) -> DomainOwnership? {
        guard let bytes = store.bytes(path, longest: longest), let permissions = store.permissions(path), isOurs(permissions) else {
            return nil
        }
        return read(bytes)
    }

    /// Returns the path for the owner of a domain that is being built.
    static func buildingPath(of uuid: UniqueIdentifier) -> String { "\(buildingFolder)/\(uuid)" }

    /// Returns the owner noted before a domain with this UUID was built.
    static func readBuilding(_ uuid: UniqueIdentifier, in store: XenStore) -> DomainOwnership? {
        read(at: buildingPath(of: uuid), in: store)
    }

    /// Whether Domain-0 owns a node and nobody else can write it.
    static func isOurs(_ permissions: [XenStore.Permission]) -> Bool {
        guard let owner = permissions.first, owner.domain == 0 else { return false }
        return permissions.allSatisfy { !$0.mayWrite }
    }
}
