import AgentCore
import AgentPorts
import ArgumentParser
import Leases
import NIOPosix
import PoolModel
import PoolSetup
import ServerEnvironment
import SQLiteStorage
import WireFormat

/// `ovm pool recover`
struct PoolRecoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Rebuild the pool from this server if too many servers are permanently lost.",
        discussion: """
            Some servers of the pool have a vote, and these elect the master. Use this command only if at least half of the voting servers \
            are permanently lost, such as 2 of 3, or 2 of 4. Any changes that were stored only on the lost servers are gone.

            1. Stop the agent on each surviving server: `systemctl disable --now ovm-agent`.

            2. Find out which server has the newest data. On each surviving server, run `ovm pool recover` and note the numbers `term` and \
            `index`. Then cancel the command: leave the prompt empty and press Enter.

            3. Choose the server with the highest term. If several servers have that term, choose the server with the highest index.

            4. Switch off every server except the chosen one, even those that still work. Otherwise a virtual machine could run on two \
            servers at once, which corrupts its disks.

            5. Run `ovm pool recover` on the chosen server, and type the pool's name at the prompt. The command refuses if it can still \
            reach another server, or if another server still writes to the shared storage. If this server has frozen its virtual \
            machines, reboot it first. After the recovery, the command starts the agent, or prints how to start it.

            6. Run `ovm server declare-dead` and `ovm server delete` for every server except the chosen one. Until all are declared \
            dead, the pool starts no virtual machine by itself.

            To add a removed server again, boot it and move its old data aside: `mv /var/lib/ovm /var/lib/ovm.old`. Then run `ovm pool \
            join` there.

              ovm pool recover --reason "fire in room 2"
              ovm pool recover --yes hospital    # no prompt; the pool is named hospital
            """)

    @Option(help: "The data directory.", completion: .directory)
    var data = DataDirectory.standardPath

    @Option(help: ArgumentHelp("Confirm with the pool's name, and skip the prompt.", valueName: "pool"))
    var yes: String?

    @OptionGroup var reason: ReasonOption

    @Flag(help: "Recover even if the shared storage shows that a lost server had newer data.")
    var acceptOldData = false

    @Flag(help: "Do not start the agent; print the command that starts it.")
    var noStart = false

    func run() async throws {
        let directory = DataDirectory(data)
        do {
            let recovery = try PoolRecover(directory: directory, coder: WirePoolCoding()) { path throws(LogStoreError) in
                try SQLitePoolStorage(path: path, coding: WireEntryCoding())
            }
            do {
                try await recovery.requireSilence(MultiThreadedEventLoopGroup.singleton)
                try confirm(recovery)
                // The operator compares the data of the survivors while they are on. So their beats count only after the confirmation.
                let leases = try AgentLeases(recovery.configuration, directory)
                try await checkSlots(for: recovery.recovery, generation: recovery.configuration.poolGeneration, leases)
                if await leases.holderStatus()?.isFrozen == true { throw PoolRecoveryRefusal.frozen }
                try await recovery.run(reason: reason.reason ?? "")
            } catch {
                recovery.close()
                throw error
            }
            recovery.close()
            print(recovery.result)
        } catch let code as ExitCode {
            throw code
        } catch let refusal as PoolRecoveryRefusal {
            throw Refusal.exit(with: SetupError.refused(refusal.message))
        } catch {
            throw Refusal.exit(with: error)
        }
        try start(directory)
    }

    /// Watches the slots for one lease (hazard B21). Slots that cannot be read prove nothing, because the storage may be lost too.
    private func checkSlots(for recovery: PoolRecovery, generation: PoolGeneration, _ leases: AgentLeases) async throws {
        guard let terms = recovery.leaseTerms, let place = terms.slots else { return }
        let lease = terms.timing.lease
        Console.note("Checking for \(lease.components.seconds) s whether other servers write to \(place.path).\n")
        var last = await leases.read(place, within: lease)
        if let first = last {
            let end = ContinuousClock.now + lease
            while ContinuousClock.now < end {
                try await Task.sleep(for: LeaseTiming.interval)
                last = await leases.read(place, within: lease)
                try recovery.requireNoBeats(between: first, and: last ?? [])
            }
            if !acceptOldData { try recovery.requireNewestData(by: first, generation: generation) }
        }
        guard last == nil else { return }
        Console.note(
            "This server cannot read \(place.path). See for yourself that the other servers are off before you declare them dead.\n")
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
