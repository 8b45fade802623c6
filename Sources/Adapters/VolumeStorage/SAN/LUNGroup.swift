import PoolModel

/// The volume group of a repository on a LUN, at one moment.
struct LUNGroup: Sendable {
    struct Volume: Sendable {
        let facts: LogicalVolumes.Volume
        /// LVM's UUID without its hyphens.
        let uuid: String
        /// Its extents on the LUN, in its own order. Empty if it is no plain linear volume.
        let runs: [Range<Int64>]

        var name: String { facts.name }
        /// The attempt that will publish this volume.
        var draft: DraftName? { facts["draft"].flatMap { DraftName($0) } }
    }

    private struct Report: Decodable {
        struct Part: Decodable { let pvseg: [[String: String]] }
        let report: [Part]
    }

    static let extentBytes: Int64 = 4 << 20
    static let identityTag = "ovm-repository="
    static let draftPrefix = ".draft-"
    static let fields =
        "vg_name,vg_uuid,vg_systemid,vg_tags,vg_extent_size,pv_count,pe_start,pvseg_start,pvseg_size,seg_start_pe,segtype,"
        + "lv_name,lv_uuid,lv_tags,lv_time"

    let name: String
    let uuid: String
    let identity: UniqueIdentifier
    let owner: PoolID
    /// The offset of the first extent, in bytes.
    let start: Int64
    let bytes: Int64
    let volumes: [Volume]

    /// Reads the output of `pvs --segments`. Nil if no pool has made the group.
    init?(report: String) {
        guard let rows = SmallDocument.decode(Report.self, Array(report.utf8))?.report.first?.pvseg, let first = rows.first,
            let name = first["vg_name"], LogicalVolumeName.isName(name), first["pv_count"] == "1",
            Self.number(first["vg_extent_size"]) == Self.extentBytes, Self.number(first["pe_start"]) > 0,
            let owner = UniqueIdentifier(first["vg_systemid"] ?? ""),
            let tag = first["vg_tags"]?.split(separator: ",").first(where: { $0.hasPrefix(Self.identityTag) }),
            let identity = UniqueIdentifier(String(tag.dropFirst(Self.identityTag.count)))
        else { return nil }
        let extents = rows.reduce(Int64(0)) { $0 + Self.number($1["pvseg_size"]) }
        guard extents < 1 << 32 else { return nil }
        self.name = name
        self.owner = owner
        self.identity = identity
        uuid = (first["vg_uuid"] ?? "").filter { $0 != "-" }
        start = Self.number(first["pe_start"])
        bytes = extents * Self.extentBytes
        let used = Dictionary(grouping: rows.filter { $0["segtype"] != "free" }) { $0["lv_uuid"] ?? "" }
        volumes = used.values.map(Self.volume).sorted { $0.name < $1.name }
    }

    var freeBytes: Int64 { volumes.reduce(bytes) { $0 - $1.facts.bytes } }
    var bin: [Volume] { volumes.filter { $0.facts.binEntry != nil } }
    var drafts: [Volume] { volumes.filter { $0.name.hasPrefix(Self.draftPrefix) } }

    subscript(name: String) -> Volume? { volumes.first { $0.name == name } }

    static func extents(for bytes: Int64) -> Int64 { (max(1, bytes) - 1) / extentBytes + 1 }

    private static func number(_ text: String?) -> Int64 { Int64(UInt32(text ?? "") ?? 0) }

    private static func volume(_ rows: [[String: String]]) -> Volume {
        var runs: [Range<Int64>] = []
        var extents: Int64 = 0
        var isPlain = true
        for row in rows.sorted(by: { number($0["seg_start_pe"]) < number($1["seg_start_pe"]) }) {
            if row["segtype"] != "linear" || number(row["seg_start_pe"]) != extents { isPlain = false }
            let start = number(row["pvseg_start"])
            let count = number(row["pvseg_size"])
            runs.append(start..<start + count)
            extents += count
        }
        let row = rows.first ?? [:]
        let tags = (row["lv_tags"] ?? "").split(separator: ",").map(String.init)
        let facts = LogicalVolumes.Volume(
            name: row["lv_name"] ?? "", bytes: extents * extentBytes, used: 100, tags: Set(tags), made: number(row["lv_time"]))
        return Volume(facts: facts, uuid: (row["lv_uuid"] ?? "").filter { $0 != "-" }, runs: isPlain ? runs : [])
    }
}
