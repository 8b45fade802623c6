import APIDocuments
import PoolModel

extension ClientError {
    /// Whether the pool has refused the request for good. After other errors, the same command can continue.
    fileprivate var isRefusal: Bool {
        switch self {
        case .problem(let problem):
            ![.noMaster, .notReady, .outcomeUnknown, .tooMany, .storageUnavailable, .unauthenticated].contains(problem.kind)
        case .badRequest: true
        case .unreachable, .outcomeUnknown, .taskOutOfReach, .badAnswer, .cancelled, .taskFailed: false
        }
    }

    /// Whether a volume was refused because of its name.
    package var isTakenVolumeName: Bool {
        if case .problem(let problem) = self { problem.refusal == PoolRefusalType.volumeNameTaken.rawValue } else { false }
    }
}

extension PoolClient {
    /// Makes something of an uploaded package, and deletes the package afterwards. A refusal deletes it too. Otherwise its name would be
    /// taken for all other accounts.
    ///
    /// - Parameter onKept: called if the package stays, so that the next attempt needs no upload.
    package func use<Made>(
        package name: String, isKeptAfterRefusal: Bool = false, onKept: () -> Void, _ make: () async throws -> Made
    ) async throws -> Made {
        let made: Made
        do {
            made = try await make()
        } catch {
            if !isKeptAfterRefusal, (error as? ClientError)?.isRefusal ?? false { _ = try await deleteVolume(name) } else { onKept() }
            throw error
        }
        // Another command may use the same file, or may have deleted it.
        do throws(ClientError) { _ = try await deleteVolume(name) } catch {
            guard case .problem(let problem) = error else { throw error }
            if problem.kind != .notFound { onKept() }
        }
        return made
    }

    /// Runs requests about an ISO file. If there is none with this name, the refusal names the list of ISO files.
    package func aboutImage<Value>(_ body: (PoolClient) async throws(ClientError) -> Value) async throws(ClientError) -> Value {
        do throws(ClientError) { return try await body(self) } catch {
            guard case .problem(let problem) = error else { throw error }
            throw .problem(problem.callingVolume("ISO file", list: .isoFiles))
        }
    }
}

extension ProblemDocument {
    /// The API speaks of volumes. The command line speaks of disks and ISO files.
    func callingVolume(_ noun: String, list: ListHint) -> ProblemDocument {
        guard var unknown = UnknownName(self), unknown.noun == PoolObjectKind.volume.rawValue else { return self }
        unknown.noun = noun
        var problem = self
        problem.describe(unknown, list: list)
        return problem
    }
}
