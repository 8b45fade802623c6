package import APIDocuments

extension PoolClient {
    /// All repositories, by name.
    package func repositories() async throws(ClientError) -> Page<RepositoryDocument> { try await readAll(API.listRepositories) }

    package func repository(_ name: String) async throws(ClientError) -> RepositoryDocument { try await call(API.showRepository, name) }

    /// Every file of a repository, also those that the pool does not know.
    package func files(of name: String) async throws(ClientError) -> Page<StoredFileDocument> { try await readAll(API.listFiles, name) }

    /// Takes over objects of a repository. Repeat this until none remain.
    package func adoptRepository(_ name: String, _ request: AdoptRepositoryRequest) async throws(ClientError) -> AdoptionDocument {
        try await call(API.adoptRepository, name, body: request)
    }

    package func addRepository(_ request: CreateRepositoryRequest) async throws(ClientError) -> RepositoryDocument {
        try await call(API.createRepository, body: request)
    }

    package func renameRepository(_ name: String, to new: String) async throws(ClientError) -> RepositoryDocument {
        try await changeRepository(name, ChangeRepositoryRequest(name: new))
    }

    package func changeRepository(_ name: String, _ request: ChangeRepositoryRequest) async throws(ClientError) -> RepositoryDocument {
        try await call(API.changeRepository, name, body: request)
    }

    /// The deleted volumes of one repository, or of all that a server sees. The newest come first.
    package func bin(of name: String?) async throws(ClientError) -> BinDocument {
        var names = name.map { [$0] } ?? []
        if name == nil { names = try await repositories().elements.filter { $0.status == "ready" }.map(\.name) }
        var volumes: [DeletedVolumeDocument] = []
        for name in names { volumes += try await call(API.listBin, name).volumes }
        return BinDocument(volumes: volumes.sorted { $0.deletedAt > $1.deletedAt })
    }

    /// - Returns: a document with the task that does it.
    package func emptyBin(of name: String) async throws(ClientError) -> DoneDocument { try await call(API.emptyBin, name) }

    /// Takes a repository out of the pool. Its files stay.
    package func removeRepository(_ name: String) async throws(ClientError) -> DoneDocument { try await call(API.removeRepository, name) }
}
