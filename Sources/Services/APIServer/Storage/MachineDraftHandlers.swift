import AgentCore
import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import VMConfigFile

/// New virtual machines without a vm.cfg: the server that gets the request writes it.
struct MachineDraftHandlers: Handlers {
    static let routes = [
        Route(API.cloneMachine, cloneMachine)
    ]

    let api: PoolAPI

    /// A draft, with the settings of its template.
    struct TemplatedDraft: Sendable {
        let machine: MachineDraft
        let template: DomainConfiguration?
        let spec: MachineSpec
        /// The differences from the template, in sentences.
        let notes: [String]
    }

    /// Writes the configuration that a request describes. Nil if the request has a whole vm.cfg.
    func draft(of wanted: CreateMachineRequest, _ request: APIRequest) async throws(APIRefusal) -> TemplatedDraft? {
        guard wanted.configuration == nil else {
            if let surplus = wanted.settingsWithoutConfiguration.first {
                throw APIRefusal(
                    .badRequest, cause: "`\(surplus)` cannot be combined with `configuration`.", remedy: "Omit one of them.")
            }
            return nil
        }
        let (values, caller) = (try DraftValues(wanted), try await callers.caller(of: request))
        return try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in try values.draft(for: caller, in: state) }
            .document
    }

    /// Creates a machine with copies of the disks of another one.
    func cloneMachine(_ request: APIRequest, _ wanted: CloneMachineRequest) async throws(APIRefusal) -> Reply<MachineCreatedDocument> {
        let name = try MachineReading.name(wanted.name)
        let repository = try wanted.repository.map { (name) throws(APIRefusal) in try References.repository(named: name) }
        let group = try wanted.group.map { (name) throws(APIRefusal) in try References.group(named: name) }
        try NetworkValues.requireUsable(keys: wanted.cloudInit?.keys)
        let asked = try NewGuest(
            interfaces: wanted.interfaces, firewall: nil, cloudInit: wanted.cloudInit, withoutCloudInit: wanted.noCloudInit)
        let caller = try await callers.caller(of: request)
        try RequestValues.check(wanted.networks?.count ?? 0, "A clone can have", 0...APILimits.draftInterfaces, "network interfaces")
        let (draft, spec, guest) = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in
            let original = try state.machine(atPath: request.parameter("name"))
            let past = try wanted.snapshot.map { (name) throws(APIRefusal) in try PastMachine(name, of: original, state) }
            var settings = if let past { try past.settings() } else { try ConfigurationEdit.presentSettings(of: original) }
            if let networks = wanted.networks { try settings.move(to: networks, state) }
            var draft = MachineDraft(settings.copied(as: name.text), volumesNamed: name.text, in: repository, for: group, state)
            try draft.copyDisks(as: .disk)
            // The clone gives its owner the user data of the original.
            guard original.cloudInit?.userData.isEmpty != false || request.usable.sees(original) else {
                throw APIRefusal(PoolRefusal(.notAllowed, .administratorOnly))
            }
            var guest = asked
            for warning in past?.warnings ?? [] { guest.note(warning.advice.text) }
            for warning in settings.warningsOfCopy { guest.note(warning.advice.text) }
            guard var source = state.secrets.opened(original) else { throw .witnessLacksKeys }
            if let past { source.requirements.interfaces = past.snapshot.requirements.interfaces }
            // A clone for other networks must not reach those of the original.
            for index in source.requirements.interfaces.indices where wanted.networks != nil {
                source.requirements.interfaces[index].settings.vlans = []
            }
            var spec = MachineSpec(source, naming: state.nameOfServer).forCopy.allowed(for: caller)
            for note in spec.keepServers(of: state) { guest.note(note) }
            try guest.inherit(from: spec)
            guest.choose(for: name, by: caller, isLikely: false, copying: original, state)
            guest.dropGrants(in: settings.interfaces.map { $0.bridge ?? MachineReading.defaultBridge }, for: caller.principal, state)
            return (draft, spec, guest)
        }.document
        let read = try MachineReading(draft.text, named: name.text)
        var definition = MachineDefinition(
            name: name, uuid: read.uuid, configuration: draft.text, requirements: read.requirements, preferredServers: [],
            configuredName: read.configuredName, group: group, hostSettings: api.review.hostSettings(of: read.configuration),
            volumes: draft.volumes, startsWhenReady: wanted.start ?? false)
        try spec.complete(&definition)
        return try await MachineHandlers(api: api).create(definition, guest, read, request)
    }
}

extension CreateMachineRequest {
    /// Returns a vm.cfg with the boot order and the description of this request. Its comments stay.
    func addingSettings(to text: String) throws(APIRefusal) -> String {
        var edits: [ValueEdit] = []
        if let bootOrder {
            try ConfigurationEdit.checkBootOrder(bootOrder)
            edits.append(ValueEdit("boot", .text(bootOrder)))
        }
        if let description {
            try ConfigurationEdit.checkDescription(description)
            edits.append(ValueEdit("OVM_description", .text(description)))
        }
        guard !edits.isEmpty else { return text }
        let configuration = try MachineReading.parse(text)
        return try ConfigurationEdit.edited { () throws(DomainConfigurationError) in try configuration.setting(edits) }
    }

