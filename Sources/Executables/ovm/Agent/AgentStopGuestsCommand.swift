import AgentCore
import AgentPorts
import AgentRuntime
import ArgumentParser
import Glibc
import LeaseDevices
import Leases
import Logging
import PoolModel
import ServerEnvironment
import SimulatedHost
import SQLiteStorage
import WireFormat
import XenAdapter

/// `ovm agent stop-guests`, which systemd runs when the server goes down.
struct AgentStopGuestsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop-guests",
        abstract: "Shut down all guests of this server, before the server goes down.",
        discussion: """
            The unit ovm-guests.service runs this command at each reboot and power-off, after the agent has stopped. To stop virtual \
            machines on a server that stays up, use `ovm vm stop` instead.

            The guests shut down in reverse start order. Domains that the pool did not create come last. The guests of one order have \
            180 s, or the time that `shutdownSeconds` in agent.json sets. Then their power is cut.

            The pool starts the virtual machines again after the next boot of this server. That works only if no agent runs here until \
            then. An agent would report them as off, and you would have to start them with `ovm vm start`.

            Exit status 0: all guests have shut down.
            Exit status 1: a guest has lost its power, or is left.

              systemctl stop ovm-agent
              ovm agent stop-guests
              reboot
            """)

    @Option(help: "The data directory of the agent.", completion: .directory)
    var data = DataDirectory.standardPath

    @Flag(help: "Also shut the guests down if the agent runs or its data cannot be read. They then shut down all at once.")
    var force = false

    func run() async throws {
        LoggingSystem.bootstrap { AgentLogHandler(label: $0, level: .warning) }
        let directory = DataDirectory(data)
        let isOrderly: Bool
        do {
            let configuration = try unlessForced { try AgentConfiguration(directory) }
            // The lock keeps an agent from starting. It would report the guests as off, and the pool would not start them again.
            let lock = try unlessForced { try directory.lock() }
            defer { withExtendedLifetime(lock) {} }
            var guests: [DomainOwnership: ServerShutdown.Guest]?
            if let configuration, lock != nil { guests = try unlessForced { try Self.guests(in: directory, configuration) } }
            let hypervisor: any HypervisorPort =
                switch configuration?.hypervisor ?? .xen {
                case .simulated: try await SimulatedHypervisor.connect(socketPath: directory.simulatedSocket)
                case .witness: WitnessHost()
                case .xen: try XenHypervisor(storageRoots: [], isServerGoingDown: true)
                }
            isOrderly = await GuestStopper(hypervisor: hypervisor, clock: SystemClock(), report: Self.report).run(
                guests: guests ?? [:], timeout: configuration?.shutdownSeconds.map { .seconds($0) } ?? ServerShutdown.standardTimeout)
            if let guests { Self.leaveNote(of: Array(guests.keys), in: directory) }
        } catch {
            throw Refusal.exit(with: error)
        }
        guard isOrderly else { throw ExitCode.failure }
        Self.report("All guests of this server are off.")
    }

    private func unlessForced<Value>(_ read: () throws -> Value) throws -> Value? {
        do { return try read() } catch {
            guard force else { throw error }
            Self.report("The start order is unknown, so the guests shut down together. \(Refusal.sentence(for: error))")
            return nil
        }
    }

    private static func guests(
        in directory: DataDirectory, _ configuration: AgentConfiguration
    ) throws -> [DomainOwnership: ServerShutdown.Guest] {
        let storage = try SQLitePoolStorage(path: directory.databaseFile, coding: WireEntryCoding())
        defer { storage.close() }
        var stored = StoredPool(decoder: WireStateSnapshotCoding(), entriesInMemory: 1)
        try storage.load(into: &stored)
        let guests = stored.guests(on: ServerID(configuration.server))
        // An unpause would take a pause of the holder away, and another server may run the machine by now (fencing: freeze).
        let holder = ThawLink(folder: HolderFolder(directory, hypervisor: configuration.hypervisor))?.nextStatus()
        return holder?.isFrozen == true ? guests.mapValues { ServerShutdown.Guest(startOrder: $0.startOrder) } : guests
    }

    private static func leaveNote(of placements: [DomainOwnership], in directory: DataDirectory) {
        do { try StoppedGuests(directory: directory).write(placements) } catch {
            report("An agent that starts before the next boot will report the guests as failed. \(error.message)")
        }
    }

    /// Prints at once, because the server may lose its power before the program ends.
    @Sendable private static func report(_ sentence: String) {
        print(sentence)
        fflush(nil)
    }
}
