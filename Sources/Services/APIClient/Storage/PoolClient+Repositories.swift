package import APIDocuments
import NIOHTTP1

extension PoolClient {
    /// All repositories, by name.
    package func repositories() async throws(ClientError) -> RepositoryListDocument {
        try await readAll(RepositoryListDocument.self, "/v1/repositories")
    }

    package func repository(_ name: String) async throws(ClientError) -> RepositoryDocument {
        try await read(RepositoryDocument.self, Self.path(ofRepository: name))
    }

    /// Every file of a repository, also those that the pool does not know.
    package func files(of name: String) async throws(ClientError) -> StoredFileListDocument {
        try await readAll(StoredFileListDocument.self, Self.path(ofRepository: name) + "/files")
    }

    /// Takes over objects of a repository. Repeat this until none remain.
    package func adoptRepository(_ name: String, _ request: AdoptRepositoryRequest) async throws(ClientError) -> AdoptionDocument {
        try await write(AdoptionDocument.self, .POST, Self.path(ofRepository: name) + "/adopt", request)
    }

    package func addRepository(_ request: CreateRepositoryRequest) async throws(ClientError) -> RepositoryDocument {
        try await write(RepositoryDocument.self, .POST, "/v1/repositories", request)
    }

    package func renameRepository(_ name: String, to new: String) async throws(ClientError) -> RepositoryDocument {
        try await changeRepository(name, ChangeRepositoryRequest(name: new))
    }

    package func changeRepository(_ name: String, _ request: ChangeRepositoryRequest) async throws(ClientError) -> RepositoryDocument {
        try await write(RepositoryDocument.self, .PATCH, Self.path(ofRepository: name), request)
    }

    /// The deleted volumes of one repository, or of all that a server sees. The newest come first.
    package func bin(of name: String?) async throws(ClientError) -> BinDocument {
        var names = name.map { [$0] } ?? []
        if name == nil { names = try await repositories().repositories.filter { $0.status == "ready" }.map(\.name) }
        var volumes: [DeletedVolumeDocument] = []
        for name in names { volumes += try await read(BinDocument.self, Self.path(ofRepository: name) + "/bin").volumes }
        return BinDocument(volumes: volumes.sorted { $0.deletedAt > $1.deletedAt })
    }

    /// - Returns: a document with the task that does it.
    package func emptyBin(of name: String) async throws(ClientError) -> DoneDocument {
        try await write(DoneDocument.self, .DELETE, Self.path(ofRepository: name) + "/bin")
    }

    /// Takes a repository out of the pool. Its files stay.
    package func removeRepository(_ name: String) async throws(ClientError) -> DoneDocument {
        try await write(DoneDocument.self, .DELETE, Self.path(ofRepository: name))
    }

    private static func path(ofRepository name: String) -> String { "/v1/repositories/\(PercentText.encode(name))" }
}
