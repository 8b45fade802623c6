package import APIDocuments
import NIOHTTP1

extension PoolClient {
    /// All virtual machines, by name.
    package func machines() async throws(ClientError) -> Page<MachineDocument> { try await readAll(API.listMachines) }

    /// A virtual machine with its configuration.
    package func machine(_ name: String) async throws(ClientError) -> MachineDocument { try await call(API.showMachine, name) }

    package func createMachine(_ request: CreateMachineRequest) async throws(ClientError) -> MachineCreatedDocument {
        try await call(API.createMachine, body: request)
    }

    /// Changes a virtual machine.
    ///
    /// - Returns: the virtual machine, and the task that resizes it if it runs.
    package func changeMachine(
        _ name: String, _ request: ChangeMachineRequest, expected: UInt64? = nil
    ) async throws(ClientError) -> (machine: MachineDocument, task: UInt64?) {
        try await change(API.changeMachine, name, body: request, expected: expected)
    }

    func change(
        _ endpoint: Endpoint<NoBody, MachineDocument>, _ values: String..., query: APIQuery = [:]
    ) async throws(ClientError) -> ChangedMachine {
        Self.changed(try await send(endpoint.operation, to: endpoint.operation.target(values, query: query)))
    }

    func change<Request: Encodable>(
        _ endpoint: Endpoint<Request, MachineDocument>, _ values: String..., query: APIQuery = [:], body: Request, expected: UInt64? = nil
    ) async throws(ClientError) -> ChangedMachine {
        let target = endpoint.operation.target(values, query: query)
        return Self.changed(try await send(endpoint.operation, to: target, body: try Self.encode(body), expected: expected))
    }

    private static func changed(_ answer: (document: MachineDocument, response: ClientResponse)) -> ChangedMachine {
        let (machine, response) = answer
        // The virtual machine may have an unrelated task. Only the status 202 means that this change started one.
        guard response.status == 202 else { return (machine, nil) }
        return (machine, response.headers.first(name: "Location")?.split(separator: "/").last.flatMap { UInt64($0) })
    }

    /// - Parameter withDisks: also deletes the volumes that no other virtual machine and no template has.
    /// - Returns: a document with the task that deletes the disks.
    @discardableResult
    package func deleteMachine(_ name: String, withDisks: Bool = false) async throws(ClientError) -> DoneDocument {
        try await call(API.deleteMachine, name, query: ["disks": withDisks ? "true" : nil])
    }

    package func startMachine(_ name: String) async throws(ClientError) -> TaskDocument { try await call(API.startMachine, name).task }

    /// - Parameters:
    ///   - force: destroys the domain without asking the guest, unless there is a timeout.
    ///   - timeoutSeconds: asks the guest, and destroys the domain if it still runs after this time.
    package func stopMachine(_ name: String, force: Bool = false, timeoutSeconds: Int? = nil) async throws(ClientError) -> TaskDocument {
        try await call(API.stopMachine, name, body: StopMachineRequest(force: force, timeoutSeconds: timeoutSeconds)).task
    }

    /// Stops the virtual machine as `stopMachine` does, then starts it on the same server.
    package func rebootMachine(_ name: String, force: Bool = false, timeoutSeconds: Int? = nil) async throws(ClientError) -> TaskDocument {
        try await call(API.rebootMachine, name, body: StopMachineRequest(force: force, timeoutSeconds: timeoutSeconds)).task
    }

    package func pauseMachine(_ name: String) async throws(ClientError) -> TaskDocument { try await call(API.pauseMachine, name).task }

    package func unpauseMachine(_ name: String) async throws(ClientError) -> TaskDocument { try await call(API.unpauseMachine, name).task }

    package func suspendMachine(_ name: String) async throws(ClientError) -> TaskDocument { try await call(API.suspendMachine, name).task }

    package func resumeMachine(_ name: String) async throws(ClientError) -> TaskDocument {
        try await call(API.resumeMachine, name).task
    }

    /// - Parameters:
    ///   - server: the target server; nil to choose the best one.
    ///   - bandwidthMiB: the maximum bandwidth in MiB/s.
    package func migrateMachine(
        _ name: String, to server: String?, repository: String? = nil, bandwidthMiB: Int?, maxPauseMilliseconds: Int? = nil
    ) async throws(ClientError) -> TaskDocument {
        let request: MigrateMachineRequest = MigrateMachineRequest(
            server: server, repository: repository, bandwidthMiB: bandwidthMiB, maxPauseMilliseconds: maxPauseMilliseconds)
        return try await call(API.migrateMachine, name, body: request).task
    }

    /// Checks whether a virtual machine can migrate, and returns the obstacles.
    package func checkMigration(of name: String, to server: String?, repository: String? = nil) async throws(ClientError)
        -> MigrationCheckDocument
    {
        try await call(API.checkMigration, name, query: ["server": server, "repository": repository])
    }

    package func resetMachineStatus(_ name: String) async throws(ClientError) -> MachineDocument {
        try await call(API.resetMachineStatus, name)
    }

    /// Locks a virtual machine, so that nobody stops, changes or deletes it, or unlocks it.
    package func changeLock(_ name: String, isOn: Bool) async throws(ClientError) -> MachineDocument {
        try await call(isOn ? API.lockMachine : API.unlockMachine, name)
    }

    /// The tags whose key begins with `prefix`, by key.
    package func tags(of name: String, prefix: String? = nil) async throws(ClientError) -> TagListDocument {
        try await readAll(API.listTags, name, query: ["prefix": prefix])
    }

    package func tag(_ key: String, of name: String) async throws(ClientError) -> TagDocument { try await call(API.showTag, name, key) }

    package func putTag(_ key: String, _ value: String, on name: String) async throws(ClientError) -> TagDocument {
        try await call(API.putTag, name, key, body: value)
    }

    package func deleteTag(_ key: String, of name: String) async throws(ClientError) { _ = try await call(API.deleteTag, name, key) }
}
