package import AgentPorts
import FoundationEssentials
package import PoolModel
package import PoolStateMachine
package import VMConfigFile

/// The files that Oracle VM has left in a repository, with the texts that explain them.
package struct OracleSurvey: Sendable {
    /// An entry of `.ovsmeta`. Oracle does not document the file, so an entry of another form has no name.
    private struct Label: Decodable {
        private enum CodingKeys: String, CodingKey { case name = "SIMPLE_NAME" }

        let name: String?

        init(from decoder: any Decoder) {
            do { name = try decoder.container(keyedBy: CodingKeys.self).decode(String.self, forKey: .name) } catch { name = nil }
        }
    }

    package let repository: Repository
    package let files: [OracleRepository.File]
    package let texts: [String: String]

    package init(of repository: Repository, _ survey: RepositorySurvey, _ volumes: any VolumePort) async throws(VolumeError) {
        self.repository = repository
        files = survey.files.map { OracleRepository.File(path: $0.file, bytes: $0.bytes) }
        texts = try await volumes.texts(of: OracleRepository.textPaths(in: files), in: repository.place)
    }

    /// Reads the other repositories of Oracle VM 3 that a server sees. Machines can have disks in them.
    package func others(seenBy server: ServerID, _ state: PoolView, _ volumes: any VolumePort) async throws(VolumeError) -> [OracleSurvey] {
        guard OracleStore.isFound(in: files) else { return [] }
        var others: [OracleSurvey] = []
        for other in state.repositories where other.id != repository.id && other.place.kind.hasFiles {
            // A server reports a new repository only after some seconds, so it also tries those that it has not reported.
            do throws(VolumeError) {
                let texts = try await volumes.texts(of: [OracleRepository.identityFile], in: other.place)
                guard OracleStore.isPossible(at: other.place.location, identity: texts[OracleRepository.identityFile]) else { continue }
                others.append(try await OracleSurvey(of: other, volumes.survey(of: other.place), volumes))
            } catch {
                if state.servers(seeing: other).contains(where: { $0.id == server }) { throw error }
            }
        }
        return others
    }

    package func store(with present: OracleRepository.Present) -> OracleStore {
        OracleStore(
            name: repository.name.text, location: repository.place.location, files: files, texts: texts, labels: labels, present: present)
    }

    /// The names are only a help, so a damaged file has none.
    private var labels: [String: String] {
        guard let text = texts[OracleStore.labelFile] else { return [:] }
        do { return try JSONDecoder().decode([String: Label].self, from: Data(text.utf8)).compactMapValues(\.name) } catch { return [:] }
    }
}
