import Adoption
import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import Restores

/// Takes over the content of a repository. The server that sees the repository reads it. The files stay where they are.
struct AdoptionHandlers: Handlers {
    static let routes = [
        Route(API.adoptRepository, adoptRepository)
    ]

    /// Each request reads the descriptions of all machines. Many at once would leave the agent no processor for its heartbeats.
    static let mostAtOnce = 3

    let api: PoolAPI

    func adoptRepository(_ request: APIRequest, _ wanted: AdoptRepositoryRequest) async throws(APIRefusal) -> Reply<AdoptionDocument> {
        let ticket = try await callers.keepPermit(
            among: api.surveyLimit, for: try await callers.caller(of: request), "adoptions at once",
            remedy: "Wait until one of them has an answer, then try again.")
        _ = await api.surveyLimit.take(ticket)
        let result: Result<Reply<AdoptionDocument>, APIRefusal>
        do { result = .success(try await adopt(request, wanted)) } catch { result = .failure(error) }
        await api.surveyLimit.leave(ticket)
        return try result.get()
    }

    private func adopt(_ request: APIRequest, _ wanted: AdoptRepositoryRequest) async throws(APIRefusal) -> Reply<AdoptionDocument> {
        let group = try wanted.group.map { (name) throws(APIRefusal) in try References.group(named: name) }
        let read = try await reads.look(request, .linearizable) { state, context throws(APIRefusal) in
            let repository = try state.repository(atPath: request.parameter("name"))
            try RepositoryHandlers.requireVisibility(of: repository, for: request, state, context)
            return (state, repository, context.answeredBy)
        }
        let (state, repository, server) = read.document
        let mappings = wanted.networks ?? []
        guard wanted.file == nil || mappings.isEmpty else {
            throw APIRefusal(.badRequest, cause: "A single file has no networks.", remedy: "Leave out the file, or the mappings.")
        }
        var plan = AdoptionPlan(of: repository, for: group, api.review)
        let content: AdoptionPlan.Content
        do throws(VolumeError) {
            let survey = try await api.volumes.survey(of: repository.place)
            content = wanted.file == nil ? try await self.content(of: repository, survey, server, state) : .init(survey: survey)
        } catch { throw APIRefusal(error) }
        if let file = wanted.file { plan.add(file, content.survey, state) } else { try plan.add(content, mappings, state) }
        if !content.descriptions.isEmpty {
            let survivors = await SurvivingFiles(in: state.repositories.filter { $0.id != repository.id }, api.volumes, state)
            plan.unadopted = survivors.files.compactMapValues { $0.hasNote ? $0.repository : nil }
        }
        if wanted.dryRun == true {
            plan.review(confirmed: wanted.confirm, state)
        } else {
            try await carryOut(&plan, confirmed: wanted.confirm, state, request)
        }
        return Reply(plan.document, read)
    }

    private func content(of repository: Repository, _ survey: RepositorySurvey, _ server: ServerID, _ state: PoolView)
        async throws(VolumeError) -> AdoptionPlan.Content
    {
        let own = try await OracleSurvey(of: repository, survey, api.volumes)
        return AdoptionPlan.Content(
            survey: survey, descriptions: try await api.volumes.descriptions(in: repository.place),
            oracle: [own] + (try await own.others(seenBy: server, state, api.volumes)))
    }

    /// Adopts new objects for a few seconds, one after the other.
    private func carryOut(_ plan: inout AdoptionPlan, confirmed: [String]?, _ state: PoolView, _ request: APIRequest)
        async throws(APIRefusal)
    {
        // A repeated request begins with another object, and must not get the stored outcome of the first one. It adopts nothing twice,
        // because the pool then has the UUID or the file.
        let request = request.with(idempotencyKey: nil)
        let end = clock.now().monotonic + APILimits.adoptionTime
        var count = 0
        for step in plan.order {
            guard count < APILimits.adoptedObjects, clock.now().monotonic < end else { return }
            guard let command = plan.command(of: step, confirmed: confirmed, state) else { continue }
            do throws(APIRefusal) {
                for group in plan.newGroups(of: step) { _ = try await writes.write(group, for: request) }
                let task = TaskID(try await writes.write(command, for: request).index.number)
                plan.adopted(step, by: command, as: task, state)
                count += 1
            } catch {
                // Without an outcome, the next request finds out what was adopted.
                if [.noMaster, .outcomeUnknown, .unauthenticated].contains(error.problem.kind) { throw error }
                plan.refused(step, by: error)
            }
        }
    }
}
