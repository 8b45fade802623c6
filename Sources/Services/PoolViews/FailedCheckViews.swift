package import APIDocuments
package import PoolModel
package import PoolStateMachine

extension FailedCheckDocument {
    /// The failed checks of a server. The list is empty unless its agent is in contact, because an older report may no longer be true.
    package static func list(of server: Server, _ state: PoolView) -> [FailedCheckDocument] {
        guard let failed = server.facts?.failedChecks, !failed.isEmpty, server.isSessionOpen, server.isReachable else { return [] }
        return failed.codes.map { code in
            var document = FailedCheckDocument(code: code)
            guard ServerFault(rawValue: code) == .repositoryUnwritable else { return document }
            let identities = Set(failed.repositories)
            let names = state.repositories.filter { identities.contains($0.place.identity) }.map { "\"\($0.name)\"" }
            if !names.isEmpty {
                let word = names.count == 1 ? "repository" : "repositories"
                document.cause = "The server cannot write to \(word) \(names.joined(separator: ", "))."
            }
            return document
        }
    }
}
