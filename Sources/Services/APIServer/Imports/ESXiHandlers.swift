import AgentCore
import AgentPorts
import APIDocuments
import Imports
import MachineDrafts
import OpenSSLTransport
import PoolMessages
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// Fills the upload of a package from an ESXi host. These requests have a password, so none of them writes to the pool's log.
struct ESXiHandlers: Handlers {
    static let routes = [
        Route(API.showESXiCertificate, showCertificate),
        Route(API.listESXiMachines, listMachines),
        Route(API.copyFromESXi, copyPart),
    ]

    let api: PoolAPI

    private enum Step: Sendable {
        case answer(ESXiProgressDocument)
        case here(TaskID, length: Int64)
        case there(Server)
    }

    func showCertificate(_ request: APIRequest, _ wanted: ESXiHostRequest) async throws(APIRefusal) -> Reply<ESXiCertificateDocument> {
        let address = try Self.address(wanted.host)
        let port = try self.port()
        let digest: SHA256Digest
        do { digest = try await port.fingerprint(of: address) } catch { throw Self.refusal(error.message) }
        let text = digest.bytes.map { Hexadecimal.encode([$0]).uppercased() }.joined(separator: ":")
        return Reply(ESXiCertificateDocument(fingerprint: text), try await reads.look(request, .linearizable) { _, _ in })
    }

    func listMachines(_ request: APIRequest, _ wanted: ESXiLoginRequest) async throws(APIRefusal) -> Reply<ESXiMachineListDocument> {
        let login = try Self.login(wanted)
        let port = try self.port()
        let machines: [ESXiMachine]
        do { machines = try await port.machines(login) } catch { throw Self.refusal(error.message) }
        return Reply(ESXiMachineListDocument(machines: machines.map(\.name)), try await reads.look(request, .linearizable) { _, _ in })
    }

    /// The dry run of an import whose package does not exist yet.
    func tryImport(_ request: APIRequest, _ wanted: ImportMachineRequest, from host: ESXiLoginRequest) async throws(APIRefusal) -> Reply<
        ImportDocument
    > {
        let caller = try await callers.caller(of: request)
        guard caller.role == .administrator else {
            throw APIRefusal(PoolRefusal(.notAllowed, .roleNeeded(requester: caller.principal.subject, role: OperatorRole.administrator)))
        }
        guard wanted.dryRun == true else {
            throw APIRefusal(
                .badRequest, cause: "`esxi` is only for a dry run.", remedy: "Copy the machine with POST /v1/esxi/copies first.")
        }
        let login = try Self.login(host)
        let port = try self.port()
        let source: ESXiPackage
        do { source = try await port.inspect(wanted.package, login) } catch { throw Self.refusal(error.message) }
        let prefix = Self.prefix(of: wanted.package, login, caller)
        let name = prefix + source.version
        var values = wanted
        values.package = name
        let choices = try ImportChoices(values, making: .disk)
        let creation = CreateVolumeRequest(
            name: name, kind: "package", repository: wanted.repository, upload: UploadRequest(bytes: source.bytes), group: wanted.group)
        let upload = try VolumeReading(creation, restoring: nil)
        let read = try await reads.look(request, .linearizable) { (state, _) throws(APIRefusal) -> ImportDocument in
            let outdated: [Volume] = Array(state.volumes).filter { volume in
                guard volume.kind == .package, volume.name.text.hasPrefix(prefix), caller.owns(volume) else {
                    return false
                }
                if case .failed = volume.state { return true }
                return volume.name.text != name
            }
            let trial = ImportTrial(
                of: try upload.definition(in: state), source.contents, space: source.machine.used, by: caller.principal, state)
            var document = ImportDocument(name: wanted.name ?? "imported")
            var obstacles = source.machine.isOff ? [] : [Self.refusal(ESXiMachine.notOff)]
            if let refusal = trial.refusal {
                // The client can remove this obstacle only if it learns the outdated packages.
                guard !outdated.isEmpty else { throw APIRefusal(refusal) }
                document.domainType = "hvm"
                obstacles.append(APIRefusal(refusal))
            } else {
                let plan = try MachineImport(choices, by: caller, trial.view)
                let definition = try ImportHandlers(api: api).definition(of: plan, choices)
                document = plan.document
                obstacles += plan.obstacles
                if let refusal = trial.refusal(of: .createMachine(definition)) {
                    obstacles.append(ImportHandlers.explained(APIRefusal(refusal)))
                }
            }
            document.blockedReasons = obstacles.map { $0.problem.advice }
            document.copy = ESXiPackageDocument(package: name, bytes: source.bytes, outdated: outdated.map { $0.name.text }.sorted())
            return document
        }
        return Reply(read.document, read)
    }

