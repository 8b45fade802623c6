/// The disks that blkback serves in Domain-0, as xenstore lists them. A guest cannot write these nodes.
struct DiskBackends {
    private static let folder = "/local/domain/0/backend/vbd"

    private let store: XenStore

    init(_ store: XenStore) { self.store = store }

    /// The domains that have a disk with the agent's script.
    var servedDomains: [UInt32] {
        store.names(below: Self.folder).compactMap { UInt32($0) }.filter { domain in
            disks(of: domain).contains { text("script", of: $0, domain) == HotplugScript.path }
        }
    }

    /// The block devices of the writable disks with another script, by the number of the disk: `["51712": "8:16"]`.
    func foreignDevices(of domain: UInt32) -> [String: String] {
        var found: [String: String] = [:]
        for disk in disks(of: domain) where text("script", of: disk, domain) != HotplugScript.path {
            let numbers = text("physical-device", of: disk, domain).split(separator: ":").compactMap { UInt32($0, radix: 16) }
            guard numbers.count == 2, text("mode", of: disk, domain).contains("w") else { continue }
            found[disk] = "\(numbers[0]):\(numbers[1])"
        }
        return found
    }

    /// blkback then closes the disks.
    func remove(of domain: UInt32) { store.remove("\(Self.folder)/\(domain)") }

    private func disks(of domain: UInt32) -> [String] { store.names(below: "\(Self.folder)/\(domain)") }

    private func text(_ node: String, of disk: String, _ domain: UInt32) -> String {
        String(decoding: store.bytes("\(Self.folder)/\(domain)/\(disk)/\(node)", longest: 4_096) ?? [], as: UTF8.self)
    }
}
