import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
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
        var change: DeviceChange
        var refusal: APIRefusal?
        do throws(APIRefusal) {
            change = try Self.change(of: machine, kind, edit, isForced: isForced, api.review)
            if let settings { change.interfaces[change.interfaces.count - 1].settings = settings }
        } catch {
            // A repeated request may fail here because its first attempt has already made the change. So a void change is sent with the
            // same key, which finds the result of the first attempt. Without such a result, the state machine refuses the void change,
            // because its digest matches no text.
            guard request.hasIdempotencyKey else { throw error }
            refusal = error
            change = Self.voidChange(of: machine, kind)
        }
        let written: Written
        do throws(APIRefusal) {
            written = try await writes.write(.machine(reference, .changeDevice(change)), for: request)
        } catch {
            if let refusal, error.problem.refusal == PoolRefusalType.changedMeanwhile.rawValue { throw refusal }
            throw error
        }
        let read = try await writes.lookAfter(written, about: request.subject) { state, _ throws(APIRefusal) in
            api.review.completeDocument(of: try state.machine(atPath: request.parameter("name")), state, for: request)
        }
        guard case .task(let task) = written.result else { return Reply(read.document, read) }
        return Reply(read.document, read, status: 202, headers: [.location(API.showTask.path(task.description))])
    }

    /// Creates the change for an edit of the machine's current text.
    static func change(
        of machine: VirtualMachine?, _ kind: DeviceChangeKind, _ edit: DeviceEdit, isForced: Bool, _ review: HypervisorReview
    ) throws(APIRefusal) -> DeviceChange {
        guard let machine else {
            throw APIRefusal(
                .notFound, cause: "There is no such virtual machine.",
                remedy: ListHint.machines.remedy { "List the virtual machines with \($0)." })
        }
        let edited: EditedConfiguration
        let hostSettings: [HostSetting]
        do throws(DeviceEditRefusal) {
            let former = try parse(machine.configuration)
            edited = try former.edited(by: edit, addresses: machine.requirements.interfaces.map(\.address))
            // A device that the machine gives back was allowed before.
            let keys = edited.settings.hostSettings(ofDevice: edited.device)
            hostSettings = kind.needsRoom ? review.hostSettings(of: try parse(edited.text), addedTo: former, byKeys: keys) : []
        } catch {
            throw APIRefusal(error)
        }
        var requirements = try MachineReading.requirements(edited.settings)
        // A change of one device leaves the other interfaces where they are, whatever their `vlan` would select now.
        for (index, interface) in requirements.interfaces.enumerated() where interface.vlan != nil {
            let address =
                interface.address ?? (kind == .attachInterface ? nil : machine.requirements.interfaces.dropFirst(index).first?.address)
            guard let known = machine.requirements.interfaces.first(where: { $0.address == address }) else { continue }
            (requirements.interfaces[index].bridge, requirements.interfaces[index].vlan) = (known.bridge, nil)
        }
        return DeviceChange(
            DeviceOperation(kind, device: edited.device, element: edited.element, isForced: isForced),
            basis: PoolState.digest(ofConfiguration: machine.configuration), configuration: edited.text,
            interfaces: requirements.interfaces, disks: requirements.disks, hostSettings: hostSettings)
    }

    private static func parse(_ text: String) throws(DeviceEditRefusal) -> DomainConfiguration {
        do throws(DomainConfigurationError) {
            return try DomainConfigurationText.parse(text, file: "vm.cfg")
        } catch {
            throw DeviceEditRefusal(
                kind: .malformed,
                cause: "The virtual machine's vm.cfg has an error in line \(error.line), column \(error.column). \(error.cause)",
                remedy: "\(error.remedy) To edit the vm.cfg, use `ovm vm edit`.")
        }
    }

    /// Creates a change that is never applied.
    private static func voidChange(of machine: VirtualMachine?, _ kind: DeviceChangeKind) -> DeviceChange {
        DeviceChange(
            DeviceOperation(kind, device: "none", element: ""),
            basis: ~PoolState.digest(ofConfiguration: machine?.configuration ?? ""), configuration: "", interfaces: [], disks: [])
    }
}

extension APIRefusal {
    init(_ refusal: DeviceEditRefusal) {
        let kind: ProblemKind =
            switch refusal.kind {
            case .malformed: .badConfiguration
            case .taken: .conflict
            case .absent: .notFound
            }
        self.init(kind, cause: refusal.cause, remedy: refusal.remedy)
    }
}
