import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine

/// Lists the folders on the disks of a backup, and sends single files.
struct BackupFileHandlers: Handlers {
    static let routes = [
        Route(BackupAPI.listBackupFiles, listBackupFiles),
        Route(BackupAPI.downloadBackupFile, downloadBackupFile),
    ]

    private struct Source: Sendable {
        let backup: ListedBackup
        let path: [String]
        let access: BackupAccess
        let port: any BackupPort
        let caller: Caller

        var id: String { backup.stored.id }
        var pathText: String { "/" + path.joined(separator: "/") }
    }

    let api: PoolAPI

    func listBackupFiles(_ request: APIRequest) async throws(APIRefusal) -> Reply<BackupFilesDocument> {
        let source = try await source(of: request)
        let folder = try await read("folder", source, request) { () async throws(BackupError) in
            try await source.port.store.guestFolder(at: source.path, of: source.id, in: source.access)
        }
        var notes: [String] = []
        if !folder.isComplete {
            notes.append("The list is incomplete, because the folder is too large or damaged. You can still give the path of a file.")
        }
        let files = folder.entries.map { BackupFileDocument(name: $0.name, kind: $0.kind.rawValue, bytes: $0.bytes) }
        let document = BackupFilesDocument(files: files, isComplete: folder.isComplete, notes: notes)
        api.audit.recordReading("list-files", source.pathText, of: source.backup.stored, by: source.caller.principal, request)
        return try await reads.answerAside(request) { _, _ throws(APIRefusal) in document }
    }

    func downloadBackupFile(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let source = try await source(of: request)
        let file = try await read("regular file", source, request) { () async throws(BackupError) in
            try await source.port.store.guestFile(at: source.path, of: source.id, in: source.access)
        }
        let headers = [
            APIReply.Header("Content-Type", "application/octet-stream"),
            APIReply.Header("Content-Disposition", "attachment; filename*=UTF-8''\(PercentText.encode(source.path.last ?? ""))"),
            APIReply.Header("X-Content-Type-Options", "nosniff"), APIReply.Header("Cache-Control", "no-store"),
        ]
        api.audit.recordReading("download", source.pathText, of: source.backup.stored, by: source.caller.principal, request)
        guard request.method != "HEAD" else { return APIReply(status: 200, headers: headers, content: .file(length: file.bytes) { _ in }) }
        let ticket = try await permit(for: source.caller)
        let content = APIReply.Content.file(length: file.bytes) { send in
            guard await api.backupFileLimit.take(ticket) else { throw CancellationError() }
            do {
                try await file.send { part in
                    try await checkAgain(source, request)
                    try await send(part)
                }
                await api.backupFileLimit.leave(ticket)
            } catch {
                await api.backupFileLimit.leave(ticket)
                if let fault = error as? BackupError { await reportDamage(fault, source) }
                throw error
            }
        }
        return APIReply(status: 200, headers: headers, content: content)
    }

    static func unreadable(_ path: String, of backup: String, detail: String) -> APIRefusal {
        APIRefusal(
            .conflict, cause: "The server cannot read \(APIRefusal.shown(path)) in the backup \(backup.prefix(8)) (\(detail)).",
            remedy: RemedyDocument(
                text: "Attach the disk to a virtual machine, and read it there.",
                commandLine: "Attach the disk to a virtual machine, and read it there: `ovm backup attach \(backup.prefix(8)) VM`."))
    }

    private func source(of request: APIRequest) async throws(APIRefusal) -> Source {
        let backup = try await BackupHandlers(api: api).find(request.parameter("id"), request)
        guard backup.stored.subject.kind != .pool else {
            throw APIRefusal(
                .conflict, cause: "The backup \(backup.stored.id.prefix(8)) describes a pool, and has no files of a guest.",
                remedy: RemedyDocument(
                    text: "Choose the backup of a machine.", commandLine: "Choose the backup of a machine from `ovm backup ls`."))
        }
        guard let port = api.backups, let access = await port.access(to: backup.target) else { throw Self.missing(backup) }
        let path = (request.query["path"] ?? "").utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
        return Source(backup: backup, path: path, access: access, port: port, caller: try await callers.caller(of: request))
    }

    private static func missing(_ backup: ListedBackup) -> APIRefusal {
        APIRefusal(PoolRefusal(.backupNotFound, .noSuchBackup(backup: backup.stored.id.prefix(8))))
    }

    /// The caller can lose the right while the server reads.
    private func checkAgain(_ source: Source, _ request: APIRequest) async throws(APIRefusal) {
        let isAllowed = try await reads.lookAgain(request) { state, _ throws(APIRefusal) in state.sees(source.backup, with: request.usable)
        }
        guard isAllowed else { throw Self.missing(source.backup) }
    }

    private func permit(for caller: Caller) async throws(APIRefusal) -> ConcurrencyLimit.Ticket {
        try await callers.keepPermit(
            among: api.backupFileLimit, for: caller, "requests for the files of backups",
            remedy: "Wait until one of them has finished, then try again.")
    }

    private func read<Value>(
        _ noun: String, _ source: Source, _ request: APIRequest, _ work: () async throws(BackupError) -> Value
    ) async throws(APIRefusal) -> Value {
        let ticket = try await permit(for: source.caller)
        _ = await api.backupFileLimit.take(ticket)
        let value: Value
        do { value = try await work() } catch {
            await api.backupFileLimit.leave(ticket)
            await reportDamage(error, source)
            throw refusal(for: error, noun, source)
        }
        await api.backupFileLimit.leave(ticket)
        try await checkAgain(source, request)
        return value
    }

    private func refusal(for error: BackupError, _ noun: String, _ source: Source) -> APIRefusal {
        if error.kind == .unreadable { return Self.unreadable(source.pathText, of: source.id, detail: error.detail) }
        if error.kind == .noSuchPath {
            return APIRefusal(
                .notFound, cause: "The backup \(source.id.prefix(8)) has no \(noun) \(APIRefusal.shown(source.pathText)).",
                remedy:
                    "A path begins with a volume, and follows no links. List the volumes with `ovm backup files \(source.id.prefix(8))`."
            )
        }
        let message = source.caller.role == .administrator ? error.message : error.message.withoutTargetDetail
        return APIRefusal(PoolRefusal(.backupTargetFailed, message))
    }

    private func reportDamage(_ error: BackupError, _ source: Source) async {
        guard error.kind == .damaged else { return }
        var report = TargetReport()
        report.damaged = [BackupKey(of: source.id)]
        await source.port.commit(report, about: source.backup.target)
    }
}
