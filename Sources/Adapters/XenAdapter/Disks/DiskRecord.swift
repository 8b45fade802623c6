import AgentCore
import PoolModel

/// The disks that a domain may have written to, stored in xenstore below `/tool/ovm/disks/DOMAIN`.
///
/// xenstore removes a domain's devices together with the domain. This record stays until the disks are synced, even if somebody else
/// destroyed the domain or the agent restarted. The record and Domain-0's cache both end when Domain-0 ends.
struct DiskRecord {
    /// A domain that has a record.
    struct Domain: Hashable {
        let number: UInt32
        let uuid: UniqueIdentifier
        let ownership: DomainOwnership
    }

    private static let folder = "/tool/ovm/disks"
    private static let deviceFolder = "/tool/ovm/foreign-devices"
    /// The longest path that Linux accepts, in bytes.
    private static let longestPath = 4_096

    private let store: XenStore

    init(_ store: XenStore) { self.store = store }

    private func path(_ domain: UInt32) -> String { "\(Self.folder)/\(domain)" }

    /// All domains with a record, sorted by number.
    var domains: [Domain] { store.names(below: Self.folder).compactMap { UInt32($0) }.sorted().compactMap(domain) }

    func domain(_ number: UInt32) -> Domain? {
        guard let bytes = store.bytes(path(number), longest: 37 + OwnershipRecord.longest), bytes.count > 37,
            let text = String(validating: bytes.prefix(36), as: UTF8.self), let uuid = UniqueIdentifier(text),
            let ownership = OwnershipRecord.read(Array(bytes.dropFirst(37)))
        else { return nil }
        return Domain(number: number, uuid: uuid, ownership: ownership)
    }

    /// Returns the path of each disk, by device name.
    func disks(of domain: UInt32) -> [String: String] {
        var found: [String: String] = [:]
        for device in store.names(below: path(domain)) {
            guard let bytes = store.bytes("\(path(domain))/\(device)", longest: Self.longestPath) else { continue }
            found[device] = String(validating: bytes, as: UTF8.self)
        }
        return found
    }

    /// Starts the record of a domain.
    func begin(_ domain: Domain) throws(XenFailure) {
        // Xen reuses a domain number after 32,752 domains.
        remove(domain.number)
        try store.write("\(domain.uuid) \(OwnershipRecord.text(of: domain.ownership))", to: path(domain.number))
    }

    /// Adds a disk to the record if Domain-0's cache may hold data of it.
    func add(_ disk: DiskPlan, to domain: UInt32) throws(XenFailure) {
        guard disk.isWritable, disk.backendDomain == nil, let file = disk.path, file.hasPrefix("/") else { return }
        // The kernel bypasses its cache for a block device. qemu uses the cache.
        let isOfKernel = disk.format == .raw && disk.backend == .phy
        guard !isOfKernel || !DiskCache.isBlockDevice(file) else { return }
        try store.write(file, to: "\(path(domain))/\(disk.device)")
    }

    /// Adds the block devices that other scripts have given to the domain. xenstore forgets them together with the disk.
    func addForeignDevices(of domain: UInt32) throws(XenFailure) {
        for (disk, device) in DiskBackends(store).foreignDevices(of: domain) {
            try store.write(device, to: "\(Self.deviceFolder)/\(domain)/\(disk)")
        }
    }

    /// - Parameter kept: the numbers of the disks that the guest keeps, such as `51712`.
    func queuedWrites(of domain: UInt32, except kept: [String] = []) -> QueuedWrites {
        let devices = deviceNodes(of: domain, except: kept).compactMap { store.bytes($0, longest: 32) }
        return QueuedWrites(of: domain, except: kept, foreign: devices.map { String(decoding: $0, as: UTF8.self) })
    }

    func removeForeignDevices(of domain: UInt32, except kept: [String]) {
        for node in deviceNodes(of: domain, except: kept) { store.remove(node) }
    }

    private func deviceNodes(of domain: UInt32, except kept: [String]) -> [String] {
        let folder = "\(Self.deviceFolder)/\(domain)"
        return store.names(below: folder).filter { !kept.contains($0) }.map { "\(folder)/\($0)" }
    }

    func remove(_ device: String, of domain: UInt32) { store.remove("\(path(domain))/\(device)") }

    func remove(_ domain: UInt32) {
        store.remove("\(Self.deviceFolder)/\(domain)")
        store.remove(path(domain))
    }
}
