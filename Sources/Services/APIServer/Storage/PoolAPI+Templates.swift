import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import VMConfigFile

extension PoolAPI {
    func listTemplates(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let page = try ListPage(request) { TemplateName($0) }
        return try await answerAside(request) { state, _ throws(APIRefusal) in
            let (templates, next) = page.cut(state.templates) { $0.name }
            return TemplateListDocument(templates: templates.map { TemplateDocument($0, state, isComplete: false) }, next: next?.text)
        }
    }

    func showTemplate(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await answer(request, Self.template(request.parameter("name")))
    }

    private static func template(_ name: String) -> View<TemplateDocument> {
        { state, _ throws(APIRefusal) in TemplateDocument(try state.template(atPath: name), state, isComplete: true) }
    }

    func createTemplate(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(CreateTemplateRequest.self, from: body)
        let name = try MachineReading.name(wanted.name)
        if let text = wanted.description { try Self.checkDescription(text) }
        let draft = try await draft(of: wanted, named: name, request)
        let read = try MachineReading(draft.text, named: name.text)
        let definition = TemplateDefinition(
            name: name, description: wanted.description ?? "", configuration: draft.text, requirements: read.requirements,
            volumes: draft.volumes, group: draft.group, hostSettings: review.hostSettings(of: read.configuration))
        let written = try await write(.createTemplate(definition), for: request, body: body)
        let made = try await lookAfter(written) { state, context throws(APIRefusal) in
            var template = try Self.template(name.text)(state, context)
            template.task = template.task ?? state.unsuccessfulTask(of: written)
            return template
        }
        return reply(
            made.document, made, status: 201, headers: [APIReply.Header("Location", "/v1/templates/\(PercentText.encode(name.text))")])
    }

    /// Writes the configuration of a template, whose disks are copied from a machine or imported from a package.
    private func draft(
        of wanted: CreateTemplateRequest, named name: TemplateName, _ request: APIRequest
    ) async throws(APIRefusal) -> MachineDraft {
        let repository = try wanted.repository.map { (name) throws(APIRefusal) in try Self.repository(named: name) }
        let group = try wanted.group.map { (name) throws(APIRefusal) in try Self.group(named: name) }
        switch (wanted.fromMachine, wanted.fromPackage) {
        case (let machine?, nil):
            if wanted.domainType != nil { throw .unmanagedDomain("domainType", with: "`fromPackage`") }
            if wanted.format != nil { throw .unmanagedDomain("format", with: "`fromPackage`") }
            return try await look(request, .linearizable) { state, _ throws(APIRefusal) in
                let settings = try Self.presentSettings(of: try state.machine(atPath: machine))
                var draft = MachineDraft(settings.copied(as: name.text), volumesNamed: name.text, in: repository, for: group, state)
                draft.removeFirstBoot()
                try draft.leaveOutMedia()
                try draft.copyDisks(as: .templateDisk)
                return draft
            }.document
        case (nil, let package?):
            let (type, isRaw) = (try Self.domainType(wanted.domainType), try VolumeReading.isRaw(wanted.format))
            return try await look(request, .linearizable) { state, _ throws(APIRefusal) in
                let package = try state.volume(atPath: package, noun: "uploaded file")
                let settings = DomainSettings.packaged(package.contents?.machine, named: name.text, type, bridge: state.commonBridge)
                var draft = MachineDraft(settings, volumesNamed: name.text, in: repository, for: group, state)
                try draft.importDisks(of: package, isRaw: isRaw)
                return draft
            }.document
        default:
            throw APIRefusal(
                .badRequest, cause: "A template needs exactly one source.", remedy: "Send either `fromMachine` or `fromPackage`.")
        }
    }

    func changeTemplate(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(ChangeTemplateRequest.self, from: body)
        let name = request.parameter("name")
        let written = try await write(.template(try Self.template(named: name), .approve(wanted.approved)), for: request, body: body)
        let read = try await lookAfter(written, Self.template(name))
        return reply(read.document, read)
    }

    func deleteTemplate(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await writeEnding(.template(try Self.template(named: request.parameter("name")), .delete), for: request)
    }

    static func template(named text: String) throws(APIRefusal) -> TemplateReference {
        guard let name = TemplateName(text) else { throw .notFound("template", text, list: "GET /v1/templates") }
        return .named(name)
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
        let interfaces = max(0, min(machine?.interfaces ?? 1, APILimits.draftInterfaces))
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
