/// The addresses that may write to one image. Ceph's exclusive lock is no fence: two writers just take turns.
struct CephWriters {
    /// Ten years. Ceph's default ends after an hour.
    private static let barredSeconds = "315360000"

    private let record: CephObject

    init(of image: String, _ client: CephClient) { record = client.record(of: image) }

    /// Must end before the first write.
    func add(_ device: CephDevice) throws(StorageStop) {
        guard Self.isAddress(device.address) else { throw CephAnswer.unreadable }
        try record.set(device.address, to: [])
    }

    /// Must begin after the detachment.
    func remove(_ device: CephDevice) throws(StorageStop) {
        if Self.isAddress(device.address) { try record.remove(device.address) }
    }

    func others(than own: CephDevice?) throws(StorageStop) -> [String] {
        try record.table().keys.filter { $0 != own?.address && Self.isAddress($0) }
    }

    /// Puts the other writers on Ceph's blocklist, and returns their addresses.
    func bar(except own: CephDevice?) throws(StorageStop) -> [String] {
        let addresses = try others(than: own)
        for address in addresses {
            let answer = record.client.run(.ceph, ["osd", "blocklist", "add", address, Self.barredSeconds])
            try answer.require(to: "blocklist the disk's former writer \(address)")
        }
        return addresses
    }

    func forget(_ barred: [String]) throws(StorageStop) {
        for address in barred { try record.remove(address) }
    }

    /// Whether the image has writers, and this device is none of them.
    func haveReplaced(_ device: CephDevice) throws(StorageStop) -> Bool {
        let table = try record.table()
        return !table.isEmpty && table[device.address] == nil
    }

    /// `IP:0/NONCE`. Without a nonce, Ceph would bar all disks of a server.
    static func isAddress(_ text: String) -> Bool {
        let parts = text.split(separator: "/")
        guard parts.count == 2, let nonce = UInt32(parts[1]) else { return false }
        return nonce != 0 && CephLogin.isWord(text, with: ".:[]/")
    }
}

extension CephClient {
    /// The keys are the writers of the image with this id. The content is the `BaseRecord`.
    func record(of image: String) -> CephObject { object("ovm.image.\(image)") }

    /// The `VolumeNote` for each id of an image.
    var notes: CephObject { object("ovm.notes") }
}
