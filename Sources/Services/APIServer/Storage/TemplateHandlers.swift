import AgentCore
import AgentPorts
import APIDocuments
import Imports
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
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
        let (draft, spec, imported, warnings) = try await draft(of: wanted, named: name, request)
        let read = try MachineReading(draft.text, named: name.text)
        let definition = TemplateDefinition(
            name: name, description: wanted.description ?? imported?.description ?? "", configuration: draft.text,
            requirements: read.requirements, volumes: draft.volumes, group: draft.group,
            hostSettings: api.review.hostSettings(of: read.configuration), spec: spec.text)
        let written = try await writes.write(.createTemplate(definition), for: request).adding(warnings)
        let made = try await writes.lookAfter(written) { state, context throws(APIRefusal) in
            var template = try Self.template(name.text)(state, context)
            template.task = template.task ?? state.unsuccessfulTask(of: written)
            template.notes = imported.flatMap { $0.notes.isEmpty ? nil : $0.notes }
            return template
        }
        return Reply(
            made.document, made, status: 201, headers: [.location(API.showTemplate.path(name.text))])
    }

    /// Writes the configuration of a template, whose disks are copied from a machine or imported from a package.
    private func draft(
        of wanted: CreateTemplateRequest, named name: TemplateName, _ request: APIRequest
    ) async throws(APIRefusal) -> (MachineDraft, MachineSpec, ImportDocument?, [Message]) {
        let repository = try wanted.repository.map { (name) throws(APIRefusal) in try References.repository(named: name) }
        let group = try wanted.group.map { (name) throws(APIRefusal) in try References.group(named: name) }
        switch (wanted.fromMachine, wanted.fromPackage) {
        case (let machine?, nil):
            let given: [(String, Any?)] = [
                ("domainType", wanted.domainType), ("format", wanted.format), ("size", wanted.size), ("networks", wanted.networks),
                ("firmware", wanted.firmware), ("os", wanted.os), ("machine", wanted.machine), ("leaveOut", wanted.leaveOut),
            ]
            if let surplus = given.first(where: { $0.1 != nil }) { throw .surplusField(surplus.0, with: "`fromPackage`") }
            return try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in
                let original = try state.machine(atPath: machine)
                let settings = try ConfigurationEdit.presentSettings(of: original)
                var draft = MachineDraft(settings.copied(as: name.text), volumesNamed: name.text, in: repository, for: group, state)
                try draft.leaveOutMedia()
                try draft.copyDisks(as: .templateDisk)
                return (draft, MachineSpec(original, naming: state.nameOfServer).forTemplate, ImportDocument?.none, settings.warningsOfCopy)
            }.document
        case (nil, let package?):
            var values = ImportMachineRequest(package: package, name: name.text)
            values.size = wanted.size
            values.networks = wanted.networks
            values.leaveOut = wanted.leaveOut
            values.firmware = wanted.firmware
            values.os = wanted.os
            values.domainType = wanted.domainType
            values.format = wanted.format
            values.machine = wanted.machine
            (values.repository, values.group) = (wanted.repository, wanted.group)
            let (choices, caller) = (try ImportChoices(values, making: .templateDisk), try await callers.caller(of: request))
            let plan = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in
                try MachineImport(choices, by: caller, state)
            }.document
            if let obstacle = plan.obstacles.first { throw obstacle }
            return (plan.draft, MachineSpec(), plan.document, [])
        default:
            throw APIRefusal(
                .badRequest, cause: "A template needs exactly one source.", remedy: "Send either `fromMachine` or `fromPackage`.")
        }
    }

    func changeTemplate(_ request: APIRequest, _ wanted: ChangeTemplateRequest) async throws(APIRefusal) -> Reply<TemplateDocument> {
        let name = request.parameter("name")
        var settings = wanted
        settings.approved = nil
        guard (settings == ChangeTemplateRequest()) != (wanted.approved == nil) else {
            throw APIRefusal(
                .badRequest, cause: "A change of a template needs either `approved` or new settings.",
                remedy: "Send one of them. To change both, send two requests.")
        }
        let edit = try TemplateEdit(wanted)
        let command: PoolCommand
        if let isApproved = wanted.approved {
            command = .template(try References.template(named: name), .approve(isApproved))
        } else {
            command = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) -> PoolCommand in
                let template = try state.template(atPath: name)
                return .template(.numbered(template.id), .change(try edit.change(of: template, api.review, state)))
            }.document
        }
        let written = try await writes.write(command, for: request)
        let present = edit.name?.text ?? name
        let read = try await writes.lookAfter(written, about: .template(present), Self.template(present))
        return Reply(read.document, read)
    }

    func deleteTemplate(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.writeEnding(.template(try References.template(named: request.parameter("name")), .delete), for: request)
    }
}
