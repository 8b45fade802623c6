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
        var parts = [Message.serverReportsFacts(server: server.name, processors: facts.processors, memory: facts.capacity) as Message]
        if missing > .zero {
            parts.append(.memoryOvercommitted(memory: reserved.memory, missing: missing))
        } else if former > .zero {
            parts.append(.memorySufficient)
        }
        if let time = facts.slowWriteTime {
            parts.append(.slowWrites(milliseconds: time.wholeNanoseconds / 1_000_000))
        }
        note(
            entry, .server, server.name.text, .serverFacts,
            .sequence(parts))
    }
}
