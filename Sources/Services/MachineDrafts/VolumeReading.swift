import AgentCore
import AgentPorts
package import APIDocuments
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import PoolViews

/// The values of a request to create a volume.
package struct VolumeReading: Hashable, Sendable {
    private let name: VolumeName
    private let kind: VolumeKind
    private let repository: RepositoryReference?
    private let group: GroupReference?
    private let origin: Origin
    private let isRaw: Bool

    /// The origin of the content, as far as the request alone says it.
    private enum Origin: Hashable {
        case known(VolumeOrigin)
        case copy(of: String, size: Mebibytes?)
        /// Without a member, the package must have only one disk image.
        case imported(from: String, member: String?)
    }

    /// The kinds that a client can create. The disks of a template are made together with it.
    package static let kinds: [VolumeKind] = [.disk, .iso, .package]

    /// - Parameter restored: the size of the entry in `restoreFrom`.
    package init(_ wanted: CreateVolumeRequest, restoring restored: Mebibytes?) throws(APIRefusal) {
        name = try Self.name(wanted.name)
        isRaw = try Self.isRaw(wanted.format)
        kind = try VolumeReading.volumeKind(wanted.kind ?? VolumeKind.disk.rawValue, among: Self.kinds)
        repository = try wanted.repository.map { (name) throws(APIRefusal) in try References.repository(named: name) }
        group = try wanted.group.map { (name) throws(APIRefusal) in try References.group(named: name) }
        origin = try Self.origin(wanted, restored ?? .zero)
    }

    package static func name(_ text: String) throws(APIRefusal) -> VolumeName {
        guard let name = VolumeName(text) else {
            throw .badValue("name", text, expected: "1 to 100 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
        }
        return name
    }

    package static func volumeKind(_ word: String, among kinds: [VolumeKind]) throws(APIRefusal) -> VolumeKind {
        guard let kind = VolumeKind(rawValue: word), kinds.contains(kind) else {
            throw .badField("kind", word, expected: "one of \(kinds.map(\.rawValue).joined(separator: ", "))")
        }
        return kind
    }

    package static func isRaw(_ format: String?) throws(APIRefusal) -> Bool {
        guard let format, format != "raw" else { return format != nil }
        throw .badField("format", format, expected: "raw. The pool recognises the other formats itself")
    }

    /// Refuses data that nobody has recognised, and an image that was called raw but is not.
    package static func check(_ member: PackageMember, isRaw: Bool) throws(APIRefusal) {
        let name = APIRefusal.shown(member.name)
        if isRaw, member.format != .raw {
            throw APIRefusal(
                .conflict, cause: "\(name) is not raw data. It has the format \(member.format.rawValue).",
                remedy: RemedyDocument(text: "Do not choose the format `raw`.", commandLine: "Omit `--format`."))
        }
        guard member.isUnrecognised, !isRaw else { return }
        throw APIRefusal(
            .conflict,
            cause: member.isCD
                ? "\(name) is no complete ISO file."
                : "\(name) is no known disk image. As raw data it is incomplete, or has no known partition table or file system.",
            remedy: RemedyDocument(
                text: "Check that you have the right file, and all of it. To use it as it is, choose the format `raw`.",
                commandLine:
                    "Check that you have the right file, and all of it. To use it as it is, add `--format raw` (in the API, `format`)."))
    }

    private static func origin(_ wanted: CreateVolumeRequest, _ restored: Mebibytes) throws(APIRefusal) -> Origin {
        let size = try wanted.sizeMiB.map { (count) throws(APIRefusal) in try RequestValues.volumeSize(count) }
        let origins: [Origin?] = [
            size.flatMap { wanted.copyOf == nil ? .known(.empty($0)) : nil }, wanted.copyOf.map { .copy(of: $0, size: size) },
            try wanted.url.map { (url) throws(APIRefusal) in .known(.download(url: url, try digest(wanted.sha256))) },
            try wanted.upload.map { (file) throws(APIRefusal) in .known(try upload(file)) },
            wanted.importFrom.map { .imported(from: $0, member: wanted.member) },
            wanted.restoreFrom.map { .known(.restored(entry: $0, size: restored)) },
        ]
        // A checksum that nobody checks would be worse than none.
        if wanted.sha256 != nil, wanted.url == nil {
            throw .surplusField(
                "sha256", with: "`url`", remedy: wanted.upload == nil ? nil : "For an upload, use the field `upload.sha256` instead.")
        }
        if wanted.member != nil, wanted.importFrom == nil { throw .surplusField("member", with: "`importFrom`") }
        if wanted.restoreFrom != nil, wanted.repository == nil {
            throw .surplusField("restoreFrom", with: "`repository`", remedy: "Add `repository`.")
        }
        if wanted.format != nil, wanted.upload == nil, wanted.url ?? wanted.importFrom == nil {
            throw .surplusField("format", with: "`upload`, `url` or `importFrom`")
        }
        let given = origins.compactMap { $0 }
        guard given.count == 1, let origin = given.first else {
            throw APIRefusal(
                .badRequest, cause: "The request has \(given.isEmpty ? "no source" : "several sources") for the volume.",
                remedy: "Send exactly one of `sizeMiB`, `copyOf`, `url`, `upload`, `importFrom` or `restoreFrom`.")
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
    package func definition(in state: PoolView) throws(APIRefusal) -> VolumeDefinition {
        let origin: VolumeOrigin
        // A copy beside its original may be a clone, which needs no time and no space.
        var home: RepositoryID?
        var size = Mebibytes.zero
        var isFile = false
        switch self.origin {
        case .known(let known):
            origin = known
            if case .empty(let amount) = known { size = amount }
            if case .upload(let bytes, _) = known { size = Mebibytes(Int(bytes / 1_048_576) + 1) }
            isFile = kind == .iso || kind == .package
        case .copy(let name, let wanted):
            let original = try state.volume(atPath: name)
            (origin, home) = (.copy(of: .numbered(original.id), size: wanted), original.repository)
        case .imported(let name, let member):
            let package = try state.volume(atPath: name, noun: "uploaded file", list: .packages)
            let image = try Self.member(member, of: package)
            try Self.check(image, isRaw: isRaw)
            (origin, size) = (.imported(from: .numbered(package.id), member: image.name), image.size)
        }
        let known = repository ?? home.map { .numbered($0) }
        let place: RepositoryReference
        if let known { place = known } else { place = .numbered(try state.repository(for: size, kind: kind, needsFolder: isFile).id) }
        var definition = VolumeDefinition(name: name, kind: kind, repository: place, origin: origin, group: group)
        // A package has the disks of a machine, so that of a manager is not for everybody either.
        (definition.isRaw, definition.isPrivate) = (isRaw, kind == .package)
        return definition
    }

    private static func member(_ name: String?, of package: Volume) throws(APIRefusal) -> PackageMember {
        let members = package.contents?.members.filter { !$0.isCD } ?? []
        if let found = members.first(where: { $0.name == name }) { return found }
        if name == nil, members.count == 1 { return members[0] }
        guard !members.isEmpty else { throw withoutImages(package) }
        let names = members.prefix(8).map { APIRefusal.shown($0.name) }.joined(separator: ", ")
        throw APIRefusal(
            .badRequest,
            cause: "\"\(package.name)\" \(name == nil ? "contains several disk images" : "has no such disk image. It contains"): \(names).",
            remedy: RemedyDocument(text: "Choose one of them.", commandLine: "Choose one with `--member` (in the API, the field `member`).")
        )
    }

    package static func withoutImages(_ volume: Volume) -> APIRefusal {
        APIRefusal(
            .conflict,
            cause: "The \(volume.nounAndName) \(volume.state.job == nil ? "cannot be imported as a disk" : "is not ready").",
            remedy: volume.state.job == nil ? "Upload a disk image or an OVA file." : "Wait until it is ready, then try again.")
    }
}

extension APIRefusal {
    /// The refusal for a value that would be ignored.
    package static func surplusField(_ name: String, with other: String, remedy: String? = nil) -> APIRefusal {
        APIRefusal(
            .badRequest, cause: "The field `\(name)` is allowed only together with \(other).",
            remedy: remedy ?? "Omit `\(name)`.")
    }
}