    func copyPart(_ request: APIRequest, _ wanted: ESXiCopyRequest) async throws(APIRefusal) -> Reply<ESXiProgressDocument> {
        let login = try Self.login(wanted.esxi)
        let port = try self.port()
        let caller = try await callers.caller(of: request)
        let prefix = Self.prefix(of: wanted.machine, login, caller)
        let read = try await reads.look(request, .linearizable) { (state, context) throws(APIRefusal) -> Step in
            let volume = try state.volume(atPath: wanted.package, noun: "uploaded file", list: .packages)
            guard wanted.package.hasPrefix(prefix), volume.kind == .package, caller.owns(volume) else {
                throw Self.refusal(
                    "The file \"\(volume.name)\" is not your copy of this machine. Rename it, then import the machine again.")
            }
            if volume.state == .ready { return .answer(ESXiProgressDocument(offset: volume.fileBytes, isReady: true)) }
            if case .failed(let cause) = volume.state { throw APIRefusal(.conflict, cause: "The copy has failed.", remedy: cause.advice) }
            guard let task = volume.state.job, let job = state.storageJob(task), case .make(_, .upload(let length, _)) = job.subject else {
                throw Self.refusal("The file \"\(volume.name)\" expects no data. Import the machine again.")
            }
            guard let id = job.server, let server = state.server(id) else { return .answer(Self.unready) }
            return id == context.answeredBy ? .here(task, length: length) : .there(server)
        }
        switch read.document {
        case .answer(let progress): return Reply(progress, read)
        case .there(let server):
            guard let answer = try await pass(request, to: server) else { return Reply(Self.unready, read) }
            return Reply(otherwise: answer)
        case .here(let job, let length):
            guard let start = await received(for: job) else { return Reply(Self.unready, read) }
            guard start < length else { return Reply(ESXiProgressDocument(offset: length), read) }
            do throws(VolumeError) {
                let version = String(wanted.package.dropFirst(prefix.count))
                let offset = try await port.copy(wanted.machine, version: version, login, to: api.volumes, for: job, from: start)
                return Reply(ESXiProgressDocument(offset: offset), read)
            } catch {
                guard Task.isCancelled || error.kind != .other && error.kind != .full else { throw Self.refusal(error.message) }
                let cause = Message.foreign(error.message).wording.detail
                return Reply(ESXiProgressDocument(offset: await api.volumes.received(for: job) ?? 0, cause: cause), read)
            }
        }
    }

    /// The agent may have learned of a new upload only milliseconds ago.
    private func received(for job: TaskID) async -> Int64? {
        for _ in 0..<APILimits.uploadLooks {
            if let offset = await api.volumes.received(for: job) { return offset }
            do { try await Task.sleep(for: APILimits.uploadPause) } catch { return nil }
        }
        return nil
    }

    /// A browser cannot follow a redirect to another server; see `PassedUpload`. Returns nil if that server does not answer.
    private func pass(_ request: APIRequest, to server: Server) async throws(APIRefusal) -> APIReply? {
        guard let members = api.forwarding, request.headers["authorization"] == nil, let token = SessionCookie.token(in: request.headers)
        else { throw .elsewhere(server, request.path, "Server \(server.name) handles this copy.") }
        let line = members.line(to: MemberDocument(server), token: token)
        guard var answer = await line("POST", request.path, [], request.content), answer.status != 307 else { return nil }
        answer.headers.removeAll { !PassedUpload.returnedHeaders.contains($0.name.lowercased()) }
        return answer
    }

    private static let unready = ESXiProgressDocument(offset: 0, cause: "No server is ready to receive the copy.")

    /// The beginning of the names of all packages that one account makes of one machine. The version of the machine follows it.
    private static func prefix(of machine: String, _ login: ESXiLogin, _ caller: Caller) -> String {
        let digest = SHA256Digest(of: Array("\(login.fingerprint) \(caller.principal.name) \(machine)".utf8))
        let plain: String = machine.filter { $0.isASCII && ($0.isLetter || $0.isNumber) }
        return "esxi-\(plain.prefix(40))-\(digest.hexadecimal.prefix(12))-"
    }

    static func refusal(_ sentences: String) -> APIRefusal {
        let shown = Message.foreign(sentences).shown
        return APIRefusal(.conflict, cause: shown.sentence ?? "", remedy: shown.remedy)
    }

    private func port() throws(APIRefusal) -> any ESXiPort {
        guard let port = api.esxi else { throw Self.refusal("This agent cannot read from ESXi. Send the request to another server.") }
        return port
    }

    private static func address(_ host: String) throws(APIRefusal) -> String {
        guard let address = NetworkAddress(host) ?? NetworkAddress("\(host):443") else {
            throw .badField("host", host, expected: "a host name or an IP address, with an optional port")
        }
        return address.description
    }

    private static func login(_ wanted: ESXiLoginRequest) throws(APIRefusal) -> ESXiLogin {
        guard let fingerprint = SHA256Digest(hexadecimal: wanted.fingerprint.filter { $0 != ":" }) else {
            throw .badField("fingerprint", wanted.fingerprint, expected: "a SHA-256 of 64 hexadecimal digits, with or without colons")
        }
        try RequestValues.check(
            wanted.user.utf8.count + wanted.password.utf8.count, "The user and the password can have", 1...1_024, "bytes")
        return ESXiLogin(address: try address(wanted.host), fingerprint: fingerprint, user: wanted.user, password: wanted.password)
    }
}

extension Caller {
    fileprivate func owns(_ volume: Volume) -> Bool {
        guard case .account(let account) = payer else { return volume.owner == nil }
        return volume.owner == account
    }
}
