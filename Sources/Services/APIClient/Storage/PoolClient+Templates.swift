package import APIDocuments

extension PoolClient {
    /// All templates, by name.
    package func templates() async throws(ClientError) -> Page<TemplateDocument> { try await readAll(API.listTemplates) }

    /// A template with its configuration.
    package func template(_ name: String) async throws(ClientError) -> TemplateDocument { try await call(API.showTemplate, name) }

    /// Creates a template. Its document has the task that makes the disks.
    package func createTemplate(_ request: CreateTemplateRequest) async throws(ClientError) -> TemplateDocument {
        try await call(API.createTemplate, body: request)
    }

    package func approveTemplate(_ name: String, _ isApproved: Bool) async throws(ClientError) -> TemplateDocument {
        try await call(API.changeTemplate, name, body: ChangeTemplateRequest(approved: isApproved))
    }

    package func changeTemplate(_ name: String, _ request: ChangeTemplateRequest, expected: UInt64? = nil) async throws(ClientError)
        -> TemplateDocument
    {
        try await call(API.changeTemplate, name, body: request, expected: expected)
    }

    /// - Returns: a document with the task that deletes the disks.
    package func deleteTemplate(_ name: String) async throws(ClientError) -> DoneDocument { try await call(API.deleteTemplate, name) }

    package func importMachine(_ request: ImportMachineRequest) async throws(ClientError) -> ImportDocument {
        try await call(API.importMachine, body: request)
    }

    /// Clones a virtual machine with its disks.
    package func cloneMachine(_ name: String, _ request: CloneMachineRequest) async throws(ClientError) -> MachineCreatedDocument {
        try await call(API.cloneMachine, name, body: request)
    }
}
