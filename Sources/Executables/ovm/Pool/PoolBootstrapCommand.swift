import AgentPorts
import ArgumentParser
import PoolModel
import PoolSetup
import RaftCore
import ServerEnvironment
import SimulatedHost
import SQLiteStorage
import WireFormat
import XenAdapter

/// The common options of bootstrap and join.
struct ServerOptions: ParsableArguments {
    @Option(help: "This server's name in the pool (default: the host name).")
    var serverName: String?

    @Option(help: "The HOST:PORT at which other servers reach this server (default: the host name or IP address, port 8899).")
    var address: String?

    @Option(help: "The HOST:PORT at which clients reach this server (default: the host name or IP address, port 4443).")
    var query: String?

    @Option(help: "The data directory.", completion: .directory)
    var data = DataDirectory.standardPath

    @Option(help: "The hypervisor: xen or simulated (default: xen). For xen, this server must be running Xen.")
    var hypervisor: HypervisorKind?

    @Option(
        name: .customLong("storage-root"),
        help: ArgumentHelp(
            """
            A storage root: a folder whose disk files and devices a vm.cfg may use. Repeatable (default: /OVS, /dev and /srv).
            """,
            discussion:
                """
                For example, `--storage-root /OVS --storage-root /data` allows disks in /OVS and \
                /data only.
                """,
            valueName: "folder"),
        completion: .directory)
    var storageRoots: [String] = []

    @Flag(help: "Do not start the agent; print the command that starts it.")
    var noStart = false

    func validate() throws {
        guard hypervisor == .witness else { return }
        throw ValidationError("Set --hypervisor to xen or simulated. A witness joins an existing pool with `ovm pool join --witness`.")
    }

    /// Makes the setup from these options. Prints which hypervisor is used, and why.
    func setup(isWitness: Bool = false) throws -> ServerSetup {
        let host = ProcessSettings.hostName
        let choice = try HypervisorChoice(asked: isWitness ? .witness : hypervisor)
        print(choice.reason)
        let reachable = address == nil || query == nil ? OwnAddress.choose(for: host) : host
        if reachable != host {
            print(
                "The host name \(host) does not lead to this server's network address. So the pool uses \(reachable), which must not "
                    + "change."
            )
        }
        return try ServerSetup(
            directory: DataDirectory(data), name: serverName ?? host,
            peerAddress: address ?? "\(reachable):\(ServerSetup.standardPeerPort)",
            apiAddress: query ?? "\(reachable):\(ServerSetup.standardAPIPort)", hypervisor: choice.kind,
            storageRoots: storageRoots.isEmpty ? nil : storageRoots,
            // A simulated host may not run yet. Its hardware is then reported in the agent's first HELLO.
            hardware: choice.kind == .simulated ? nil : HardwareIdentifier.read(), processor: try processor(choice.kind))
    }

    /// The CPUs of this server. For a simulated host these are the configured ones.
    private func processor(_ hypervisor: HypervisorKind) throws -> ProcessorFacts? {
        switch hypervisor {
        case .xen: XenProcessorReading.read()
        case .witness: nil
        case .simulated: try SimulatedHostSettings(path: SimulatedHostFolder(DataDirectory(data).path).settings).capacity.processor
        }
    }
}

extension HypervisorKind: ExpressibleByArgument {}

/// `ovm pool bootstrap`
struct PoolBootstrapCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bootstrap",
        abstract: "Create a pool with this server as its first member.",
        discussion: """
            The command first checks that this server is ready. For example, Xen must be running. If it is not ready, nothing is changed.

            The command creates the pool's database, its certificate authority, a certificate for this server and the first administrator \
            account. Then it starts the agent.

            The command also disables the xendomains service. Otherwise that service would start virtual machines by itself at boot.

            At its end, the command runs the checks of `ovm doctor`. A fault that they find causes only a warning.

              ovm pool bootstrap --name hospital --address ovs1:8899 --query ovs1:4443
            """)

    @Option(help: "The pool's name.")
    var name: String

    @OptionGroup var server: ServerOptions

    func run() async throws {
        do {
            let setup = try server.setup()
            let pool = try PoolBootstrap(setup: setup, poolName: name, storage: SQLiteFounding()).run()
            print("Pool \"\(name)\" (\(pool)) was created on server \(setup.name) in \(setup.directory.path).")
            try AgentStarter(setup).start(unlessAsked: server.noStart)
            print("To add a server: ovm pool token create --pool \(setup.directory.poolFile)")
            await setup.warnOfFailedChecks()
        } catch {
            throw Refusal.exit(with: error)
        }
    }
}

/// Creates the storage of a new server in SQLite.
struct SQLiteFounding: StorageFounding {
    func create(path: String, initial: RaftStoredState) throws(LogStoreError) {
        try SQLitePoolStorage.create(path: path, coding: WireEntryCoding(), initial: initial).close()
    }
}

/// Starts the agent through systemd if possible. Otherwise prints the command that starts it.
struct AgentStarter {
    private let directory: DataDirectory
    private let hypervisor: HypervisorKind

    init(_ setup: ServerSetup) { self.init(setup.directory, setup.hypervisor) }

    init(_ directory: DataDirectory, _ hypervisor: HypervisorKind) {
        self.directory = directory
        self.hypervisor = hypervisor
    }

    func start(unlessAsked isAsked: Bool) throws {
        if hypervisor == .xen, let line = try XendomainsSwitch().switchOff() { print(line) }
        let unit = AgentUnit()
        guard !isAsked, unit.isInstalled, directory.path == DataDirectory.standardPath else {
            print("To run the agent: ovm agent run --data \(directory.path)")
            if unit.isInstalled, directory.path != DataDirectory.standardPath {
                print("To run it as a service, see \"Data in another folder\" in /usr/share/doc/ovm/docs/how-to/server-settings.md.")
            }
            return
        }
        try unit.start()
        print("The agent is running (\(AgentUnit.name)).")
    }
}
