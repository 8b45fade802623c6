import APIDocuments
import AgentCore
import AgentPorts
import OpenSSLTransport
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

// The records about requests.
extension AuditLog {
    /// Records a change that this server carried out for a client, also that a console was opened.
    ///
    /// The event of the change names the object. An entry without an event has changed nothing: the client repeated a request with the same
    /// Idempotency-Key, and the first one is recorded.
    func recordChange(_ command: PoolCommand, by principal: Principal, at index: LogIndex, _ request: APIRequest, in pool: PoolAccess) async
    {
        guard !command.writesTag || admits(.tagWriter(principal)) else { return }
        // The log of the server is for its administrators, so the record names everything.
        let read = await pool.read(.stale, seenBy: .everything) { state, _ -> (event: PoolEvent, by: String)? in
            guard let event = state.events(after: index.previous, most: 1)?.first, event.index == index else { return nil }
            return (event, "\(event.principal.kind.rawValue)/\(state.name(of: event.principal))")
        }
        guard case .value(.some(let found), _) = read else { return }
        record(
            "change",
            [
                "account": found.by, "address": request.host, "request": request.operation,
                "object": "\(found.event.objectKind)/\(found.event.object)", "event": found.event.kind, "index": "\(index)",
                "reason": found.event.reason,
            ])
    }

    /// Records that a known caller was denied something, or that a change was refused.
    func recordRefusal(_ refusal: APIRefusal, of principal: Principal, _ request: APIRequest) {
        let status = refusal.problem.status
        guard status == 403 || status < 500 && request.method != "GET" && request.method != "HEAD", admits(.refused(principal)) else {
            return
        }
        record(
            "refused",
            [
                "account": principal.word, "address": request.host, "request": request.operation, "path": request.path,
                "status": "\(status)", "refusal": refusal.problem.refusal,
            ])
    }

    /// Records a change whose outcome this server never learned. The events show whether it was made.
    func recordUnknownOutcome(of command: PoolCommand, by principal: Principal, _ request: APIRequest) {
        guard !command.writesTag || admits(.tagWriter(principal)) else { return }
        record(
            "unconfirmed-change",
            ["account": principal.word, "address": request.host, "request": request.operation, "path": request.path])
    }

    /// Records that somebody read the log of a console while no master could record it for the pool.
    func recordMasterlessConsole(
        of machine: VirtualMachineName, by principal: Principal, _ request: APIRequest
    ) throws(APIRefusal) {
        record(
            "console-without-master",
            [
                "account": principal.word, "address": request.host, "request": request.operation, "object": "vm/\(machine)",
                "reason": try request.reason(),
            ])
    }

    /// Records that somebody downloads the file of an export.
    func recordDownload(of volume: VolumeName, from offset: Int64, by principal: Principal, _ request: APIRequest) {
        record(
            "download",
            [
                "account": principal.word, "address": request.host, "request": request.operation, "object": "volume/\(volume)",
                "from": "\(offset)",
            ])
    }

    /// Records a request with a wrong credential.
    ///
    /// - Parameter token: the join token, if the request names one.
    func recordRefusedCredential(_ request: APIRequest, token: TokenID? = nil) {
        guard admits(.stranger(request.address)) else { return }
        let claimed: String? =
            switch request.credential {
            case .certificate(.server(_, let number), key: _): "server/\(number)"
            case .certificate(.operator(_, let name), key: _): "operator/\(name)"
            case .bearer, .nothing: token.map { "token/\($0)" }
            }
        record("refused-credential", ["claimed": claimed, "address": request.host, "request": request.operation])
    }

    /// Records a wrong password, or a login to an account that is locked or has expired.
    ///
    /// - Parameter account: nil if no account has the name of the request. The name is not recorded then, because it may be a password that
    ///   was typed in the wrong place.
    func recordRefusedLogin(_ request: APIRequest, to account: Account?) {
        guard admits(.stranger(request.address)) else { return }
        record(
            "refused-login",
            ["claimed": account.map { "operator/\($0.name)" }, "address": request.host, "request": request.operation])
    }
}

extension PoolCommand {
    /// Whether this is a change of a tag. Programs make very many.
    var writesTag: Bool {
        switch self {
        case .machine(_, .putTag), .machine(_, .deleteTag): true
        default: false
        }
    }
}
