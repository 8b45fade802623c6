import AgentCore
import APIDocuments
import Imports
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import VMConfigFile

/// Makes a virtual machine from an uploaded package.
struct ImportHandlers: Handlers {
    static let routes = [
        Route(API.importMachine, importMachine)
    ]

    let api: PoolAPI

    func importMachine(_ request: APIRequest, _ wanted: ImportMachineRequest) async throws(APIRefusal) -> Reply<ImportDocument> {
        if let host = wanted.esxi { return try await ESXiHandlers(api: api).tryImport(request, wanted, from: host) }
        let (choices, caller) = (try ImportChoices(wanted, making: .disk), try await callers.caller(of: request))
        let read = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in
            try MachineImport(choices, by: caller, state)
        }
        let plan = read.document
        let definition = try self.definition(of: plan, choices)
        var document = plan.document
        guard wanted.dryRun != true else {
            let refusal = try await writes.refusal(of: .createMachine(definition), for: request)
            document.blockedReasons = plan.obstacles.map { $0.problem.advice }
            if let refusal { document.blockedReasons.append(Self.explained(refusal).problem.advice) }
            return Reply(document, read)
        }
        if let obstacle = plan.obstacles.first { throw obstacle }
        let written: Written
        do { written = try await writes.write(.createMachine(definition), for: request) } catch { throw Self.explained(error) }
        // A repeated request gets the outcome of the first one, and the task has the number of that write.
        document.task = definition.volumes.isEmpty ? nil : written.index.number
        return Reply(document, try await writes.lookAfter(written) { _, _ in })
    }

    func definition(of plan: MachineImport, _ choices: ImportChoices) throws(APIRefusal) -> MachineDefinition {
        let machine = try MachineReading(plan.draft.text)
        var requirements = plan.addresses?.kept(in: machine.requirements) ?? machine.requirements
        for index in requirements.interfaces.indices where plan.unplugged.contains(index) {
            requirements.interfaces[index].settings.isUnplugged = true
        }
        return MachineDefinition(
            name: machine.name, uuid: machine.uuid, configuration: plan.draft.text, requirements: requirements,
            preferredServers: [], configuredName: machine.configuredName, group: choices.group,
            hostSettings: api.review.hostSettings(of: machine.configuration), volumes: plan.draft.volumes)
    }

    /// The usual remedies for a duplicate are about a vm.cfg, and an import has none.
    static func explained(_ refusal: APIRefusal) -> APIRefusal {
        guard [Message.uuidTaken.code, Message.addressTaken.code].contains(refusal.problem.code) else { return refusal }
        var explained = refusal
        explained.problem.remedy = RemedyDocument(
            text: "The machine was probably imported before. To import a copy beside it, choose a new identity.",
            commandLine: "The machine was probably imported before. To import a copy beside it, add --new-identity.")
        return explained
    }
}
