import AgentPorts
import FoundationEssentials
import OpenSSLTransport
import PoolModel

/// Finds the damage of a target, and takes it out of restic's index. restic then stores those pieces again when a backup has them.
struct TargetRepair {
    private static let mostPacks = 1_000_000

    private let restic: Restic
    private let unreadable: UnreadableFiles

    init(_ restic: Restic) {
        self.restic = restic.withEmptyCache
        unreadable = UnreadableFiles(self.restic)
    }

    func check(part: (number: Int, count: Int)?) throws(BackupError) -> TargetDamage? {
        var packs: Set<String> = []
        var hasIndex = false
        var isCutShort = false
        var lines = LineSplitter()
        let subset: [String] = part.map { ["--read-data-subset", "\($0.number)/\($0.count)"] } ?? []
        var program = restic.program(["check", "--no-lock"] + subset)
        program.judge = { line in
            if packs.count < Self.mostPacks, let pack = Self.pack(in: line) { packs.insert(pack) }
            // restic would try for minutes to read each pack that it has just called short or missing.
            let isFutile = line.hasPrefix("Load(<data/") && packs.contains { $0.hasPrefix(line.dropFirst(11).prefix(10)) }
            let fault = isFutile ? BackupError(.damaged, line) : Faults.lasting(in: line)
            if fault != nil || line.contains("download error") { isCutShort = true }
            return fault
        }
        let file: String?
        do {
            file = try unreadable.first(in: program) { if lines.add($0).contains("check snapshots, trees and blobs") { hasIndex = true } }
        } catch {
            guard error.kind == .damaged else { throw error }
            return TargetDamage(packs: packs.sorted(), isRestSound: hasIndex && !isCutShort && packs.isEmpty)
        }
        guard let file else { return nil }
        if file.hasPrefix("data/") { packs.formUnion(try unreadablePacks(like: String(file.suffix(64)), in: part)) }
        return TargetDamage(packs: packs.sorted(), isRestSound: false)
    }

    /// restic's check ends at the first such pack. Rot seldom hits only one, and a job has only a few repairs.
    private func unreadablePacks(like first: String, in part: (number: Int, count: Int)?) throws(BackupError) -> [String] {
        guard let part else { return [first] }
        var found: [String] = [first]
        // restic divides the packs by their first byte.
        for pack in try restic.identifiers(of: "packs") where (Int(pack.prefix(2), radix: 16) ?? 0) % part.count == part.number - 1 {
            if pack != first, try unreadable.isLasting(Pack.file(pack)) { found.append(pack) }
        }
        return found
    }

    /// The pack that a line of restic's errors blames.
    private static func pack(in line: String) -> String? {
        guard line.lowercased().hasPrefix("pack "),
            !["not referenced", "several indexes", "a mix of"].contains(where: { line.contains($0) })
        else { return nil }
        return line.split { !$0.isHexDigit }.map(String.init).first(where: BackupFindings.isIdentifier)
    }

    /// Each readable blob stays in the index at every step, so an interruption loses nothing.
    func repair(packs: [String]) throws(BackupError) {
        try unreadable.runSettingAside(["snapshots", "--no-lock", "--json"])
        let listed = Set(try restic.catalog(of: nil).backups.map(\.id))
        var spoiled = try restic.identifiers(of: "snapshots").filter { !listed.contains($0) }.map { "snapshots/\($0)" }
        spoiled += try rescue(Set(packs.filter(BackupFindings.isIdentifier)))
        try unreadable.runSettingAside(["rebuild-index"])
        for file in spoiled {
            if try unreadable.isLasting(file) {
                try unreadable.setAside(file)
                continue
            }
            guard let bytes = try damagedContent(of: file) else { continue }
            try restic.files.write("\(UnreadableFiles.folder)/\(file.suffix(64))", bytes)
            try restic.files.remove(file)
        }
        if !spoiled.isEmpty { try unreadable.runSettingAside(["rebuild-index"]) }
    }

    /// Copies the intact blobs of damaged packs into new packs. Returns the files that are needless then.
    private func rescue(_ packs: Set<String>) throws(BackupError) -> [String] {
        struct Index: Decodable { let packs: [Pack]? }
        guard !packs.isEmpty else { return [] }
        let cipher = try cipher()
        var open = packs
        var needless: [String] = []
        for name in try restic.identifiers(of: "index") where !open.isEmpty {
            // `rebuild-index` replaces such a file, and the next check finds its packs again.
            guard try !unreadable.isLasting("index/\(name)") else { continue }
            let index: Index = try JSON.read(try restic.output(["cat", "index", name, "--no-lock"], limit: Pack.mostBytes))
            for pack in index.packs ?? [] {
                guard open.remove(pack.id) != nil else { continue }
                let file: String = Pack.file(pack.id)
                guard let bytes = try unreadable.isLasting(file) ? unreadable.readableParts(of: file) : damagedContent(of: file) else {
                    continue
                }
                if let new = pack.rescued(from: bytes, cipher) { try restic.files.write(Pack.file(SHA256Digest(of: new).hexadecimal), new) }
                needless.append(file)
            }
        }
        return needless
    }

    /// Nil if the file is missing or sound. restic names each file by its digest.
    private func damagedContent(of file: String) throws(BackupError) -> [UInt8]? {
        guard let bytes = try restic.files.read(file, limit: Pack.mostBytes) else { return nil }
        return file.hasSuffix(SHA256Digest(of: bytes).hexadecimal) ? nil : bytes
    }

    private func cipher() throws(BackupError) -> CounterCipher {
        struct Keys: Decodable {
            let encrypt: Data
            let mac: [String: Data]
        }
        let keys: Keys = try JSON.read(try restic.output(["cat", "masterkey", "--no-lock"], limit: 4_096))
        let mac = keys.mac.mapValues { [UInt8]($0) }
        guard let cipher = CounterCipher(key: Array(keys.encrypt), nonceKey: mac["k"] ?? [], multiplier: mac["r"] ?? []) else {
            throw BackupError(.other, "the master key has an unknown form")
        }
        return cipher
    }

    func incompleteBackups() throws(BackupError) -> [String] { try incomplete(among: try restic.catalog(of: nil).backups.map(\.id)[...]) }

    /// `stats` looks up each blob of its snapshots, and fails at the first one that it lacks.
    private func incomplete(among backups: ArraySlice<String>) throws(BackupError) -> [String] {
        guard !backups.isEmpty else { return [] }
        if backups.count <= 1_000 {
            do {
                try restic.run(["stats", "--no-lock", "--mode", "raw-data"] + backups)
                return []
            } catch {
                guard error.kind == .damaged else { throw error }
            }
        }
        let half = backups.count / 2
        return half == 0 ? Array(backups) : try incomplete(among: backups.prefix(half)) + incomplete(among: backups.dropFirst(half))
    }
}
