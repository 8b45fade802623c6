import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

extension PoolAPI {
    func listVolumes(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let page = try ListPage(request) { VolumeName($0) }
        let kind = try request.query["kind"].map { (word) throws(APIRefusal) in try Self.volumeKind(word, among: VolumeKind.allCases) }
        return try await answerAside(request) { (state, _) throws(APIRefusal) in
            let repository = try request.query["repository"].map { (name) throws(APIRefusal) in try state.repository(atPath: name).id }
            let machine = try request.query["vm"].map { (name) throws(APIRefusal) in try state.machine(atPath: name) }
            let candidates = machine.map { state.volumes(of: $0) } ?? repository.map { state.volumes(of: $0) } ?? Array(state.volumes)
            let wanted = candidates.filter { volume in
                (kind ?? volume.kind) == volume.kind && (repository ?? volume.repository) == volume.repository
            }
            let (volumes, next) = page.cut(wanted) { $0.name }
            return VolumeListDocument(volumes: volumes.map { VolumeDocument($0, state) }, next: next?.text)
        } complete: { list, state, context in
            await self.addPresentStatus(to: &list.volumes, state, context)
        }
    }

    func showVolume(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await answerAside(request, Self.volume(request.parameter("name"))) { volume, state, context in
            var volumes = [volume]
            await self.addPresentStatus(to: &volumes, state, context)
            volume = volumes[0]
        }
    }

    private static func volume(_ name: String) -> View<VolumeDocument> {
        { state, _ throws(APIRefusal) in VolumeDocument(try state.volume(atPath: name), state) }
    }

    func createVolume(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(CreateVolumeRequest.self, from: body)
        let read = try VolumeReading(wanted)
        let definition = try await look(request, .linearizable) { state, _ throws(APIRefusal) in try read.definition(in: state) }.document
        let written = try await write(.createVolume(definition), for: request, body: body)
        let made = try await lookAfter(written, Self.volume(definition.name.text))
        var location = "/v1/volumes/\(PercentText.encode(definition.name.text))"
        if wanted.upload != nil, let task = made.document.task { location = made.document.uploadTo ?? "/v1/uploads/\(task)" }
        return reply(made.document, made, status: 201, headers: [APIReply.Header("Location", location)])
    }

    /// Changes the approval, and then the size, each with a command of its own.
    func changeVolume(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(ChangeVolumeRequest.self, from: body)
        let name = request.parameter("name")
        let reference = try Self.volume(named: name)
        var changes: [VolumeRequest] = []
        if let isApproved = wanted.approved { changes.append(.approve(isApproved)) }
        if let size = wanted.sizeMiB { changes.append(.resize(try Self.volumeSize(size))) }
        var newest: (read: Reading<VolumeDocument>, result: CommandResult)?
        for (number, change) in changes.enumerated() {
            let written = try await write(.volume(reference, change), for: request.part(number), body: body)
            newest = (try await lookAfter(written, Self.volume(name)), written.result)
        }
        guard let newest else { return try await answer(request, Self.volume(name)) }
        guard case .task(let task) = newest.result else { return reply(newest.read.document, newest.read) }
        return reply(newest.read.document, newest.read, status: 202, headers: [APIReply.Header("Location", "/v1/tasks/\(task)")])
    }

    func deleteVolume(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await writeEnding(.volume(try Self.volume(named: request.parameter("name")), .delete), for: request)
    }

    // MARK: Reading

    static func volume(named text: String) throws(APIRefusal) -> VolumeReference {
        guard let name = VolumeName(text) else { throw .notFound("volume", text, list: "GET /v1/volumes") }
        return .named(name)
    }

    static func volumeSize(_ count: Int) throws(APIRefusal) -> Mebibytes {
        try check(count, "size", 1...PoolLimits.volumeMebibytes, unit: "MiB")
        return Mebibytes(count)
    }

    static func volumeKind(_ word: String, among kinds: [VolumeKind]) throws(APIRefusal) -> VolumeKind {
        guard let kind = VolumeKind(rawValue: word), kinds.contains(kind) else {
            throw .badField("kind", word, expected: "one of \(kinds.map(\.rawValue).joined(separator: ", "))")
        }
        return kind
    }
}

extension APIRefusal {
    /// The refusal for a value that would be ignored.
    static func stray(_ name: String, with other: String, cure: String? = nil) -> APIRefusal {
        APIRefusal(
            .badRequest, cause: "The field `\(name)` is allowed only together with \(other).",
            cure: cure ?? "Omit `\(name)`.")
    }
}

/// The values of a request to create a volume.
struct VolumeReading: Hashable, Sendable {
    private let name: VolumeName
    private let kind: VolumeKind
    private let repository: RepositoryReference?
    private let group: GroupReference?
    private let origin: Origin

    /// The origin of the content, as far as the request alone says it.
    private enum Origin: Hashable {
        case known(VolumeOrigin)
        case copy(of: String, size: Mebibytes?)
        /// Without a member, the package must have only one disk image.
        case imported(from: String, member: String?)
    }

