import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The routes about the files and the bin of a repository. Only a server that sees the repository can read them, and all others name it.
struct RepositoryFileHandlers: Handlers {
    static let routes = [
        Route(API.listFiles, listFiles),
        Route(API.listBin, listBin),
        Route(API.emptyBin, emptyBin),
    ]

    let api: PoolAPI

    func listFiles(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<StoredFileDocument>> {
        let page = try ListPage(request, most: APILimits.filesOfRepository) { StoredPath($0) }
        let consistency = try RequestValues.consistency(of: request)
        let read = try await repository(request.parameter("name"), for: request, consistency)
        let (state, repository) = read.document
        let files: [StoredFile]
        do throws(VolumeError) { files = try await api.volumes.files(in: repository.place) } catch { throw APIRefusal(error) }
        // The file of a volume that was never complete is somebody else's.
        let known = state.volumes(of: repository.id).filter { $0.wasReady || $0.state.job != nil }
        let volumes = Dictionary(known.map { ($0.file, $0) }) { first, _ in first }
        // A file that the pool does not know can belong to anybody.
        let seen = state.isComplete ? files : files.filter { volumes[$0.file] != nil }
        let (shown, next) = page.cut(seen) { StoredPath(text: $0.file) }
        let documents = shown.map {
            StoredFileDocument($0, volumes[$0.file], state.machines(havingFile: repository.place.path(of: $0.file)))
        }
        return Reply(Page(documents, next: next?.text), read, consistency)
    }

    /// Reads the bin of a repository.
    func bin(of name: String, for request: APIRequest) async throws(APIRefusal) -> (Reading<(PoolView, Repository)>, [BinEntry]) {
        let read = try await repository(name, for: request, .linearizable)
        guard read.document.0.isComplete else {
            throw APIRefusal(
                .forbidden, cause: "The bin has the disks of all groups, so this account may not see it.",
                remedy: RemedyDocument(
                    text: "Ask someone with the role `manager` to restore the disk.",
                    commandLine: "Ask someone with the role `manager` to run `ovm disk restore NAME`."))
        }
        do throws(VolumeError) { return (read, try await api.volumes.bin(of: read.document.1.place)) } catch { throw APIRefusal(error) }
    }

    /// The size of the entry that a request restores. Nil for all other requests.
    func restoredSize(of wanted: CreateVolumeRequest, _ request: APIRequest) async throws(APIRefusal) -> Mebibytes? {
        guard let entry = wanted.restoreFrom, let name = wanted.repository else { return nil }
        guard let found = try await bin(of: name, for: request).1.first(where: { $0.entry == entry }) else {
            throw .notFound("deleted volume", entry, list: .deletedVolumes)
        }
        return Mebibytes(Int(max(0, found.bytes - 1) >> 20) + 1)
    }

    func listBin(_ request: APIRequest) async throws(APIRefusal) -> Reply<BinDocument> {
        let (read, entries) = try await bin(of: request.parameter("name"), for: request)
        let repository = read.document.1
        let documents = entries.map { entry in
            DeletedVolumeDocument(
                entry: entry.entry, name: entry.label.name.text, kind: (entry.label.kind == .snapshot ? .disk : entry.label.kind).rawValue,
                repository: repository.name.text,
                bytes: entry.bytes, allocatedBytes: entry.allocatedBytes, deletedAt: APITime(entry.deleted))
        }
        return Reply(BinDocument(volumes: documents), read)
    }

    func repository(_ name: String, for request: APIRequest, _ consistency: ReadConsistency) async throws(APIRefusal)
        -> Reading<(PoolView, Repository)>
    {
        try await reads.look(request, consistency) { state, context throws(APIRefusal) in
            let repository = try state.repository(atPath: name)
            try RepositoryHandlers.requireVisibility(of: repository, for: request, state, context)
            return (state, repository)
        }
    }

    func emptyBin(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.writeEnding(.repository(try References.repository(named: request.parameter("name")), .emptyBin), for: request)
    }
}

extension StoredFileDocument {
    fileprivate init(_ file: StoredFile, _ volume: Volume?, _ users: [VirtualMachine]) {
        self.init(
            file: file.file, bytes: file.bytes, allocatedBytes: file.allocatedBytes, changedAt: file.changed.map { APITime($0) },
            volume: volume?.name.text)
        machines = users.isEmpty ? nil : users.map(\.name.text).sorted()
        format = file.format?.rawValue
        note = file.label == nil ? "none" : file.label?.identity == volume?.label.identity ? "own" : "other"
        guard let volume, volume.state == .ready, (file.bytes - 1) >> 20 + 1 != Int64(volume.size.count) else { return }
        expectedMiB = volume.size.count
    }
}

/// The path of a file within a repository, as the key of a list.
private struct StoredPath: Comparable, Sendable {
    let text: String

    init(text: String) { self.text = text }

    /// Nil for an empty text.
    init?(_ text: String) {
        guard !text.isEmpty else { return nil }
        self.text = text
    }

    static func < (left: StoredPath, right: StoredPath) -> Bool { left.text.utf8.lexicographicallyPrecedes(right.text.utf8) }
}
