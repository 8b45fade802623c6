import AgentCore
import APIDocuments
import OpenSSLTransport
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The value of `If-Match` or `If-None-Match` (RFC 9110 §13.1).
enum EntityTags: Hashable, Sendable {
    /// `*`, which matches any version.
    case any
    /// The tags without their quotes. Weak tags begin with `W/`.
    case these([String])

    /// The greatest number of tags in a field.
    static let most = 16

    /// Reads the value of a field. Returns nil if it is not a valid list of tags.
    init?(_ text: String) {
        var rest = Self.trimmed(Array(text.utf8)[...])
        if rest == Array("*".utf8)[...] {
            self = .any
            return
        }
        var tags: [String] = []
        // An empty list is valid and matches nothing.
        while !rest.isEmpty {
            let isWeak = rest.starts(with: "W/".utf8)
            if isWeak { rest = rest.dropFirst(2) }
            guard rest.popFirst() == UInt8(ascii: "\""), let end = rest.firstIndex(of: UInt8(ascii: "\"")) else { return nil }
            let tag = rest[..<end]
            guard tag.allSatisfy({ $0 >= 0x21 && $0 != 0x7F }), tags.count < Self.most else { return nil }
            guard let text = String(validating: tag, as: UTF8.self) else { return nil }
            tags.append((isWeak ? "W/" : "") + text)
            rest = Self.trimmed(rest[(end + 1)...])
            if rest.isEmpty { break }
            guard rest.popFirst() == UInt8(ascii: ",") else { return nil }
            rest = Self.trimmed(rest)
            guard !rest.isEmpty else { return nil }
        }
        self = .these(tags)
    }

    /// Removes spaces and tabs at both ends.
    private static func trimmed(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }
        let start = bytes.drop(while: isBlank)
        return start.prefix((start.lastIndex { !isBlank($0) } ?? start.startIndex - 1) - start.startIndex + 1)
    }

    /// Creates the tag of a document. It has the version of the object, which writes are compared with, and a digest of the document. The
    /// digest is needed because a document may show values without a version, such as the free resources of a server. The state that the
    /// answer reflects is not part of the digest.
    ///
    /// - Parameter document: the JSON of the document.
    static func tag(version: LogIndex, document: [UInt8]) -> String {
        // This hash is fast, and need not resist attacks: a client that forges an equal tag only keeps its own old document.
        var digest = StateDigest()
        digest.add(document)
        return "\(version)-" + String(digest.result, radix: 16)
    }

    /// Reads the version from a tag. A plain number, which people copy from `changedAt`, is valid too. Returns nil for any other text.
    static func version(in tag: String) -> LogIndex? { UInt64(tag.prefix { $0 != "-" }).map { LogIndex($0) } }

    /// Whether one of the tags is `tag`. A weak tag counts as well, because reads may use the weak comparison.
    func match(_ tag: String) -> Bool {
        switch self {
        case .any: true
        case .these(let tags): tags.contains { $0 == tag || $0 == "W/\(tag)" }
        }
    }
}

/// The object of a path, if the object has a version.
enum APISubject: Hashable, Sendable {
    case machine(String)
    case server(String)
    case task(String)
    case rule(String)
    case group(String)
    case volume(String)
    case template(String)
    case settings
    case pool

    /// Returns a function that finds the object in the parameters of a path. The function returns nil for lists, and for objects without a
    /// version.
    static func maker(for operation: APIOperation) -> (@Sendable (NamedTexts) -> APISubject?) {
        let unversioned =
            [API.openConsole.operation, API.showConsoleLog.operation, API.openDisplay.operation, API.cloneMachine.operation] + [
                SnapshotAPI.showSnapshot.operation, PassthroughAPI.listServerDevices.operation,
            ]
        let pattern = operation.pattern
        return if unversioned.contains(where: { $0.pattern == pattern }) {
            { _ in nil }
        } else if pattern.hasPrefix(API.showMachine.operation.pattern) {
            { $0["name"].map { .machine($0) } }
        } else if pattern.hasPrefix(API.showServer.operation.pattern) {
            { $0["name"].map { .server($0) } }
        } else if pattern.hasPrefix(API.showTask.operation.pattern) {
            { $0["id"].map { .task($0) } }
        } else if pattern.hasPrefix(API.showRule.operation.pattern) {
            { $0["name"].map { .rule($0) } }
        } else if pattern == API.showGroup.operation.pattern {
            { $0["name"].map { .group($0) } }
        } else if pattern == API.showVolume.operation.pattern {
            { $0["name"].map { .volume($0) } }
        } else if pattern == API.showTemplate.operation.pattern {
            { $0["name"].map { .template($0) } }
        } else if pattern == API.showSettings.operation.pattern {
            { _ in .settings }
        } else if pattern == API.showPool.operation.pattern {
            { _ in .pool }
        } else {
            { _ in nil }
        }
    }
}

extension PoolView {
    /// Returns the index of the object's last change; nil if the object does not exist.
    func version(of subject: APISubject) -> LogIndex? {
        switch subject {
        case .machine(let text): VirtualMachineName(text).flatMap { machine(MachineReference.named($0))?.changedAt }
        case .server(let text): ServerName(text).flatMap { server(named: $0)?.changedAt }
        case .task(let text): UInt64(text).flatMap { self.task(TaskID($0))?.changedAt }
        case .rule(let text): ruleIfAny(atPath: text)?.changedAt
        case .group(let text): GroupName(text).flatMap { self.group(named: $0)?.changedAt }
        case .volume(let text): VolumeName(text).flatMap { self.volume(named: $0)?.changedAt }
        case .template(let text): TemplateName(text).flatMap { self.template(named: $0)?.changedAt }
        case .settings: pool == nil ? nil : settings.changedAt
        // No write changes the pool as a whole. Only the digest of its document distinguishes two states.
        case .pool: pool == nil ? nil : LogIndex(1)
        }
    }
}

extension EntityTags {
    /// Returns 304 if the client already has the current version; otherwise nil.
    static func unchanged(_ reply: APIReply, for request: APIRequest) throws(APIRefusal) -> APIReply? {
        guard ["GET", "HEAD"].contains(request.method), let text = request.headers["if-none-match"] else { return nil }
        guard let tags = EntityTags(text) else {
            throw APIRefusal(
                .badRequest, cause: "The If-None-Match header is not valid.",
                remedy: "Use * or the ETag of an earlier answer, including its double quotes.")
        }
        guard reply.status == 200, let field = reply.headers.first(where: { $0.name == APIHeader.entityTag }) else { return nil }
        guard tags.match(String(field.value.dropFirst().dropLast())) else { return nil }
        return APIReply(status: 304, headers: reply.headers.filter { $0.name != "Content-Type" }, content: .bytes([]))
    }
}