    /// The kinds that a client can create. The disks of a template are made together with it.
    static let kinds: [VolumeKind] = [.disk, .iso, .package]

    init(_ wanted: CreateVolumeRequest) throws(APIRefusal) {
        guard let name = VolumeName(wanted.name) else {
            throw .badValue("name", wanted.name, expected: "1 to 100 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
        }
        self.name = name
        kind = try PoolAPI.volumeKind(wanted.kind ?? VolumeKind.disk.rawValue, among: Self.kinds)
        repository = try wanted.repository.map { (name) throws(APIRefusal) in try PoolAPI.repository(named: name) }
        group = try wanted.group.map { (name) throws(APIRefusal) in try PoolAPI.group(named: name) }
        origin = try Self.origin(wanted)
    }

    private static func origin(_ wanted: CreateVolumeRequest) throws(APIRefusal) -> Origin {
        let size = try wanted.sizeMiB.map { (count) throws(APIRefusal) in try PoolAPI.volumeSize(count) }
        let origins: [Origin?] = [
            size.flatMap { wanted.copyOf == nil ? .known(.empty($0)) : nil }, wanted.copyOf.map { .copy(of: $0, size: size) },
            try wanted.url.map { (url) throws(APIRefusal) in .known(.download(url: url, try digest(wanted.sha256))) },
            try wanted.upload.map { (file) throws(APIRefusal) in .known(try upload(file)) },
            wanted.importFrom.map { .imported(from: $0, member: wanted.member) },
        ]
        // A checksum that nobody checks would be worse than none.
        if wanted.sha256 != nil, wanted.url == nil {
            throw .stray(
                "sha256", with: "`url`", cure: wanted.upload == nil ? nil : "For an upload, use the field `upload.sha256` instead.")
        }
        if wanted.member != nil, wanted.importFrom == nil { throw .stray("member", with: "`importFrom`") }
        let given = origins.compactMap { $0 }
        guard given.count == 1, let origin = given.first else {
            throw APIRefusal(
                .badRequest, cause: "The request has \(given.isEmpty ? "no source" : "several sources") for the volume.",
                cure: "Send exactly one of `sizeMiB`, `copyOf`, `url`, `upload` or `importFrom`.")
        }
        return origin
    }

    private static func upload(_ file: UploadRequest) throws(APIRefusal) -> VolumeOrigin {
        guard (1...Int64(PoolLimits.volumeMebibytes) * 1_048_576).contains(file.bytes) else {
            throw .badField("upload.bytes", "\(file.bytes)", expected: "the size of the file in bytes. The file must not be empty")
        }
        return .upload(bytes: file.bytes, try digest(file.sha256))
    }

    private static func digest(_ text: String?) throws(APIRefusal) -> SHA256Digest? {
        try text.map { (text) throws(APIRefusal) in
            guard let digest = SHA256Digest(hexadecimal: text) else { throw .badField("sha256", text, expected: "64 hexadecimal digits") }
            return digest
        }
    }

    /// Completes the definition with what the pool knows.
    func definition(in state: PoolView) throws(APIRefusal) -> VolumeDefinition {
        let origin: VolumeOrigin
        // A copy beside its original may be a clone, which needs no time and no space.
        var home: RepositoryID?
        var size = Mebibytes.zero
        switch self.origin {
        case .known(let known):
            origin = known
            if case .empty(let amount) = known { size = amount }
            if case .upload(let bytes, _) = known { size = Mebibytes(Int(bytes / 1_048_576) + 1) }
        case .copy(let name, let wanted):
            let original = try state.volume(atPath: name)
            (origin, home) = (.copy(of: .numbered(original.id), size: wanted), original.repository)
        case .imported(let name, let member):
            let package = try state.volume(atPath: name, noun: "uploaded file")
            let image = try Self.member(member, of: package)
            (origin, size) = (.imported(from: .numbered(package.id), member: image.name), image.size)
        }
        let known = repository ?? home.map { .numbered($0) }
        let place: RepositoryReference
        if let known { place = known } else { place = .numbered(try state.repository(for: size).id) }
        return VolumeDefinition(name: name, kind: kind, repository: place, origin: origin, group: group)
    }

    private static func member(_ name: String?, of package: Volume) throws(APIRefusal) -> PackageMember {
        let members = package.contents?.members ?? []
        if let found = members.first(where: { $0.name == name }) { return found }
        if name == nil, members.count == 1 { return members[0] }
        guard !members.isEmpty else { throw withoutImages(package) }
        let names = members.prefix(8).map { APIRefusal.shown($0.name) }.joined(separator: ", ")
        throw APIRefusal(
            .badRequest, cause: "\"\(package.name)\" contains several disk images: \(names).",
            cure: "Choose one with `--member` (in the API, the field `member`).")
    }

    static func withoutImages(_ volume: Volume) -> APIRefusal {
        APIRefusal(
            .conflict,
            cause: "The \(volume.nounAndName) \(volume.state.job == nil ? "cannot be imported as a disk" : "is not ready").",
            cure: volume.state.job == nil ? "Upload a disk image or an OVA file." : "Wait until it is ready, then try again.")
    }
}
