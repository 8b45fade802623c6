import Placement
package import PoolModel

// Compares the resources of a server with its reservations.
extension PoolState {
    /// The memory reserved on a server beyond what it has for virtual machines. Zero if the memory suffices or is unknown.
    ///
    /// Starts and resizes never cause this. It happens only if a server loses memory while machines run there.
    package func overcommittedMemory(on id: ServerID) -> Mebibytes {
        guard let facts = servers[id]?.facts else { return .zero }
        return reservations(on: id).memory - facts.capacity
    }

    /// Adds an event with the server's resources. The event says whether they suffice for the reservations.
    ///
    /// - Parameter former: the missing memory before the change.
    mutating func noteFacts(of server: Server, _ facts: ServerFacts, _ former: Mebibytes, _ entry: PoolEntry) {
        let reserved = reservations(on: server.id)
        let missing = overcommittedMemory(on: server.id)
        var consequence = ""
        if missing > .zero {
            consequence = """
                 Its virtual machines need \(reserved.memory), which is \(missing) more than is available. They keep running, but no \
                others can start on the server until memory is free.
                """
        } else if former > .zero {
            consequence = " The server is no longer short of memory."
        }
        if let time = facts.slowWriteTime {
            let milliseconds = time.wholeNanoseconds / 1_000_000
            let duration = milliseconds < 10_000 ? "\(milliseconds) ms" : "\(milliseconds / 1_000) s"
            consequence += " Warning: a write to the agent's data directory takes \(duration), which is slow."
        }
        note(
            entry, .server, server.name.text, .serverFacts,
            "Server \(server.name) reports \(facts.processors) CPUs and \(facts.capacity) of memory for virtual machines.\(consequence)")
    }
}
