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
    /// The event of the change names the object. An entry without an event gets its line too, with the path of the request instead.
    func recordChange(_ command: PoolCommand, by principal: Principal, at index: LogIndex, _ request: APIRequest, in pool: PoolAccess) async
    {
        guard !command.writesTag || admits(.tagWriter(principal)) else { return }
        // The log of the server is for its administrators, so the record names everything.
        let read = await pool.read(.stale, seenBy: .everything) { state, _ in
            let event = state.events(after: index.previous, most: 1)?.first
            let originals = command.newVolumes.compactMap { Self.original(of: $0, state) }
            let disks = command.machineDisks.compactMap { state.volume(atPathOnServers: $0.path)?.name.text }
            return (event: event?.index == index ? event : nil, name: state.name(of: principal), originals: originals, disks: disks)
        }
        var found: (event: PoolEvent?, name: String, originals: [String], disks: [String]) = (nil, principal.name, [], [])
        if case .value(let value, _) = read { found = value }
        record(
            "change",
            [
                "account": "\(principal.kind.rawValue)/\(found.name)", "address": request.host, "request": request.operation,
                "object": found.event.map { "\($0.objectKind)/\($0.object)" }, "event": found.event?.kind,
                "path": found.event == nil ? request.path : nil, "index": "\(index)",
                "reason": found.event?.reason ?? request.headers[APIRequest.reasonHeader],
                "key": request.headers[APIRequest.idempotencyKey],
                "copy-of": found.originals.joined(separator: ":"),
            ], and: found.disks.map { ["disk": $0] } + [request.backup.map(Self.fields) ?? [:]])
    }

    /// The name of the volume whose data a new one gets.
    private static func original(of definition: VolumeDefinition, _ state: PoolView) -> String? {
        switch definition.origin {
        case .copy(.named(let name), _), .imported(.named(let name), _): name.text
        case .copy(.numbered(let id), _), .imported(.numbered(let id), _): state.volume(id)?.name.text
        case .restored(let entry, _): "bin/\(entry)"
        default: nil
        }
    }

    /// Says whose data a backup has.
    private static func fields(of backup: StoredBackup) -> Fields {
        let subject = backup.subject
        return [
            "backup": backup.id, "backup-of": "\(subject.kind == .machine ? "vm" : subject.kind.rawValue)/\(subject.name)",
            "backup-owner": subject.labels["ownerName"], "backup-group": subject.labels["groupName"],
        ]
    }

    /// Records an accepted request that may have an effect, but has written nothing to the pool's log. It sends a test message, for
    /// example.
    func recordUnlessWritten(_ routed: RoutedRequest, by principal: Principal) {
        let (operation, request) = (routed.route.declaration, routed.request)
        guard operation.method != "GET", operation.kind != .read, !request.commits.hasCommit else { return }
        guard operation.request != FileBytes.self, operation.request != SelfTestRequest.self else { return }
        record("accepted", ["account": principal.word, "address": request.host, "request": request.operation, "path": request.path])
    }

    /// Records the beginning of a self-test.
    ///
    /// - Parameter server: the server that the test resets.
    func recordSelfTest(resetting server: String?, by principal: Principal, _ request: APIRequest) {
        record(
            "accepted",
            ["account": principal.word, "address": request.host, "request": request.operation, "path": request.path, "fence": server])
    }

    /// Records a part of an upload before its first byte. The bytes stay also if the request breaks off.
    func recordPart(of volume: VolumeName, in task: TaskID, from offset: Int64, by principal: Principal, _ request: APIRequest) {
        guard admits(.uploader(principal, task)) else { return }
        record(
            "accepted",
            [
                "account": principal.word, "address": request.host, "request": request.operation, "object": "volume/\(volume)",
                "from": "\(offset)",
            ])
    }

    /// The line that names a request if the agent crashes before its answer.
    static func line(ofCrashDuring request: APIRequest, by principal: Principal?) -> String {
        "crash" + text(of: ["account": principal?.word, "address": request.host, "request": request.operation, "path": request.path])
    }

    /// Records that a known caller was denied something, or that a change was refused.
    func recordRefusal(_ refusal: APIRefusal, of principal: Principal, _ request: APIRequest) {
        let status = refusal.problem.status
        let isChange: Bool = request.method != "GET" && request.method != "HEAD" && !request.isDryRun
        guard status == 403 || status < 500 && isChange, admits(.refused(principal)) else { return }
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

    /// Records that somebody gets a folder or a file of a backup. A long path is cut, so its last name has a field of its own.
    func recordReading(_ what: String, _ path: String, of backup: StoredBackup, by principal: Principal, _ request: APIRequest) {
        let name = path.utf8.split(separator: UInt8(ascii: "/")).last.map { String(decoding: $0, as: UTF8.self) }
        record(
            what, ["account": principal.word, "address": request.host, "request": request.operation, "path": path],
            and: [["file": name], Self.fields(of: backup)])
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
        guard admits(.stranger(request.address), otherwise: account.map { .claimed($0.name) } ?? .others) else { return }
        record(
            "refused-login",
            ["claimed": account.map { "operator/\($0.name)" }, "address": request.host, "request": request.operation])
    }
}

extension PoolCommand {
    /// The disks that a machine has after this command or at its next start, if the command can give it one.
    var machineDisks: [MachineDisk] {
        switch self {
        case .createMachine(let definition), .restore(.test(_, let definition, _)): definition.requirements.disks
        case .restore(.create(let creation, _)): creation.machineDisks
        case .restore(.replace(_, let change, _, _)): change.requirements.disks
        case .restore(.attach(_, let change, _)): change.disks
        case .machine(_, .changeDevice(let change)) where [.attachDisk, .insertMedium].contains(change.operation.kind): change.disks
        case .restore(.despiteLock(_, let command)): command.machineDisks
        case .machine(_, .change(let change)):
            if case .saveWithDevices(let saved)? = change.nextStart {
                saved.requirements.disks
            } else {
                change.configuration?.requirements.disks ?? []
            }
        default: []
        }
    }

    /// Whether this is a change of a tag. Programs make very many.
    var writesTag: Bool {
        switch self {
        case .machine(_, .putTag), .machine(_, .deleteTag): true
        default: false
        }
    }
}
