package import APIDocuments

extension PoolClient {
    package func groups() async throws(ClientError) -> Page<GroupDocument> { try await readAll(API.listGroups) }

    package func group(_ name: String) async throws(ClientError) -> GroupDocument { try await call(API.showGroup, name) }

    package func createGroup(_ request: CreateGroupRequest) async throws(ClientError) -> GroupDocument {
        try await call(API.createGroup, body: request)
    }

    package func changeGroup(_ name: String, _ request: ChangeGroupRequest, expected: UInt64? = nil) async throws(ClientError)
        -> GroupDocument
    {
        try await call(API.changeGroup, name, body: request, expected: expected)
    }

    package func deleteGroup(_ name: String) async throws(ClientError) { _ = try await call(API.deleteGroup, name) }

    /// Gives a virtual machine another owner or another group.
    package func assignMachine(_ name: String, _ request: AssignMachineRequest) async throws(ClientError) -> MachineDocument {
        try await call(API.assignMachine, name, body: request)
    }
}
