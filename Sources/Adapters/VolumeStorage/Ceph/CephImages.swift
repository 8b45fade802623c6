import Glibc
import PoolModel

/// The RBD images of one pool. A snapshot has the name `IMAGE@SNAPSHOT`.
struct CephImages {
    struct Image: Decodable, Sendable {
        struct Parent: Decodable, Sendable {
            let pool: String
            let id: String
        }

        /// No later image has it, and a rename keeps it.
        let id: String
        let size: Int64
        let parent: Parent?
    }

    struct Row: Decodable {
        let image: String
        let id: String?
        let snapshot: String?
        let size: Int64
    }

    private struct Named: Decodable { let name: String }

    private struct Usage: Decodable {
        struct Part: Decodable { let used_size: Int64 }
        let images: [Part]
    }

    private struct Extent: Decodable {
        let offset: Int64
        let length: Int64
    }

    /// No `exclusive-lock`: Ceph would blocklist a holder that is silent for 30 s, and its guest would get I/O errors.
    static let features = "layering,deep-flatten"
    static let sizes: Range<Int64> = 0..<(1 << 56)

    let client: CephClient

    func path(_ name: String) -> String { "\(client.login.pool)/\(name)" }

    private func query(_ arguments: [String]) -> CephAnswer { client.run(.rbd, arguments + ["--format", "json"]) }

    func names() throws(StorageStop) -> [String] { try query(["ls", client.login.pool]).decode([String].self, to: "list its images") }

    /// All images and snapshots. Ceph opens each image for this.
    func rows() throws(StorageStop) -> [Row] {
        let answer = query(["ls", "--long", client.login.pool])
        // An image that is deleted meanwhile gives an error, but the list is complete.
        if answer.code == ENOENT, let rows = SmallDocument.decode([Row].self, answer.output) { return rows }
        return try answer.decode([Row].self, to: "list its images")
    }

    func find(_ name: String) throws(StorageStop) -> Image? {
        let answer = query(["info", path(name)])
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
            next = try query(["info", "--pool", parent.pool, "--image-id", parent.id]).decode(Image.self, to: "open a parent image").parent
        }
        return count
    }

    func allocatedBytes(of name: String) throws(StorageStop) -> Int64 {
        let answer = client.run(.rbd, ["du", path(name), "--format", "json"], within: CephClient.longTime)
        return try answer.decode(Usage.self, to: "measure \(path(name))").images.map(\.used_size).max() ?? 0
    }

    func create(_ name: String, bytes: Int64, allowing harmless: Int32 = 0) throws(StorageStop) {
        let answer = client.run(.rbd, ["create", "--size", "\(bytes)B", "--image-feature", Self.features, path(name)])
        try answer.require(to: "create \(path(name))", allowing: harmless)
    }

    func clone(_ snapshot: String, as name: String) throws(StorageStop) {
        try client.run(.rbd, ["clone", "--image-feature", Self.features, path(snapshot), path(name)]).require(to: "clone \(path(snapshot))")
    }

    /// An image without a parent stays as it is. Another call continues an interrupted one.
    func flatten(_ name: String, within time: Duration) throws(StorageStop) {
        try client.run(.rbd, ["flatten", "--no-progress", path(name)], within: time).require(to: "flatten \(path(name))", allowing: EINVAL)
    }

    /// Ceph refuses a smaller size.
    func grow(_ name: String, to bytes: Int64) throws(StorageStop) {
        try client.run(.rbd, ["resize", "--no-progress", "--size", "\(bytes)B", path(name)]).require(to: "enlarge \(path(name))")
    }

    /// Ceph never replaces an image.
    func rename(_ name: String, to other: String) throws(StorageStop) {
        try client.run(.rbd, ["rename", path(name), path(other)]).require(to: "rename \(path(name)) to \(other)")
    }

    /// Deletes an image with its snapshots. Ceph hides a parent until its last clone goes.
    ///
    /// - Returns: false if a server still has a device for it.
    func remove(_ name: String) throws(StorageStop) -> Bool {
        let arguments = ["rm", "--no-progress", path(name)]
        var answer = client.run(.rbd, arguments, within: CephClient.longTime)
        if answer.code == ENOTEMPTY {
            try client.run(.rbd, ["snap", "purge", "--no-progress", path(name)]).require(to: "delete the snapshots of \(path(name))")
            answer = client.run(.rbd, arguments, within: CephClient.longTime)
        }
        if answer.code == EBUSY { return false }
        try answer.require(to: "delete \(path(name))", allowing: ENOENT)
        return true
    }

    // MARK: Snapshots

    func snapshots(of name: String) throws(StorageStop) -> [String] {
        try query(["snap", "ls", path(name)]).decode([Named].self, to: "list the snapshots of \(path(name))").map(\.name)
    }

    func takeSnapshot(_ snapshot: String) throws(StorageStop) {
        // The guest is suspended already, and must not wait for the idle device of a lost server.
        let answer = client.run(.rbd, ["snap", "create", "--no-progress", "--skip-quiesce", path(snapshot)])
        try answer.require(to: "take the snapshot \(path(snapshot))")
    }

    func renameSnapshot(_ snapshot: String, to other: String) throws(StorageStop) {
        try client.run(.rbd, ["snap", "rename", path(snapshot), path(other)]).require(to: "rename \(path(snapshot))")
    }

    func removeSnapshot(_ snapshot: String) throws(StorageStop) {
        try client.run(.rbd, ["snap", "rm", "--no-progress", path(snapshot)]).require(to: "delete \(path(snapshot))", allowing: ENOENT)
    }

    /// The pieces that were written or discarded since `base`. Without a base, those that have data, also in an ancestor.
    func changes(in snapshot: String, since base: String?, bytes: Int64, _ stop: StopSign) throws(StorageStop) -> PieceSet {
        // `--whole-object` is much faster, but users report wrong backups with it.
        var arguments = ["diff", "--format", "json", path(snapshot)]
        if let base { arguments += ["--from-snap", base] }
        let answer = client.run(.rbd, arguments, within: CephClient.longTime, stop: stop)
        try stop.check()
        var pieces = PieceSet(bytes: bytes)
        for extent in try answer.decode([Extent].self, to: "compare \(path(snapshot))") {
            guard Self.sizes.contains(extent.offset), Self.sizes.contains(extent.length) else { throw CephAnswer.unreadable }
            pieces.insert(extent.offset..<(extent.offset + extent.length))
        }
        return pieces
    }
}