    /// The names of the given values that have a meaning only without a vm.cfg.
    fileprivate var settingsWithoutConfiguration: [String] {
        let given: [(String, Bool)] = [
            ("memoryMiB", memoryMiB != nil), ("virtualCPUs", virtualCPUs != nil), ("template", template != nil),
            ("repository", repository != nil), ("disks", disks != nil), ("cd", cd != nil), ("networks", networks != nil),
            ("maximumMemoryMiB", maximumMemoryMiB != nil), ("maximumVirtualCPUs", maximumVirtualCPUs != nil),
        ]
        return given.filter(\.1).map(\.0)
    }
}

/// The values of a request for a machine without a vm.cfg, after they were checked.
private struct DraftValues: Sendable {
    private let name: VirtualMachineName
    private let memory: Mebibytes?
    private let virtualCPUs: Int?
    private let limits: GrowthLimits
    private let template: String?
    private let repository: RepositoryReference?
    private let group: GroupReference?
    private let disks: [NewDisk]
    private let cd: String?
    private let networks: [String]?

    init(_ wanted: CreateMachineRequest) throws(APIRefusal) {
        guard let given = wanted.name else {
            throw APIRefusal(
                .badRequest, cause: "The request has neither a configuration nor a name.", remedy: "Send `configuration` or `name`.")
        }
        let name = try MachineReading.name(given)
        self.name = name
        memory = try wanted.memoryMiB.map { (count) throws(APIRefusal) in try RequestValues.memory(count, "memory") }
        if let count = wanted.virtualCPUs {
            try RequestValues.check(count, "A virtual machine can have", 1...PoolLimits.virtualCPUs, "virtual CPUs")
        }
        virtualCPUs = wanted.virtualCPUs
        limits = try GrowthLimits(wanted)
        template = wanted.template
        guard memory != nil || template != nil else {
            throw APIRefusal(
                .badRequest, cause: "The request has neither a memory size nor a template.", remedy: "Send `memoryMiB` or `template`.")
        }
        repository = try wanted.repository.map { (name) throws(APIRefusal) in try References.repository(named: name) }
        group = try wanted.group.map { (name) throws(APIRefusal) in try References.group(named: name) }
        try RequestValues.check(wanted.disks?.count ?? 0, "A new virtual machine can have", 0...APILimits.draftDisks, "disks")
        try RequestValues.check(
            wanted.networks?.count ?? 0, "A new virtual machine can have", 0...APILimits.draftInterfaces, "network interfaces")
        var disks: [NewDisk] = []
        for disk in wanted.disks ?? [] { disks.append(try NewDisk(disk)) }
        self.disks = disks
        cd = wanted.cd
        networks = wanted.networks
    }

    func draft(for caller: Caller, in state: PoolView) throws(APIRefusal) -> MachineDraftHandlers.TemplatedDraft {
        let source = try template.map { (name) throws(APIRefusal) in try state.template(atPath: name) }
        let original = try source.map { (template) throws(APIRefusal) in try MachineReading.parse(template.configuration) }
        let spec = try MachineSpec.ofTemplate(source?.spec ?? "")
        let base = original?.settings
        var settings = base?.copied(as: name.text) ?? .hardware(named: name.text, bridge: nil)
        settings.resize(memory: memory, virtualCPUs: virtualCPUs)
        var notes = try limits.apply(to: &settings)
        for warning in base?.warningsOfCopy ?? [] { notes.append(warning.advice.text) }
        if let networks {
            try settings.move(to: networks, state)
        } else if base != nil {
            notes += try NetworkChoice(for: group, by: caller, state).adapt(&settings.interfaces)
        } else if let network = try NetworkChoice(for: group, by: caller, state).usual() {
            settings.interfaces = [InterfaceConfiguration(bridge: network)]
        } else {
            notes += ["The machine has no network interface, because there is no network that it may use. Ask an administrator for one."]
        }
        var draft = MachineDraft(settings, volumesNamed: name.text, in: repository, for: group, state)
        // The first sizes are for the disks of the template.
        let copies = base?.disks.count { !$0.isCDROM } ?? 0
        let sizes = disks.prefix(copies).prefix { $0.size != nil }.compactMap(\.size)
        try draft.copyDisks(as: .disk, sizes: sizes)
        try draft.addDisks(disks.dropFirst(sizes.count))
        if let cd { try draft.insert(cd: cd) }
        return MachineDraftHandlers.TemplatedDraft(machine: draft, template: original, spec: spec, notes: notes)
    }
}

extension NewDisk {
    fileprivate var size: Mebibytes? { if case .new(let size) = self { size } else { nil } }
}

extension PoolView {
    /// The task that makes the new disks of a machine. Nil if they are complete.
    func taskMakingDisks(of machine: VirtualMachine) -> TaskID? {
        volumes(of: machine).lazy.compactMap { volume in if case .making(let task) = volume.state { task } else { nil } }.first
    }
}
