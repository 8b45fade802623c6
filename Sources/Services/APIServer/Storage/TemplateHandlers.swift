import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import VMConfigFile

/// The templates.
struct TemplateHandlers: Handlers {
    static let routes = [
        Route(API.listTemplates, listTemplates),
        Route(API.createTemplate, createTemplate),
        Route(API.showTemplate, showTemplate),
        Route(API.changeTemplate, changeTemplate),
        Route(API.deleteTemplate, deleteTemplate),
    ]

    let api: PoolAPI

    func listTemplates(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<TemplateDocument>> {
        let page = try ListPage(request) { TemplateName($0) }
        return try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            let (templates, next) = page.cut(state.templates) { $0.name }
            return Page(templates.map { TemplateDocument($0, state, isComplete: false) }, next: next?.text)
        }
    }

    func showTemplate(_ request: APIRequest) async throws(APIRefusal) -> Reply<TemplateDocument> {
        try await reads.answer(request, Self.template(request.parameter("name")))
    }

    private static func template(_ name: String) -> View<TemplateDocument> {
        { state, _ throws(APIRefusal) in TemplateDocument(try state.template(atPath: name), state, isComplete: true) }
    }

    func createTemplate(_ request: APIRequest, _ wanted: CreateTemplateRequest) async throws(APIRefusal) -> Reply<TemplateDocument> {
        let name = try MachineReading.name(wanted.name)
        if let text = wanted.description { try ConfigurationEdit.checkDescription(text) }
        let draft = try await draft(of: wanted, named: name, request)
        let read = try MachineReading(draft.text, named: name.text)
        let definition = TemplateDefinition(
            name: name, description: wanted.description ?? "", configuration: draft.text, requirements: read.requirements,
            volumes: draft.volumes, group: draft.group, hostSettings: api.review.hostSettings(of: read.configuration))
        let written = try await writes.write(.createTemplate(definition), for: request)
        let made = try await writes.lookAfter(written) { state, context throws(APIRefusal) in
            var template = try Self.template(name.text)(state, context)
            template.task = template.task ?? state.unsuccessfulTask(of: written)
            return template
        }
        return Reply(
            made.document, made, status: 201, headers: [.location(API.showTemplate.path(name.text))])
    }

    /// Writes the configuration of a template, whose disks are copied from a machine or imported from a package.
    private func draft(
        of wanted: CreateTemplateRequest, named name: TemplateName, _ request: APIRequest
    ) async throws(APIRefusal) -> MachineDraft {
        let repository = try wanted.repository.map { (name) throws(APIRefusal) in try References.repository(named: name) }
        let group = try wanted.group.map { (name) throws(APIRefusal) in try References.group(named: name) }
        switch (wanted.fromMachine, wanted.fromPackage) {
        case (let machine?, nil):
            if wanted.domainType != nil { throw .surplusField("domainType", with: "`fromPackage`") }
            if wanted.format != nil { throw .surplusField("format", with: "`fromPackage`") }
            return try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in
                let settings = try ConfigurationEdit.presentSettings(of: try state.machine(atPath: machine))
                var draft = MachineDraft(settings.copied(as: name.text), volumesNamed: name.text, in: repository, for: group, state)
                draft.removeFirstBoot()
                try draft.leaveOutMedia()
                try draft.copyDisks(as: .templateDisk)
                return draft
            }.document
        case (nil, let package?):
            let (type, isRaw) = (try Self.domainType(wanted.domainType), try VolumeReading.isRaw(wanted.format))
            return try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in
                let package = try state.volume(atPath: package, noun: "uploaded file")
                let settings = DomainSettings.packaged(package.contents?.machines.first, named: name.text, type, bridge: state.commonBridge)
                var draft = MachineDraft(settings, volumesNamed: name.text, in: repository, for: group, state)
                try draft.importDisks(of: package, isRaw: isRaw)
                return draft
            }.document
        default:
            throw APIRefusal(
                .badRequest, cause: "A template needs exactly one source.", remedy: "Send either `fromMachine` or `fromPackage`.")
        }
    }

    func changeTemplate(_ request: APIRequest, _ wanted: ChangeTemplateRequest) async throws(APIRefusal) -> Reply<TemplateDocument> {
        let name = request.parameter("name")
        let written = try await writes.write(.template(try References.template(named: name), .approve(wanted.approved)), for: request)
        let read = try await writes.lookAfter(written, Self.template(name))
        return Reply(read.document, read)
    }

    func deleteTemplate(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.writeEnding(.template(try References.template(named: request.parameter("name")), .delete), for: request)
    }

    /// The types that can boot an imported disk without a file of the server.
    static let packageTypes: [VMConfigFile.DomainType] = [.hardwareVirtualized, .pvh]

    private static func domainType(_ word: String?) throws(APIRefusal) -> VMConfigFile.DomainType {
        guard let word else { return .hardwareVirtualized }
        guard let type = packageTypes.first(where: { $0.rawValue == word }) else {
            throw .badField("domainType", word, expected: "hvm or pvh")
        }
        return type
    }
}

extension DomainSettings {
    /// The settings for an imported disk image. An OVA file describes its machine, and other files need a common size.
    fileprivate static func packaged(
        _ machine: PackagedMachine?, named name: String, _ type: VMConfigFile.DomainType, bridge: String?
    ) -> DomainSettings {
        let interfaces = max(0, min(machine?.interfaces.count ?? 1, APILimits.draftInterfaces))
        var settings = DomainSettings.hardware(named: name, bridge: bridge, interfaces: interfaces)
        settings.memoryMebibytes = max(1, min(machine?.memory.count ?? 1_024, PoolLimits.memoryMebibytes))
        settings.maximumMemoryMebibytes = settings.memoryMebibytes
        settings.virtualCPUs = min(max(1, machine?.virtualCPUs ?? 1), PoolLimits.virtualCPUs)
        settings.maximumVirtualCPUs = settings.virtualCPUs
        guard type == .pvh else { return settings }
        // Without a `kernel`, GRUB finds one on the machine's own disk. There is no emulated hardware.
        settings.domainType = .pvh
        settings.boot = nil
        settings.others = []
        return settings
    }
}
