import SystemBasics
import DiskImages
import FoundationEssentials
import PoolModel
import ServerEnvironment

/// The program `lvm`, for one thin pool. It gets its arguments as a list, so no name can be a command.
struct LogicalVolumes: Sendable {
    struct Volume: Hashable, Sendable {
        let name: String
        let bytes: Int64
        /// The part of the space that is in use, in percent.
        let used: Double
        let tags: Set<String>
        /// Seconds since 1970.
        let made: Int64
        /// Whether LVM has it under another name. See `ShortVolumes`.
        var isShort: Bool = false

        var nameInLVM: String { isShort ? ShortVolumes.prefix + name : name }

        /// The smallest value of the tag `ovm-KEY=VALUE`. Two servers may have set it at the same moment.
        subscript(key: String) -> String? {
            tags.filter { $0.hasPrefix("ovm-\(key)=") }.min().map { String($0.dropFirst(key.count + 5)) }
        }

        var allocatedBytes: Int64 { Int64(Double(bytes) * min(max(used, 0), 100) / 100) }
    }

    /// LVM waits for other LVM programs. Only a broken disk makes it wait longer.
    private static let time: Duration = .seconds(300)
    private static let outputLimit = 64 << 20

    let program: String
    let group: String
    let pool: String

    /// Runs one LVM command.
    ///
    /// - Parameter action: the action for the error message, as in "LVM refused to …".
    func run(_ arguments: [String], to action: String, _ stop: StopSign = StopSign()) throws(StorageStop) {
        _ = try output(arguments, to: action, stop)
    }

    /// The arguments that give a volume these tags, each as `ovm-KEY=VALUE`.
    static func tagging(_ values: KeyValuePairs<String, String>, replacing former: Set<String> = []) -> [String] {
        let tags = values.map { "ovm-\($0.key)=\($0.value)" }
        let outdated = former.subtracting(tags).filter { tag in values.contains { tag.hasPrefix("ovm-\($0.key)=") } }
        return outdated.sorted().flatMap { ["--deltag", $0] } + tags.flatMap { ["--addtag", $0] }
    }

    func tag(_ volume: Volume, _ values: KeyValuePairs<String, String>) throws(StorageStop) {
        let path = "\(group)/\(volume.nameInLVM)"
        try run(["lvchange"] + Self.tagging(values, replacing: volume.tags) + [path], to: "tag \(path)")
    }

    private func output(_ arguments: [String], to action: String, _ stop: StopSign = StopSign()) throws(StorageStop) -> [UInt8] {
        var output: [UInt8] = []
        let settings: [String] = ["--config", "report/time_format=\"%s\" \(GuestGroupFilter().setting)"]
        let child = ChildProgram(path: program, arguments: arguments + PassedDisks.lvmOptions() + settings)
        let end = try child.run(within: Self.time, stop) { (part) throws(StorageStop) in
            guard output.count + part.count <= Self.outputLimit else {
                throw .other("Volume group \(group) has more logical volumes than ovm can handle. Delete unused ones, then try again.")
            }
            output += part
        }
        guard end.status == 0 else { throw Self.refusal(end.errors, action) }
        return output
    }

    private static func refusal(_ errors: String, _ action: String) -> StorageStop {
        let reason = errors.split(separator: "\n").map { $0.drop { $0 == " " } }.filter { !$0.hasPrefix("WARNING") }.joined(separator: " ")
        let clause = reason.hasSuffix(".") ? String(reason.dropLast()) : reason
        let message = "LVM refused to \(action)\(clause.isEmpty ? " and gave no reason" : " (\(clause))")."
        return .other("\(message) Check the volume group on the server with `vgs` and `lvs`, then try again.")
    }

    // MARK: Listing

    private struct Report: Decodable {
        struct Part: Decodable { let lv: [Row] }
        struct Row: Decodable {
            let lv_name: String
            let lv_size: String
            let data_percent: String
            let lv_tags: String
            let lv_time: String
            let pool_lv: String
            let zero: String
        }

        let report: [Part]
    }

    /// Returns the thin pool itself, and nil if this server does not see it.
    func thinPool() throws(StorageStop) -> (volume: Volume, clearsNewBlocks: Bool, content: [Volume])? {
        let rows = try rows()
        guard let row = rows.first(where: { $0.lv_name == pool && $0.pool_lv.isEmpty }) else { return nil }
        return (Self.volume(row), row.zero == "zero" || row.zero == "1", rows.filter { $0.pool_lv == pool }.map(Self.volume))
    }

    /// Returns the volumes of the thin pool.
    func volumes() throws(StorageStop) -> [Volume] { try rows().filter { $0.pool_lv == pool }.map(Self.volume) }

    /// The number under which the thin pool's metadata has a volume.
    func thinNumber(of name: String) throws(StorageStop) -> String {
        let text = try output(["lvs", "--noheadings", "--options", "thin_id", "\(group)/\(name)"], to: "list \(group)/\(name)")
        return String(decoding: text.filter { $0 > 0x20 }, as: UTF8.self)
    }

    /// Returns nothing if the group does not exist.
    private func rows() throws(StorageStop) -> [Report.Row] {
        let bytes = try output(
            [
                "lvs", "--reportformat", "json", "--units", "b", "--nosuffix", "--binary", "--select", "vg_name=\(group)", "--options",
                "lv_name,lv_size,data_percent,lv_tags,lv_time,pool_lv,zero",
            ], to: "list the volumes of \(group)")
        guard let report = SmallDocument.decode(Report.self, bytes) else {
            throw .other("The output of `lvm lvs` cannot be read. Install LVM 2.03 or later on all servers.")
        }
        return report.report.flatMap(\.lv)
    }

    private static func volume(_ row: Report.Row) -> Volume {
        let isShort: Bool = row.lv_name.hasPrefix(ShortVolumes.prefix)
        return Volume(
            name: String(row.lv_name.dropFirst(isShort ? ShortVolumes.prefix.count : 0)), bytes: Int64(row.lv_size) ?? 0,
            used: Double(row.data_percent) ?? 0,
            tags: Set(row.lv_tags.split(separator: ",").map(String.init)), made: Int64(row.lv_time) ?? 0, isShort: isShort)
    }
}
