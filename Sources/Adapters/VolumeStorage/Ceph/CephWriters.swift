import PoolModel

/// The addresses that may write to one image. Ceph's exclusive lock is no fence: two writers just take turns.
struct CephWriters {
    /// The value of a record. Release 0.1.0 leaves it empty, and does not read it.
    struct Origin: Codable {
        let pool: String
        let server: UInt64
        /// The index of the state by which the server has admitted the writer.
        let index: UInt64
    }

    /// Ten years. Ceph's default ends after an hour. The monitors take only a number with a point.
    private static let barredSeconds = "315360000.0"

    private let record: CephObject

    init(of image: String, _ client: CephClient) { record = client.record(of: image) }

    /// Must end before the first write.
    func add(_ device: CephDevice, from origin: Origin) throws(StorageStop) {
        guard Self.isAddress(device.address) else { throw CephAnswer.unreadable }
        try record.set(device.address, to: SmallDocument.encode(origin))
    }

    /// Must begin after the detachment.
    func remove(_ device: CephDevice) throws(StorageStop) {
        if Self.isAddress(device.address) { try record.remove(device.address) }
    }

    func others(than own: CephDevice?) throws(StorageStop) -> [String] {
        try record.table().keys.filter { $0 != own?.address && Self.isAddress($0) }
    }

    /// The other writers that belong to lost servers. One whose server is unknown counts only while no machine has the image.
    func lost(by facts: VolumeWriters, of pool: PoolID, except own: CephDevice?) throws(StorageStop) -> [String] {
        var addresses: [String] = []
        for (address, value) in try record.table() where address != own?.address && Self.isAddress(address) {
            if let origin: Origin = SmallDocument.decode(Origin.self, value), origin.pool == pool.description {
                if facts.lost.contains(ServerID(origin.server)), origin.index <= facts.asOf.number { addresses.append(address) }
            } else if !facts.isInUse {
                addresses.append(address)
            }
        }
        return addresses
    }

    /// Puts writers on Ceph's blocklist.
    func bar(_ addresses: [String]) throws(StorageStop) {
        for address in addresses {
            let entry: String = #""addr": "\#(address)", "expire": \#(Self.barredSeconds)"#
            let answer: CephAnswer = record.client.ask(.command(json: #"{"prefix": "osd blocklist", "blocklistop": "add", \#(entry)}"#))
            try answer.require(to: "blocklist the disk's former writer \(address)")
        }
    }

    func forget(_ barred: [String]) throws(StorageStop) {
        for address in barred { try record.remove(address) }
    }

    func include(_ device: CephDevice) throws(StorageStop) -> Bool { try record.table()[device.address] != nil }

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
