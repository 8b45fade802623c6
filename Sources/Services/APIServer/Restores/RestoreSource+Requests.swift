import AgentPorts
import APIDocuments
import FoundationEssentials
import PoolModel
import PoolRequests
import PoolStateMachine
import Restores

extension RestoreSource {
    static func find(_ identifier: String, for request: APIRequest, _ api: PoolAPI) async throws(APIRefusal) -> RestoreSource {
        let source = RestoreSource(try await BackupHandlers(api: api).find(identifier, request))
        guard source.backup.subject.kind != .pool else {
            throw APIRefusal(
                .conflict, cause: "The backup \(source.shortName) describes a pool, and not a virtual machine.",
                remedy: RemedyDocument(
                    text: "Choose the backup of a machine.",
                    commandLine: "Choose the backup of a machine. `ovm pool restore` restores a pool."))
        }
        return source
    }

    /// Reads a file for a request. Each call runs restic, so it needs a seat.
    func read<Saved: Decodable>(_ type: Saved.Type, from file: String, for request: APIRequest, _ api: PoolAPI) async throws(APIRefusal)
        -> Saved
    {
        let ticket = try await api.callers.keepPermit(
            among: api.restoreLimit, for: try await api.callers.caller(of: request), "requests that read a backup",
            remedy: "Wait until one of them has an answer, then try again.")
        _ = await api.restoreLimit.take(ticket)
        let result: Result<Saved, APIRefusal>
        do { result = .success(try await read(type, from: file, through: api.backups)) } catch { result = .failure(error) }
        await api.restoreLimit.leave(ticket)
        return try result.get()
    }
}
