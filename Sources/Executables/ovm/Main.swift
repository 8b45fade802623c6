import ArgumentParser
import CCommit
import OpenSSLTransport
import VolumeStorage

/// The `ovm` program: agent, pool commands and client.
@main
struct OVM: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ovm",
        abstract: "Manage a pool of Xen servers.",
        discussion: """
              First server:     ovm pool bootstrap --name POOL
              Other servers:    ovm pool join  # with a token from `ovm pool token create`
              Try it out here:  ovm pool demo  # real agents, simulated Xen

            `ovm manual` also describes the commands for the services of a server, such as `ovm agent`.
            """,
        version: ProgramVersion.withCommit,
        subcommands: [
            PoolCommand.self, ServerCommand.self, VirtualMachineCommand.self, StorageCommand.self, DiskCommand.self, ISOCommand.self,
            TemplateCommand.self, NetworkCommands.self, PassthroughCommands.self,
            SnapshotCommand.self, BackupCommands.self, RuleCommand.self, AccountCommand.self,
            GroupCommand.self, LoginCommand.self, LogoutCommand.self, TaskCommand.self, EventCommand.self, AlertCommands.self,
            AgentCommand.self,
            LeaseHolderCommand.self, DoctorCommand.self, SimulateCommand.self, SimulatedHostCommand.self, ManualCommand.self,
            RehearsalPlayCommand.self,
        ])

    /// Runs the program. Wrong usage ends with status 2, as in shells.
    static func main() async {
        // Only the agent runs this command, so the parser and the help do not know it.
        if Array(CommandLine.arguments.dropFirst()) == [CephProgram.name] { CephProgram.run() }
        OpenSSLLibrary.disableCleanupAtExit()
        await runAsProgram()
    }
}

/// The program's version, which `--version` prints and agents announce.
enum ProgramVersion {
    static let text = "0.2.0-dev"
    /// For example `0.1.0 (commit 0123456789ab)`. Scripts take the first word.
    static let withCommit = "\(text) (commit \(String(cString: ovm_commit())))"
    /// The date of the version, for the manual page.
    static let date = "2027-01-05"
}

/// `ovm pool`
struct PoolCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pool", abstract: "Create, join, show and configure a server pool.",
        subcommands: [
            PoolBootstrapCommand.self, PoolJoinCommand.self, PoolRecoverCommand.self, PoolRestoreCommand.self, PoolTokenCommand.self,
            PoolAuthorityCommand.self, PoolCertificateCommand.self, PoolSecretsCommand.self, PoolStatusCommand.self, PoolMasterCommand.self,
            PoolUpdateCommand.self, PoolRebootCommand.self, PoolMetricsCommand.self, PoolSettingsCommand.self, PoolSetCommand.self,
            PoolCapacityCommand.self, PoolBalanceCommand.self, PoolRehearseCommand.self, PoolSelfTestCommand.self,
            PoolShowCommand.self, PoolDiffCommand.self, PoolDemoCommand.self,
        ])
}

/// `ovm agent`
struct AgentCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agent", abstract: "Run this server's agent, or shut down its guests.", shouldDisplay: false,
        subcommands: [AgentRunCommand.self, AgentSetAddressCommand.self, AgentStopGuestsCommand.self, AgentThawCommand.self])
}
