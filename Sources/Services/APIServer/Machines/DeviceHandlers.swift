import AgentCore
import AgentPorts
import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import VMConfigFile

/// The requests for disks, CDs and interfaces of virtual machines.
struct DeviceHandlers: Handlers {
    static let routes = [
        Route(API.attachDisk, attachDisk),
        Route(API.detachDisk, detachDisk),
        Route(API.insertMedium, insertMedium),
        Route(API.ejectMedium, ejectMedium),
        Route(API.attachInterface, attachInterface),
        Route(API.detachInterface, detachInterface),
    ]

    let api: PoolAPI

    func attachDisk(_ request: APIRequest, _ wanted: AttachDiskRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        return try await changeDevice(.attachDisk, .attachDisk(wanted.disk), request)
    }

    func detachDisk(_ request: APIRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        try await changeDevice(
            .detachDisk, .detachDisk(request.parameter("device")), request, isForced: try RequestValues.isSet("force", request))
    }

    func insertMedium(_ request: APIRequest, _ wanted: InsertMediumRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        guard !wanted.path.isEmpty else {
            throw APIRefusal(
                .badRequest, cause: "The request names no ISO file.",
                remedy: "Send the path of an ISO file. To eject a CD, use the HTTP method DELETE.")
        }
        return try await changeDevice(
            .insertMedium, .insertMedium(target: wanted.path, drive: request.parameter("device")), request)
    }

    func ejectMedium(_ request: APIRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        try await changeDevice(.ejectMedium, .ejectMedium(drive: request.parameter("device")), request)
    }

    func attachInterface(_ request: APIRequest, _ wanted: AttachInterfaceRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        let settings = try wanted.settings.map(NetworkValues.settings)
        return try await changeDevice(.attachInterface, .attachInterface(wanted.interface), request, settings: settings)
    }

    func detachInterface(_ request: APIRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        try await changeDevice(
            .detachInterface, .detachInterface(request.parameter("interface")), request, isForced: try RequestValues.isSet("force", request)
        )
    }

    private func changeDevice(
        _ kind: DeviceChangeKind, _ edit: DeviceEdit, _ request: APIRequest, isForced: Bool = false, settings: InterfaceSettings? = nil
    ) async throws(APIRefusal) -> Reply<MachineDocument> {
        let reference = try References.machine(request)
        // The change is based on the current text and has its digest. If the text changes in the meantime, the change is refused.
        let machine = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in state.machine(reference) }.document
        let isSaved = try RequestValues.isSet("atNextStart", request)
        var wanted: MachineRequest
        var refusal: APIRefusal?
        do throws(APIRefusal) {
            if isSaved, let machine, let saving = try NextStartEdit.saving(edit, of: machine, api.review) {
                if let settings, settings != InterfaceSettings() { throw APIRefusal(.conflict, Message.savedInterfaceHasSettings) }
                wanted = .change(saving)
            } else {
                var change = try DeviceChange.make(of: machine, kind, edit, isForced: isForced, api.review)
                if let settings { change.interfaces[change.interfaces.count - 1].settings = settings }
                wanted = .changeDevice(change)
            }
        } catch {
            // A repeated request may fail here because its first attempt has already made the change. So a void change is sent with the
            // same key, which finds the result of the first attempt. Without such a result, the state machine refuses the void change,
            // because its digest matches no text.
            guard request.hasIdempotencyKey else { throw error }
            refusal = error
            wanted = .changeDevice(Self.voidChange(of: machine, kind))
        }
        let written: Written
        do throws(APIRefusal) {
            written = try await writes.write(.machine(reference, wanted), for: request)
        } catch {
            if let refusal, error.problem.refusal == PoolRefusalType.changedMeanwhile.rawValue { throw refusal }
            throw error
        }
        let read = try await writes.lookAfter(written, about: request.subject) { state, _ throws(APIRefusal) in
            api.review.completeDocument(of: try state.machine(atPath: request.parameter("name")), state, usable: request.usable)
        }
        guard case .task(let task) = written.result else { return Reply(read.document, read) }
        return Reply(read.document, read, status: 202, headers: [.location(API.showTask.path(task.description))])
    }

    /// Creates a change that is never applied.
    private static func voidChange(of machine: VirtualMachine?, _ kind: DeviceChangeKind) -> DeviceChange {
        DeviceChange(
            DeviceOperation(kind, device: "none", element: ""),
            basis: ~PoolState.digest(ofConfiguration: machine?.configuration ?? ""), configuration: "", interfaces: [], disks: [])
    }
}
