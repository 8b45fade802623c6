import AgentCore
import AgentPorts
import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import VMConfigFile

/// Lists, creates, changes and deletes virtual machines.
struct MachineHandlers: Handlers {
    static let routes = [
        Route(API.listMachines, listMachines),
        Route(API.createMachine, createMachine),
        Route(API.showMachine, showMachine),
        Route(API.changeMachine, changeMachine),
        Route(API.deleteMachine, deleteMachine),
    ]

    let api: PoolAPI

    func listMachines(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<MachineDocument>> {
        let page = try ListPage(request) { VirtualMachineName($0) }
        let selection = try MachineSelection(request)
        let reply = try await reads.answerAside(request) { state, _ throws(APIRefusal) -> SplicedDocument<Page<MachineDocument>> in
            let (machines, next) = page.cut(try selection.machines(of: state)) { $0.machine.name }
            let rows = try machines.map { (stored) throws(APIRefusal) in try api.machineRows.json(of: stored, state) }
            return SplicedDocument(Page<MachineDocument>([], next: next?.text), key: MachineDocument.listKey, elements: rows)
        }
        return Reply(spliced: reply)
    }

    func showMachine(_ request: APIRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        try await reads.answer(request) { state, _ throws(APIRefusal) in
            let machine: VirtualMachine = try state.machine(atPath: request.parameter("name"))
            // A client would take the sealed form for the password.
            let isSealed: Bool = !api.pool.secrets.canSeal && state.hasSecretKey && machine.configuration.mayHaveSealedWords
            guard !isSealed || !request.usable.sees(machine) else { throw .witnessLacksKeys }
            return api.review.completeDocument(of: machine, state, usable: request.usable)
        }
    }

    func createMachine(_ request: APIRequest, _ wanted: CreateMachineRequest) async throws(APIRefusal) -> Reply<MachineCreatedDocument> {
        try NetworkValues.requireUsable(keys: wanted.cloudInit?.keys)
        var guest = try NewGuest(
            interfaces: wanted.interfaces, firewall: wanted.firewall, cloudInit: wanted.cloudInit, withoutCloudInit: wanted.noCloudInit)
        let hardware = try HardwareChoice(firmware: wanted.firmware, os: wanted.os, devices: wanted.devices, cpu: wanted.cpu)
        let draft = try await MachineDraftHandlers(api: api).draft(of: wanted, request)
        let text = try hardware.applied(to: try wanted.addingSettings(to: draft?.machine.text ?? wanted.configuration ?? ""))
        let read = try MachineReading(text, named: wanted.name)
        for note in draft?.notes ?? [] { guest.note(note) }
        let inherited = draft?.spec ?? MachineSpec()
        try guest.inherit(from: inherited)
        // Windows has no cloud-init, unless somebody has installed Cloudbase-Init.
        let mayBeCloudImage = read.configuration.settings.system != .windows
        if guest.asksForCloudInit || wanted.template != nil && mayBeCloudImage {
            let caller = try await callers.caller(of: request)
            guest = try await reads.look(request, .linearizable) { [guest] state, _ throws(APIRefusal) in
                var chosen = guest
                chosen.choose(for: read.name, by: caller, isLikely: true, copying: nil, state)
                return chosen
            }.document
        } else if mayBeCloudImage, wanted.disks?.first?.volume != nil, wanted.cd == nil, wanted.noCloudInit != true {
            guest.note("The machine has no cloud-init settings. If its disk is a cloud image, nobody can log in until it gets an SSH key.")
        }
        var definition = MachineDefinition(
            name: read.name, uuid: read.uuid, configuration: text, requirements: read.requirements,
            preferredServers: [], configuredName: read.configuredName,
            group: try wanted.group.map { (name) throws(APIRefusal) in try References.group(named: name) },
            // The settings of a template were allowed when the template was created.
            hostSettings: api.review.hostSettings(of: read.configuration, addedTo: draft?.template), volumes: draft?.machine.volumes ?? [],
            startsWhenReady: wanted.start ?? false)
        try inherited.changed(by: wanted).complete(&definition)
        definition.backupPlan = try wanted.backupPlan.map { (text) throws(APIRefusal) in try BackupHandlers.name(text) }
        return try await create(definition, guest, read, request)
    }

    /// Creates a machine, and answers with the warnings about its configuration.
    func create(
        _ definition: MachineDefinition, _ guest: NewGuest, _ read: MachineReading, _ request: APIRequest
    ) async throws(APIRefusal) -> Reply<MachineCreatedDocument> {
        var definition = definition
        try guest.complete(&definition)
        // The machine is read by its name. After a repeated request, this request may have another random UUID than the first one.
        let path = API.showMachine.path(read.name.text)
        let written = try await writes.write(.createMachine(definition), for: request)
        let made = try await writes.lookAfter(written) { state, _ throws(APIRefusal) in
            let machine = try state.machine(atPath: read.name.text)
            let found =
                api.review.warnings(for: read.configuration, of: machine, state)
                + state.sharingWarnings(for: read.configuration, of: machine)
            let warnings = read.configuration.adding(found).warnings
            return MachineCreatedDocument(
                machine: api.review.completeDocument(of: machine, state, usable: request.usable, known: read.configuration),
                warnings: warnings.map { ConfigurationWarningDocument($0) },
                task: state.taskMakingDisks(of: machine)?.number ?? state.unsuccessfulTask(of: written))
        }
        var document = made.document
        document.notes = guest.notes.isEmpty ? nil : guest.notes
        return Reply(document, made, status: 201, headers: [.location(path)])
    }

    func changeMachine(_ request: APIRequest, _ wanted: ChangeMachineRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        var plain = try Self.plainChange(wanted)
        plain.renewsGenerationID = wanted.newGenerationID == true
        let (written, configuration) = try await write(plain, editing: wanted, request)
        let present = plain.name?.text ?? request.parameter("name")
        let read = try await writes.lookAfter(written, about: .machine(present)) { state, _ throws(APIRefusal) in
            api.review.completeDocument(
                of: try state.machine(atPath: present), state, usable: request.usable, known: configuration,
                isEdited: wanted.configuration != nil)
        }
        guard case .task(let task) = written.result else { return Reply(read.document, read) }
        return Reply(read.document, read, status: 202, headers: [.location(API.showTask.path(task.description))])
    }

    func deleteMachine(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        let withDisks = try RequestValues.isSet("disks", request)
        try await BackupHandlers(api: api).requireRoom(afterDeleting: try References.machine(request), request)
        return try await writes.writeEnding(.machine(try References.machine(request), .delete(withDisks: withDisks)), for: request)
    }

    private static func rules(_ names: [String]) throws(APIRefusal) -> [RuleReference] {
        try RequestValues.check(names.count, "One change can affect", 0...PoolLimits.rulesPerChange, "rules")
        var references: [RuleReference] = []
        for name in names { references.append(try References.rule(named: name)) }
        return references
    }

    /// Returns the part of a change that does not depend on the machine's vm.cfg.
    private static func plainChange(_ wanted: ChangeMachineRequest) throws(APIRefusal) -> MachineChange {
        let name = try wanted.name.map { (text) throws(APIRefusal) in try MachineReading.name(text) }
        if let count = wanted.memoryMiB { _ = try RequestValues.memory(count, "memory") }
        if let count = wanted.virtualCPUs {
            try RequestValues.check(count, "A virtual machine can have", 1...PoolLimits.virtualCPUs, "virtual CPUs")
        }
        let preferred = try wanted.preferredServers.map { (names) throws(APIRefusal) in try MachineSpec.servers(names) }
        return MachineChange(
            name: name, memory: wanted.memoryMiB.map { Mebibytes($0) }, virtualCPUs: wanted.virtualCPUs, preferredServers: preferred,
            addedRules: try rules(wanted.addRules ?? []), removedRules: try rules(wanted.removeRules ?? []),
            isForced: wanted.force ?? false,
            autostart: try MachineSpec.autostart(wanted.autostart, wanted.startOrder, wanted.startDelaySeconds),
            protection: try ProtectionReading.wish(wanted.protect))
    }

    /// Writes a change. Also returns its new vm.cfg, if it has one.
    private func write(
        _ plain: MachineChange, editing wanted: ChangeMachineRequest, _ request: APIRequest
    ) async throws(APIRefusal) -> (Written, DomainConfiguration?) {
        guard wanted.changesConfiguration || wanted.atNextStart == true || wanted.discardNextStart == true else {
            return (try await writes.write(.machine(try References.machine(request), .change(plain)), for: request), nil)
        }
        try ConfigurationEdit.check(wanted)
        let name = request.parameter("name")
        return try await writes.edit(for: request) { state, _ throws(APIRefusal) in
            let machine: VirtualMachine = try state.machine(atPath: name)
            var sealed: ChangeMachineRequest = wanted
            let known: String = "\(machine.configuration)\n\(machine.nextStart?.configuration ?? "")"
            sealed.configuration = wanted.configuration.map { state.secrets.sealing(configuration: $0, like: known) }
            return try command(plain, editing: sealed, of: machine, request)
        }
    }

    /// Adds the new vm.cfg, and the part for the next start.
    private func command(
        _ plain: MachineChange, editing wanted: ChangeMachineRequest, of machine: VirtualMachine, _ request: APIRequest
    ) throws(APIRefusal) -> (PoolCommand, DomainConfiguration?) {
        // The pool refuses any other caller. An earlier refusal of the version would confirm a guess of a password in the vm.cfg.
        let edit = request.usable.sees(machine) ? try NextStartEdit(wanted, of: machine, api.review) : nil
        let now = edit?.now ?? wanted
        let configuration = edit == nil || now.changesConfiguration ? try ConfigurationEdit.change(now, of: machine, api.review) : nil
        var change = plain
        change.memory = now.memoryMiB.map { Mebibytes($0) }
        change.virtualCPUs = now.virtualCPUs
        change.configuration = configuration?.change
        change.nextStart = edit?.later
        change.limits = wanted.limits?.kinds ?? []
        // A change with limits needs format 2. Before it, the server of a running guest might not apply them.
        if machine.placement != nil, now.configuration != nil, let read: DomainConfiguration = configuration?.read {
            change.limits += read.settings.limits.kinds(differingFrom: machine.limits).filter { wanted.limits?[$0] == nil }
        }
        return (.machine(try References.machine(request), .change(change)), configuration?.read)
    }
}
