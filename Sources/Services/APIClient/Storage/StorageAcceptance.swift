package import APIDocuments

extension PoolClient {
    /// Lets a repository continue with the storage that a server sees, and waits until that server has marked it.
    package func acceptStorage(of name: String, on server: String?) async throws(ClientError) -> AcceptedStorageDocument {
        let accepted: AcceptedStorageDocument = try await call(API.acceptStorage, name, body: AcceptStorageRequest(server: server))
        guard let holder = accepted.copy?.server else { return accepted }
        let end: ContinuousClock.Instant = .now + .seconds(30)
        while let copy = try await repository(name).oldCopies?.first(where: { $0.server == holder }) {
            guard copy.isAccepted, ContinuousClock.now < end else {
                throw .taskFailed(
                    cause: """
                        Server \(holder) has not written its mark into the copy of repository "\(name)". Check that the copy is writable, \
                        that a `.ovm-marks` there is a regular file, \
                        and that no machine runs on other storage of the repository. Then repeat the command.
                        """)
            }
            do { try await Task.sleep(for: .milliseconds(200)) } catch { break }
        }
        // The other servers with this copy find the mark within seconds. Starts before that would all go to one server.
        for _ in 0..<25 {
            guard try await repository(name).oldCopies?.contains(where: { $0.writtenAt == accepted.copy?.writtenAt }) == true else { break }
            do { try await Task.sleep(for: .milliseconds(200)) } catch { break }
        }
        return accepted
    }
}

extension RepositoryText {
    /// The message after an acceptance.
    package static func sentence(of accepted: AcceptedStorageDocument) -> String {
        let name: String = accepted.repository
        guard let copy = accepted.copy else {
            guard !accepted.machines.isEmpty else {
                return TextTable.printable(
                    "Repository \"\(name)\" continues with this storage. It has the last mark that the pool has recorded.")
            }
            let machines: String = accepted.machines.joined(separator: ", ")
            return TextTable.printable("Repository \"\(name)\" keeps its present storage. It may lack the last writes of: \(machines).")
        }
        let age: String? = accepted.ageSeconds.map { seconds in
            let unit: Int64 = [3_600, 60].first { seconds >= 2 * $0 } ?? 1
            return "The copy is \(QuantityText.duration(seconds: seconds / unit * unit)) old: \(lastWrite(to: copy))."
        }
        return TextTable.printable(
            """
            Repository "\(name)" continues with the copy that server \(copy.server) sees. \
            \(age ?? "The age of the copy is unknown.") Look for disks that it lacks: `ovm storage check \(name)`.
            """)
    }

    static func lastWrite(to copy: OldCopyDocument) -> String {
        copy.writtenAt.map { "its last mark is from \(QuantityText.time($0))" } ?? "its age is unknown"
    }
}

extension AcceptedStorageDocument: NamedDocument {
    package var names: [String] { [repository] }
}
