import APIDocuments

/// Shows what the agent reports about a connection. The agent tries it every few seconds, with its clients, daemons and paths.
enum ConnectionCheck {
    static func result(of server: String, to address: String, among connections: [StorageConnectionDocument]) -> CheckResult {
        guard let own = connections.first(where: { $0.server == server }) else {
            return .skipped(.storage, "The agent has not reported a connection to \(address).")
        }
        guard own.fault == nil else { return .failed(.connectionFaulty, "The server cannot connect to \(address).", fix: own.cause) }
        let paths = own.paths ?? 0
        if let expected = own.expectedPaths, paths < expected {
            return .failed(.connectionFaulty, "The server has only \(paths) of \(expected) paths to \(address).")
        }
        return .passed(.storage, "The server is connected to \(address).")
    }
}
