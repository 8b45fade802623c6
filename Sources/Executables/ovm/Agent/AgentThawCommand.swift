import ArgumentParser
import LeaseDevices
import Leases
import ServerEnvironment

/// `ovm agent thaw`
struct AgentThawCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "thaw", abstract: "Let the frozen virtual machines of this server run again, without a master.",
        discussion: """
            Frozen virtual machines run again by themselves when the master or the storage is back. Run this command as root if they do \
            not. It needs no agent. It refuses if this server has seen that the pool has fenced it.

            Make sure first that no other server runs these virtual machines. Keep the agents of the other servers stopped until this \
            server reaches them or the storage again. They would otherwise start the virtual machines too, which destroys their disks.

              ovm agent thaw
              ovm agent thaw --yes charlie
            """)

    @Option(help: "The data directory of the agent.", completion: .directory)
    var data = DataDirectory.standardPath
    @Option(help: ArgumentHelp("Confirm with this server's name, and skip the prompt.", valueName: "name"))
    var yes: String?

    func run() throws {
        let directory = DataDirectory(data)
        let configuration: AgentConfiguration
        do { configuration = try AgentConfiguration(directory) } catch { throw Refusal.exit(with: error) }
        let folder = HolderFolder(directory, hypervisor: configuration.hypervisor)
        guard try isFrozen(ThawLink(folder: folder)?.nextStatus()) else { return print("No virtual machine of this server is frozen.") }
        try confirm(configuration.name)
        _ = try isFrozen(ThawLink(folder: folder)?.thaw())
        print("The virtual machines of this server run again. Keep the other agents stopped until it reaches them or the storage.")
    }

    /// Ends the command if the holder is silent or knows of a fence.
    private func isFrozen(_ status: HolderStatus?) throws -> Bool {
        guard let status else {
            Console.complain("The lease holder does not answer. Run this command as root, and look at `journalctl -u ovm-lease-holder`.")
            throw ExitCode.failure
        }
        guard status.isFrozen, status.hasSeenFence else { return status.isFrozen }
        Console.complain(
            """
            The pool has begun to fence this server, so other servers may run its virtual machines. They stay frozen here. Connect this \
            server to the pool again. `ovm vm ls` on another server shows where they run.
            """)
        throw ExitCode.failure
    }

    private func confirm(_ name: String) throws {
        Console.note(
            """
            This server cannot tell whether the pool has started its virtual machines elsewhere. A virtual machine that runs twice \
            destroys its disks. Go on only if you have seen that no other server runs them. Keep the agents of the other servers \
            stopped until this server reaches them or the storage again.

            """)
        guard yes ?? Console.answer(to: "To thaw the virtual machines, type the name of this server: ") != name else { return }
        Console.complain("Nothing was changed. To thaw the virtual machines, repeat the command with `--yes \(name)`.")
        throw ExitCode.failure
    }
}
