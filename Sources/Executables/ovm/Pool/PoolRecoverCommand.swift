import AgentPorts
import ArgumentParser
import NIOPosix
import PoolSetup
import ServerEnvironment
import SQLiteStorage
import WireFormat

/// `ovm pool recover`
struct PoolRecoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Recover a pool that has lost its majority, using only this server.",
        discussion: """
            Use this command only if a majority of the voting servers (those that elect the master) will never return. You lose any \
            changes that were stored only on those servers.
            1. Stop the agent on each surviving server.
            2. Run this command on each surviving server, and press Enter at the prompt to cancel. Note the two numbers that show where \
            the server's log ends: term and index.
            3. Choose the server with the highest term. If the terms are equal, choose the highest index.
            4. Switch all other servers off. Otherwise a virtual machine can run twice, which destroys its disks.
            5. Run the command on the chosen server, and enter the name of the pool. If another voting server still answers, the command \
            changes nothing.
            Afterwards, run `ovm server declare-dead` and `ovm server remove` for each of the other servers. To use such a server again, \
            boot it, move its folder /var/lib/ovm away, and run `ovm pool join` there.

              systemctl disable --now ovm-agent
              ovm pool recover --reason "fire in room 2"
              ovm pool recover --yes hospital
            """)

    @Option(help: "The data directory.", completion: .directory)
    var data = DataDirectory.standardPath

    @Option(help: ArgumentHelp("Confirm with the pool's name, and skip the prompt.", valueName: "pool"))
    var yes: String?

    @OptionGroup var reason: ReasonOption

    @Flag(help: "Do not start the agent; print the command that starts it.")
    var noStart = false

    func run() async throws {
        let directory = DataDirectory(data)
        do {
            let recovery = try PoolRecover(directory: directory, decoder: WireSnapshotCoding()) { path throws(StorageError) in
                try SQLitePoolStorage(path: path, coding: WireEntryCoding())
            }
            do {
                try await recovery.requireSilence(MultiThreadedEventLoopGroup.singleton)
                try confirm(recovery)
                try await recovery.run(reason: reason.reason ?? "")
            } catch {
                recovery.close()
                throw error
            }
            recovery.close()
            print(recovery.result)
        } catch let code as ExitCode {
            throw code
        } catch {
            throw Refusal.exit(with: error)
        }
        try start(directory)
    }

    /// Shows what may be lost, and lets the operator type the pool's name.
    private func confirm(_ recovery: PoolRecover) throws {
        if yes == recovery.poolName { return }
        Console.note(recovery.facts)
        guard yes == nil, Console.answer(to: PoolRecover.question) == recovery.poolName else {
            Console.complain(recovery.unconfirmed)
            throw ExitCode(1)
        }
    }

    private func start(_ directory: DataDirectory) throws {
        do {
            try AgentStarter(directory, try AgentConfiguration(directory).hypervisor).start(unlessAsked: noStart)
        } catch {
            throw Refusal.exit(with: error)
        }
    }
}
