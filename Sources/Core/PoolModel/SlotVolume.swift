/// The hidden volume that has the slots of high availability on block storage. The slots come first, then the mark, then the probes.
/// The last mebibyte has the `RepositoryMark` of each server.
package enum SlotVolume {
    package static let name = ".ovm-leases"
    package static let bytes: Int64 = 4 << 20
    package static let markOffset: Int64 = 1 << 20

    /// The block that names the repository and its owner.
    package static func mark(repository: UniqueIdentifier, pool: PoolID) -> [UInt8] {
        let text = Array("ovm repository \(repository) of pool \(pool)\n".utf8)
        return text + [UInt8](repeating: 0, count: 4_096 - text.count)
    }
}
