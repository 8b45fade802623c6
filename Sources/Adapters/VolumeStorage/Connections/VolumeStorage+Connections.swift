package import PoolModel

extension VolumeStorage {
    package func keepConnected(_ connections: [StorageConnection]) { self.connections.keep(connections) }

    package func connect(_ connection: StorageConnection) async throws(ConnectionFailure) { try await connections.connect(connection) }

    package func connectionFacts() -> ConnectionFacts {
        ConnectionFacts(initiator: ISCSIInitiator.name(settings), reports: connections.reports)
    }

    package func trial(of source: StorageSource, at folder: String?) async throws(ConnectionFailure) -> StorageOffer {
        try await connections.search(source) { (connector) throws(ConnectionFailure) in try connector.trial(of: source, at: folder) }
    }

    package func scan(_ source: StorageSource) async throws(ConnectionFailure) -> [StorageOffer] {
        try await connections.search(source) { (connector) throws(ConnectionFailure) in try connector.scan(source) }
    }
}
