import AgentCore
import AgentPorts
import APIDocuments
import ConsoleStreams
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The text console, the display and the console log of a virtual machine.
struct ConsoleHandlers: Handlers {
    static let routes = [
        Route(API.openConsole, openConsole),
        Route(API.openDisplay, openDisplay),
        Route(API.openThumbnail, openThumbnail),
        Route(API.showConsoleLog, showConsoleLog),
    ]

    let api: PoolAPI

    func openConsole(_ request: APIRequest) async throws(APIRefusal) -> APIReply { try await openSocket(.text, request) }

    func openDisplay(_ request: APIRequest) async throws(APIRefusal) -> APIReply { try await openSocket(.display, request) }

    func openThumbnail(_ request: APIRequest) async throws(APIRefusal) -> APIReply { try await openSocket(.thumbnail, request) }

    func showConsoleLog(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let consistency = try RequestValues.consistency(of: request)
        let (stream, read) = try await open(.log, request, consistency)
        var bytes: [UInt8] = []
        do throws(ConsoleFailure) {
            while let piece = try await stream.read() {
                bytes += piece
                if bytes.count > APILimits.consoleLogBytes { bytes.removeFirst(bytes.count - APILimits.consoleLogBytes) }
            }
        } catch {
            throw APIRefusal(error)
        }
        // The text comes from the guest. The headers keep a browser from showing it as a web page.
        var reply = APIReply.text(String(decoding: bytes, as: UTF8.self))
        reply.headers += [APIReply.Header("X-Content-Type-Options", "nosniff"), APIReply.Header("Cache-Control", "no-store")]
        reply.headers += APIReply.headers(of: read.meta) + APIReply.headers(ofAge: read.age, consistency)
        return reply
    }

    private func openSocket(_ kind: ConsoleKind, _ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let opening = try WebSocketOpening(request)
        let permit = try await callers.keepPermit(among: api.consoleLimit, for: try await callers.caller(of: request), "open consoles")
        let (stream, read) = try await open(kind, request, .linearizable)
        let session = ConsoleSession(
            service: api, request: request, machine: read.document.wanted.machine, opening: opening,
            stream: kind == .thumbnail ? ViewOnlyDisplay(stream) : stream, permit: permit,
            lifetime: kind == .thumbnail ? APILimits.thumbnailLifetime : nil)
        return APIReply(status: 101, headers: [], content: .console(session))
    }

    /// A console with its place. `hasMaster`: whether the answering server knows a master.
    private typealias ConsoleReading = Reading<(wanted: ConsoleRequest, server: ServerID, hasMaster: Bool)>

    /// Opens a console on the machine's server, and records the user in the pool's log. If that fails, the console is not shown.
    private func open(
        _ kind: ConsoleKind, _ request: APIRequest, _ consistency: ReadConsistency
    ) async throws(APIRefusal) -> (any ConsoleStream, ConsoleReading) {
        let caller = try await callers.caller(of: request)
        let read: ConsoleReading = try await reads.look(request, consistency) { state, context throws(APIRefusal) in
            let machine = try state.machine(atPath: request.parameter("name"))
            // The state machine checks this too, but only when the user is recorded. The console would already be open by then.
            guard request.usable.sees(machine) else {
                throw APIRefusal(
                    .forbidden, cause: "This account is not allowed to open the console of \(machine.name).", remedy: Self.remedyOfForbidden
                )
            }
            guard let place = state.consolePlace(of: machine, kind) else { throw Self.withoutConsole(machine) }
            let principal = String(decoding: caller.principal.description.utf8.prefix(ConsoleLimits.principalBytes), as: UTF8.self)
            let wanted = ConsoleRequest(kind, of: machine.id, name: machine.name, epoch: place.epoch, principal: principal)
            return (wanted, place.server, context.mastership.master != nil)
        }
        let (wanted, server, hasMaster) = read.document
        let stream: any ConsoleStream
        do {
            stream = try await api.consoles.open(wanted, on: server)
        } catch {
            throw APIRefusal(error)
        }
        do throws(APIRefusal) {
            if hasMaster {
                // A repeated request opens the console again, so it needs an event of its own.
                _ = try await writes.write(
                    .openConsole(wanted.machine, epoch: wanted.epoch, wanted.kind), principal: caller.principal,
                    for: request.with(idempotencyKey: nil), body: [])
            } else {
                try api.audit.recordMasterlessConsole(of: wanted.name, by: caller.principal, request)
            }
            return (stream, read)
        } catch {
            stream.close(nil)
            throw error
        }
    }

    static let remedyOfForbidden = "Ask an administrator for access."

    static func withoutConsole(_ machine: VirtualMachine) -> APIRefusal { withoutConsole(machine.name.text, machine.status.rawValue) }

    static func withoutConsole(_ name: String, _ status: String) -> APIRefusal {
        let command = status == MachineStatus.suspended.rawValue ? "resume" : "start"
        return APIRefusal(
            .conflict, cause: "Virtual machine \(name) has no console, because its status is \(status).",
            remedy: RemedyDocument(
                text: "", action: "vm-\(command)", target: "\(name)",
                commandLine: "To \(command) the machine, run `ovm vm \(command) \(name)`."))
    }
}

extension APIRefusal {
    /// Creates the problem for a console that cannot be shown.
    init(_ failure: ConsoleFailure) {
        let kind: ProblemKind =
            switch failure {
            case .notRunning, .noConsole, .noDisplay, .noLog, .faulty: .conflict
            case .tooMany: .tooMany
            case .notAllowed: .forbidden
            case .lost: .consoleUnreachable
            }
        self.init(kind, cause: failure.cause, remedy: failure.remedy.isEmpty ? nil : RemedyDocument(foreign: failure.remedy))
    }
}

/// The gateway of an agent without consoles.
struct NoConsoles: ConsoleGateway {
    func open(_ request: ConsoleRequest, on server: ServerID) async throws(ConsoleFailure) -> any ConsoleStream {
        throw .faulty(cause: "This agent does not support api.consoles.")
    }
}
