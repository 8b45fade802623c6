import Glibc
import PoolModel

/// The RBD images of one pool. A snapshot has the name `IMAGE@SNAPSHOT`.
struct CephImages {
    struct Image: Codable, Sendable {
        struct Parent: Codable, Sendable {
            let pool: String
            let id: String
        }

        /// No later image has it, and a rename keeps it.
        let id: String
        let size: Int64
        let parent: Parent?
    }

    struct Row: Codable {
        let image: String
        let id: String?
        let snapshot: String?
        let size: Int64
    }

    struct Extent: Codable {
        let offset: Int64
        let length: Int64
    }

    static let sizes: Range<Int64> = 0..<(1 << 56)

    let client: CephClient

    func path(_ name: String) -> String { "\(client.login.pool)/\(name)" }

    private func ask(_ name: String, _ call: CephRequest.ImageCall, within time: Duration = CephClient.usualTime) -> CephAnswer {
        client.ask(.image(name: name, call: call), within: time)
    }

    func names() throws(StorageStop) -> [String] { try client.ask(.names).decode([String].self, to: "list its images") }

    /// All images and snapshots. Ceph opens each image for this.
    func rows() throws(StorageStop) -> [Row] { try client.ask(.rows).decode([Row].self, to: "list its images") }

    /// The addresses of the clients that have the image open. The newest one is the last.
    func watchers(of name: String) throws(StorageStop) -> [String] {
        try ask(name, .watchers).decode([String].self, to: "list the users of \(path(name))")
    }

    func find(_ name: String) throws(StorageStop) -> Image? {
        let answer = ask(name, .describe)
        if answer.code == ENOENT { return nil }
        let image = try answer.decode(Image.self, to: "open \(path(name))")
        guard Self.sizes.contains(image.size), CephLogin.isWord(image.id) else { throw CephAnswer.unreadable }
        return image
    }

    func require(_ name: String) throws(StorageStop) -> Image {
        guard let image = try find(name) else {
            throw .other("The image \(path(name)) is missing in Ceph. Check the repository (`ovm storage check`).")
        }
        return image
    }

    /// Counts up to 16, with deleted ancestors.
    func ancestors(of image: Image) throws(StorageStop) -> Int {
        var count = 0
        var next = image.parent
        while let parent = next, count < 16 {
            count += 1
            next = try client.ask(.ancestor(pool: parent.pool, id: parent.id)).decode(Image.self, to: "open a parent image").parent
        }
        return count
    }

    func allocatedBytes(of name: String) throws(StorageStop) -> Int64 {
        try ask(name, .allocatedBytes, within: CephClient.longTime).decode([Int64].self, to: "measure \(path(name))").first ?? 0
    }

    func create(_ name: String, bytes: Int64, allowing harmless: Int32 = 0) throws(StorageStop) {
        try ask(name, .create(bytes: UInt64(clamping: bytes))).require(to: "create \(path(name))", allowing: harmless)
    }

    func clone(_ snapshot: String, as name: String) throws(StorageStop) {
        try ask(snapshot, .clone(name: name)).require(to: "clone \(path(snapshot))")
    }

    /// An image without a parent stays as it is. Another call continues an interrupted one.
    func flatten(_ name: String, within time: Duration) throws(StorageStop) {
        try ask(name, .flatten, within: time).require(to: "flatten \(path(name))")
    }

    /// Ceph refuses a smaller size.
    func grow(_ name: String, to bytes: Int64) throws(StorageStop) {
        try ask(name, .grow(bytes: UInt64(clamping: bytes))).require(to: "enlarge \(path(name))")
    }

    /// Ceph never replaces an image.
    func rename(_ name: String, to other: String) throws(StorageStop) {
        try ask(name, .rename(name: other)).require(to: "rename \(path(name)) to \(other)")
    }

    /// Deletes an image with its snapshots. Ceph hides a parent until its last clone goes.
    ///
    /// - Returns: false if a server still has a device for it.
    func remove(_ name: String) throws(StorageStop) -> Bool {
        var answer = ask(name, .remove, within: CephClient.longTime)
        if answer.code == ENOTEMPTY {
            for snapshot in try snapshots(of: name) { try removeSnapshot("\(name)@\(snapshot)") }
            answer = ask(name, .remove, within: CephClient.longTime)
        }
        if answer.code == EBUSY { return false }
        try answer.require(to: "delete \(path(name))", allowing: ENOENT)
        return true
    }

    // MARK: Snapshots

    func snapshots(of name: String) throws(StorageStop) -> [String] {
        try ask(name, .snapshots).decode([String].self, to: "list the snapshots of \(path(name))")
    }

    func takeSnapshot(_ snapshot: String) throws(StorageStop) {
        try ask(snapshot, .takeSnapshot).require(to: "take the snapshot \(path(snapshot))")
    }

    func renameSnapshot(_ snapshot: String, to other: String) throws(StorageStop) {
        try ask(snapshot, .renameSnapshot(name: other)).require(to: "rename \(path(snapshot))")
    }

    func removeSnapshot(_ snapshot: String) throws(StorageStop) {
        try ask(snapshot, .removeSnapshot).require(to: "delete \(path(snapshot))", allowing: ENOENT)
    }

    /// The pieces that were written or discarded since `base`. Without a base, those that have data, also in an ancestor.
    func changes(in snapshot: String, since base: String?, bytes: Int64, _ stop: StopSign) throws(StorageStop) -> PieceSet {
        let answer = client.ask(.image(name: snapshot, call: .changes(base: base)), within: CephClient.longTime, stop: stop)
        try stop.check()
        var pieces = PieceSet(bytes: bytes)
        for extent in try answer.decode([Extent].self, to: "compare \(path(snapshot))") {
            guard Self.sizes.contains(extent.offset), Self.sizes.contains(extent.length) else { throw CephAnswer.unreadable }
            pieces.insert(extent.offset..<(extent.offset + extent.length))
        }
        return pieces
    }
}
