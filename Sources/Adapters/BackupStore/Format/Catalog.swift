import AgentPorts
import PoolModel

/// The backups of a target. Their facts are tags of restic's snapshots, so one command lists them all.
struct Catalog {
    private struct Snapshot: Decodable {
        let id: String
        let hostname: String?
        let tags: [String]?
    }

    static let mostLabels = 32
    static let mostDisks = 1_000
    static let textBytes = 1_024

    /// Sorted by subject and sequence.
    let backups: [StoredBackup]
    /// The identifiers of the snapshots that were made only for an audit.
    let drafts: [String]
    /// The identifiers of the marks whose backups are all gone.
    let needlessMarks: [String]

    /// - Parameter bytes: the output of `restic snapshots --json`.
    init(_ bytes: [UInt8]) throws(BackupError) {
        let snapshots: [Snapshot]? = try JSON.read(bytes)
        let all = (snapshots ?? []).compactMap(Self.read)
        drafts = all.filter(\.isDraft).map(\.backup.id)
        let marks: [String: [String]] = Dictionary(
            (snapshots ?? []).filter { $0.hostname == DoubtMark.host && BackupFindings.isIdentifier($0.id) }.map {
                ($0.id, DoubtMark.backups(in: $0.tags ?? []))
            }
        ) { first, _ in first }
        let doubtful: Set<String> = Set(marks.values.joined())
        let present: Set<String> = Set((snapshots ?? []).map(\.id))
        needlessMarks = marks.filter { present.isDisjoint(with: $0.value) }.keys.sorted()
        let listed: [StoredBackup] = all.filter { !$0.isDraft }.map { found in
            var backup: StoredBackup = found.backup
            backup.isDoubtful = doubtful.contains(backup.id)
            return backup
        }
        backups = listed.sorted {
            ($0.subject.identifier, $0.sequence, $0.time, $0.id) < ($1.subject.identifier, $1.sequence, $1.time, $1.id)
        }
    }

    /// The options of `restic backup` that store these facts.
    static func arguments(for backup: StoredBackup, isDraft: Bool) -> [String] {
        var facts = [("ovm", backup.subject.kind.rawValue), ("name", backup.subject.name), ("sequence", "\(backup.sequence)")]
        facts.append(("time", "\(backup.time.milliseconds)"))
        facts += backup.disks.map { ("disk.\($0.name)", "\($0.bytes)") }
        facts += backup.disks.map { ("data.\($0.name)", "\($0.dataBytes)") }
        facts += backup.disks.compactMap { disk in disk.lineage.map { ("volume.\(disk.name)", $0.description) } }
        facts += backup.subject.labels.sorted { $0.key < $1.key }.map { ("label.\($0.key)", $0.value) }
        if isDraft { facts.append(("draft", "yes")) }
        return ["--host", backup.subject.identifier.description] + facts.map { "--tag=\(Names.escaped($0.0))=\(Names.escaped($0.1))" }
    }

    /// Nil for a snapshot of another program, and for one with facts that this module would not write.
    private static func read(_ snapshot: Snapshot) -> (backup: StoredBackup, isDraft: Bool)? {
        var facts = [String: String]()
        var labels = [String: String]()
        var disks = [StoredBackup.Disk]()
        for tag in snapshot.tags ?? [] {
            let parts = tag.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(Names.unescaped)
            guard parts.count == 2, parts.allSatisfy({ $0.utf8.count <= textBytes }) else { continue }
            if parts[0].hasPrefix("disk.") {
                let name = String(parts[0].dropFirst(5))
                guard Names.isFileName(name), let bytes = Int64(parts[1]), (0...Manifest.mostDiskBytes).contains(bytes) else { return nil }
                disks.append(StoredBackup.Disk(name: name, bytes: bytes))
            } else if parts[0].hasPrefix("label.") {
                labels[String(parts[0].dropFirst(6))] = parts[1]
            } else {
                facts[parts[0]] = parts[1]
            }
        }
        // Sums of these numbers cannot overflow.
        let number = { (name: String) in facts[name].flatMap { Int64($0) }.flatMap { (0..<1 << 48).contains($0) ? $0 : nil } }
        guard let kind = facts["ovm"].flatMap(BackupSubject.Kind.init), let identifier = UniqueIdentifier(snapshot.hostname ?? ""),
            let name = facts["name"], let sequence = number("sequence"), let time = number("time"), snapshot.id.utf8.count == 64,
            Names.isIdentifier(snapshot.id), labels.count <= mostLabels, disks.count <= mostDisks,
            Set(disks.map(\.name)).count == disks.count
        else { return nil }
        disks = disks.map { named in
            var disk: StoredBackup.Disk = StoredBackup.Disk(
                name: named.name, bytes: named.bytes, dataBytes: number("data.\(named.name)") ?? 0)
            disk.lineage = facts["volume.\(named.name)"].flatMap { UniqueIdentifier($0) }
            return disk
        }
        let subject = BackupSubject(kind: kind, identifier: identifier, name: name, labels: labels)
        let backup = StoredBackup(id: snapshot.id, subject: subject, time: PoolTime(milliseconds: time), sequence: sequence, disks: disks)
        return (backup, facts["draft"] != nil)
    }
}
