import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import VMConfigFile

extension PoolAPI {
    func listMachines(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let page = try ListPage(request) { VirtualMachineName($0) }
        let selection = try MachineSelection(request)
        return try await answerAside(request) { state, _ throws(APIRefusal) in
            let (machines, next) = page.cut(try selection.machines(of: state)) { $0.machine.name }
            return MachineListDocument(machines: machines.map { MachineDocument($0.machine, state, isComplete: false) }, next: next?.text)
        }
    }

    func showMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await answer(request) { state, _ throws(APIRefusal) in
            self.completeDocument(of: try state.machine(atPath: request.parameter("name")), state, for: request)
        }
    }

    func createMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(CreateMachineRequest.self, from: body)
        let draft = try await draft(of: wanted, request)
        let text = draft?.machine.text ?? wanted.configuration ?? ""
        let read = try MachineReading(text, named: wanted.name)
        let preferred = try Self.preferredServers(wanted.preferredServers ?? [])
        let autostart = try Self.autostart(wanted.autostart, wanted.startOrder, wanted.startDelaySeconds)
        let definition = MachineDefinition(
            name: read.name, uuid: read.uuid, configuration: text, requirements: read.requirements,
            preferredServers: preferred, configuredName: read.configuredName, autostart: AutostartSettings().changed(by: autostart),
            group: try wanted.group.map { (name) throws(APIRefusal) in try Self.group(named: name) },
            // The settings of a template were allowed when the template was created.
            hostSettings: review.hostSettings(of: read.configuration, addedTo: draft?.template), volumes: draft?.machine.volumes ?? [],
            startsWhenReady: wanted.start ?? false)
        return try await create(definition, read, request, body: body)
    }

    /// Creates a machine, and answers with the warnings about its configuration.
    func create(
        _ definition: MachineDefinition, _ read: MachineReading, _ request: APIRequest, body: [UInt8]
    ) async throws(APIRefusal) -> APIReply {
        // The machine is read by its name. After a repeated request, this request may have another random UUID than the first one.
        let path = "/v1/vms/\(PercentText.encode(read.name.text))"
        let written = try await write(.createMachine(definition), for: request, body: body)
        let made = try await lookAfter(written) { state, _ throws(APIRefusal) in
            let machine = try state.machine(atPath: read.name.text)
            let found =
                self.review.warnings(for: read.configuration, of: machine, state)
                + state.sharingWarnings(for: read.configuration, of: machine)
            let warnings = read.configuration.adding(found).warnings
            return MachineCreatedDocument(
                machine: self.completeDocument(of: machine, state, for: request),
                warnings: warnings.map { ConfigurationWarningDocument($0) },
                task: state.taskMakingDisks(of: machine)?.number ?? state.unsuccessfulTask(of: written))
        }
        return .json(
            Answered(made.document, meta: made.meta), status: 201,
            headers: [APIReply.Header("Location", path)] + APIReply.headers(of: made.meta))
    }

    func changeMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(ChangeMachineRequest.self, from: body)
        let name = try wanted.name.map { (text) throws(APIRefusal) in try MachineReading.name(text) }
        let memory = try wanted.memoryMiB.map { (count) throws(APIRefusal) in try Self.memory(count, "memory") }
        if let count = wanted.virtualCPUs {
            try Self.check(count, "A virtual machine can have", 1...PoolLimits.virtualCPUs, "virtual CPUs")
        }
        let preferred = try wanted.preferredServers.map { (names) throws(APIRefusal) in try Self.preferredServers(names) }
        let configuration = try await configurationChange(wanted, request)
        let change = MachineChange(
            name: name, memory: memory, virtualCPUs: wanted.virtualCPUs, preferredServers: preferred,
            addedRules: try Self.rules(wanted.addRules ?? []), removedRules: try Self.rules(wanted.removeRules ?? []),
            isForced: wanted.force ?? false,
            autostart: try Self.autostart(wanted.autostart, wanted.startOrder, wanted.startDelaySeconds), configuration: configuration)
        let written = try await write(.machine(try Self.machine(request), .change(change)), for: request, body: body)
        let present = name?.text ?? request.parameter("name")
        let read = try await lookAfter(written, about: .machine(present)) { state, _ throws(APIRefusal) in
            self.completeDocument(of: try state.machine(atPath: present), state, for: request)
        }
        guard case .task(let task) = written.result else { return reply(read.document, read) }
        return reply(read.document, read, status: 202, headers: [APIReply.Header("Location", "/v1/tasks/\(task)")])
    }

    func deleteMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let withDisks = try Self.isSet("disks", request)
        return try await writeEnding(.machine(try Self.machine(request), .delete(withDisks: withDisks)), for: request)
    }

    private static func preferredServers(_ names: [String]) throws(APIRefusal) -> [MemberReference] {
        try check(names.count, "A virtual machine can have", 0...PoolLimits.servers, "preferred servers")
        var references: [MemberReference] = []
        for name in names { references.append(try server(named: name)) }
        return references
    }

    private static func autostart(_ isOn: Bool?, _ order: Int?, _ delaySeconds: Int?) throws(APIRefusal) -> AutostartChange {
        if let order { try check(order, "start order", PoolLimits.startOrders) }
        if let delaySeconds { try check(delaySeconds, "start delay", PoolLimits.startDelaySeconds, unit: "s") }
        return AutostartChange(isOn: isOn, order: order, delay: delaySeconds.map { .seconds($0) })
    }

    private static func rules(_ names: [String]) throws(APIRefusal) -> [RuleReference] {
        try check(names.count, "One change can affect", 0...PoolLimits.rulesPerChange, "rules")
        var references: [RuleReference] = []
        for name in names { references.append(try rule(named: name)) }
        return references
    }

    /// Checks a number of MiB. The type `Mebibytes` would end the process for a negative number.
    static func memory(_ count: Int, _ what: String) throws(APIRefusal) -> Mebibytes {
        try check(count, what, 1...PoolLimits.memoryMebibytes, unit: "MiB")
        return Mebibytes(count)
    }

    static func check(_ value: Int, _ what: String, _ range: ClosedRange<Int>, unit: String? = nil) throws(APIRefusal) {
        guard !range.contains(value) else { return }
        let limits = range.upperBound == .max ? "at least \(range.lowerBound)" : "from \(range.lowerBound) to \(range.upperBound)"
        let suffix = unit.map { " \($0)" } ?? ""
        throw APIRefusal(
            .badRequest, cause: "The \(what) must be \(limits)\(suffix), not \(value)\(suffix).",
            remedy: "Choose a \(range.lowerBound > value ? "higher" : "lower") value.")
    }

    /// Checks a count. The arguments read as the sentence of the refusal: "A rule can list", `0...16`, "tags".
    static func check(_ count: Int, _ opening: String, _ range: ClosedRange<Int>, _ things: String) throws(APIRefusal) {
        guard !range.contains(count) else { return }
        let isList = range.lowerBound == 0
        let limits = isList ? "at most \(range.upperBound)" : "\(range.lowerBound) to \(range.upperBound)"
        throw APIRefusal(
            .badRequest, cause: "\(opening) \(limits) \(things), but the request has \(count).",
            remedy: isList ? "Choose fewer \(things)." : "Choose a number in this range.")
    }
}
