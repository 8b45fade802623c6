import PoolModel

/// Connects this server to the storage of one protocol. All functions but `remember` block, and each can be repeated.
protocol StorageConnector: Sendable {
    /// Tells the engines the source of a location, before the first `connect`.
    func remember(_ connection: StorageConnection)

    /// Makes, checks or repairs a connection. It is called every few seconds, and never twice at once for one location.
    func connect(_ connection: StorageConnection) throws(ConnectionFailure) -> ConnectionReport

    /// Ends a connection, whose source may lack the secret. It fails while the storage is in use, and deletes no data.
    func disconnect(_ connection: StorageConnection) throws(ConnectionFailure)

    /// See `StorageConnectionPort`.
    func trial(of source: StorageSource, at folder: String?) throws(ConnectionFailure) -> StorageOffer

    func scan(_ source: StorageSource) throws(ConnectionFailure) -> [StorageOffer]
}

/// Block storage with its connections. It lives as long as the agent, and an engine only for one call.
protocol StorageDriver: StorageConnector {
    func engine(for place: RepositoryPlace) -> any StorageEngine
}
