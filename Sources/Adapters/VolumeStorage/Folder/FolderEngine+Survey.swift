import AgentPorts
import DiskImages
import Glibc
import PoolModel

// Looks at the files of a repository. Others may have made them, so their names, links, sizes and number are hostile.
extension FolderEngine {
    private static let mostFiles = 100_000
    private static let deepest = 8
    private static let labelBytes = 8 << 20

    func survey() throws(StorageStop) -> RepositorySurvey {
        var survey = RepositorySurvey(files: [])
        var headers = SnapshotChains.Headers()
        try look(in: openRoot(), prefix: "", depth: 1, &survey, &headers)
        let chains = SnapshotChains(headers)
        for index in survey.files.indices where survey.files[index].label == nil {
            survey.files[index].snapshot = chains.snapshot(of: survey.files[index].file)
        }
        return survey
    }

    private func look(
        in folder: OpenFolder, prefix: String, depth: Int, _ survey: inout RepositorySurvey, _ headers: inout SnapshotChains.Headers
    ) throws(StorageStop) {
        // Names with a dot at the beginning belong to the engine.
        for name in try folder.names() where name.first != "." {
            guard survey.files.count < Self.mostFiles else {
                survey.isCut = true
                return
            }
            guard let status = try folder.status(of: name) else { continue }
            if status.isFile, VolumeFile.isAllowed(name) {
                var file = StoredFile(
                    file: prefix + name, bytes: status.bytes, allocatedBytes: status.allocatedBytes, changed: status.modified)
                file.label = try Location(folder: folder, name: name).note()?.label
                if file.label == nil {
                    headers.add(file.file, length: status.bytes) { Self.bytes(of: name, in: folder, at: $0, most: $1) }
                    let start = Self.bytes(of: name, in: folder, at: 0, most: RawContent.startBytes)
                    file.format = PackageMember.Format(beginningWith: start)
                    file.isCut = file.format == nil && RawContent.statedSize(beginningWith: start) ?? 0 > Double(status.bytes)
                }
                survey.files.append(file)
            } else if status.isFolder, VolumeFile.isAllowed(name), depth < Self.deepest {
                let inner: OpenFolder?
                do throws(StorageStop) { inner = try folder.folder(name) } catch {
                    // For example lost+found on a file server that trusts no foreign root.
                    survey.addUnusable(prefix + Self.printable(name), .unreadableFolder)
                    continue
                }
                if try inner?.status(of: RepositoryMarker.name) != nil {
                    survey.addUnusable(prefix + name, .repository)
                } else if let inner {
                    try look(in: inner, prefix: "\(prefix)\(name)/", depth: depth + 1, &survey, &headers)
                }
            } else {
                survey.addUnusable(prefix + Self.printable(name), Self.fault(of: name, status))
            }
        }
    }

    private static func bytes(of name: String, in folder: OpenFolder, at offset: Int64, most count: Int) -> [UInt8] {
        do throws(StorageStop) { return try folder.open(name, O_RDONLY)?.read(limit: count, at: offset) ?? [] } catch { return [] }
    }

    /// The reason why the survey neither lists a file nor opens a folder.
    private static func fault(of name: String, _ status: FileStatus) -> UnusableFile.Fault {
        if status.isLink { return .link }
        guard status.isFile || status.isFolder else { return .special }
        return VolumeFile.isAllowed(name) ? .deepFolder : .badName
    }

    private static func printable(_ name: String) -> String {
        String(String.UnicodeScalarView(name.unicodeScalars.prefix(200).map { $0.value < 0x20 || $0.value == 0x7F ? "?" : $0 }))
    }

    func text(of file: String, limit: Int) throws(StorageStop) -> [UInt8]? {
        // Oracle VM keeps the identity of a repository in this file.
        if file == ".ovsrepo" { return try openRoot().read(file, limit: limit) }
        // This one has an entry for each disk.
        if file == ".ovsmeta" { return try openRoot().read(file, limit: Self.labelBytes) }
        guard let location = try find(file) else { return nil }
        return file.hasSuffix(".iso") ? try Self.title(at: location) : try location.folder.read(location.name, limit: limit)
    }

    /// The volume identifier in the primary volume descriptor (ECMA-119, 8.4.6).
    private static func title(at location: Location) throws(StorageStop) -> [UInt8]? {
        guard let bytes = try location.folder.open(location.name, O_RDONLY)?.read(limit: 72, at: 32_768) else { return nil }
        return bytes.starts(with: [1] + "CD001".utf8) ? Array(bytes.dropFirst(40)) : nil
    }

    func missing(among files: [String]) throws(StorageStop) -> Set<String> {
        // The files of an unmounted repository are not missing: `openRoot` refuses its empty folder.
        let root = try openRoot()
        // Most volumes are in one folder, so it stays open for the next one.
        var (opened, folder): ([String], OpenFolder?) = ([], root)
        var missing: Set<String> = []
        for file in files {
            guard let place = VolumeFile(file) else { continue }
            if place.folders != opened {
                (opened, folder) = (place.folders, root)
                for name in place.folders { folder = try folder?.folder(name) }
            }
            if try folder?.status(of: place.name) == nil { missing.insert(file) }
        }
        return missing
    }
}

extension RepositorySurvey {
    private static let mostUnusable = 1_000

    fileprivate mutating func addUnusable(_ path: String, _ fault: UnusableFile.Fault) {
        if unusable.count < Self.mostUnusable { unusable.append(UnusableFile(path: path, fault: fault)) }
    }
}

// MARK: Descriptions

extension FolderEngine {
    private static let descriptionsName = ".ovm"
    private static let longestDescription = 1 << 20
    private static let descriptionBytes = 256 << 20

    func descriptions() throws(StorageStop) -> [String: String] {
        guard let folder = try openRoot().folder(Self.descriptionsName) else { return [:] }
        var (texts, left): ([String: String], Int) = ([:], Self.descriptionBytes)
        for name in try folder.names().prefix(2 * Self.mostFiles) where name.first != "." && left > 0 {
            guard let status = try folder.status(of: name), status.isFile,
                let bytes = try folder.read(name, limit: min(Int(status.bytes), Self.longestDescription))
            else { continue }
            left -= bytes.count
            texts[name] = String(decoding: bytes, as: UTF8.self)
        }
        return texts
    }

    func store(_ descriptions: [String: String?]) throws(StorageStop) {
        guard let folder = try openRoot().folder(Self.descriptionsName, make: true) else { return }
        // Deletions come first, because they also work on a full file system.
        for case (let name, nil) in descriptions { try folder.remove(name) }
        for case (let name, let text?) in descriptions { try folder.replace(name, with: Array(text.utf8), by: ".\(name)") }
        try folder.sync()
    }
}
