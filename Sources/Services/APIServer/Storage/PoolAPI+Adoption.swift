import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import VMConfigFile

// Takes over the content of an Oracle VM 2.x repository. The server that sees the repository reads it. The files stay where they are.
extension PoolAPI {
    func adoptRepository(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(AdoptRepositoryRequest.self, from: body)
        let group = try wanted.group.map { (name) throws(APIRefusal) in try Self.group(named: name) }
        let read = try await look(request, .linearizable) { state, context throws(APIRefusal) in
            let repository = try state.repository(atPath: request.parameter("name"))
            try Self.requireSight(of: repository, for: request, state, context)
            return (state, repository)
        }
        let (state, repository) = read.document
        // A vm.cfg has passwords, and any file of the repository can become a disk.
        try Self.checkIsAdministrator(try await caller(of: request))
        let survey: RepositorySurvey
        let texts: [String: String]
        do throws(VolumeError) {
            survey = try await volumes.survey(of: repository.place)
            let files = survey.files.map { OracleRepository.File(path: $0.file, bytes: $0.bytes) }
            texts = try await volumes.texts(of: OracleRepository.configurationPaths(in: files), in: repository.place)
        } catch { throw APIRefusal(error) }
        var plan = AdoptionPlan(survey, texts, of: repository, for: group, state)
        if wanted.dryRun != true { try await carryOut(&plan, request) }
        return reply(plan.document, read)
    }

    /// Adopts new objects for a few seconds, one after the other.
    private func carryOut(_ plan: inout AdoptionPlan, _ request: APIRequest) async throws(APIRefusal) {
        // A repeated request begins with another object, and must not get the stored outcome of the first one. It adopts nothing twice,
        // because the pool then has the UUID or the file.
        let request = request.with(idempotencyKey: nil)
        let end = clock.now().monotonic + APILimits.adoptionTime
        var count = 0
        for step in plan.steps.indices {
            guard let wish = plan.steps[step].wish else { continue }
            guard count < APILimits.adoptedObjects, clock.now().monotonic < end else { return }
            do throws(APIRefusal) {
                let written = try await write(try plan.command(for: wish, review), for: request)
                plan.adopted(step, by: wish.task(after: written))
                count += 1
            } catch {
                // Without an outcome, the next request finds out what was adopted.
                if [.noMaster, .outcomeUnknown, .unauthenticated].contains(error.problem.kind) { throw error }
                plan.refused(step, because: error.problem.detail)
            }
        }
    }
}

extension AdoptionPlan.Wish {
    /// The task has the number of the command that began it.
    fileprivate func task(after written: PoolAPI.Written) -> TaskID? {
        if case .machine(let machine) = self, machine.disks.allSatisfy(\.isPresent) { return nil }
        return TaskID(written.index.number)
    }
}
