import APIClient
import APIDocuments
import ArgumentParser

/// `ovm pool rehearse`
struct PoolRehearseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rehearse", abstract: "Show what a power cut or a network fault would do. Nothing is changed.",
        discussion: """
            A server copies the pool's present state into the simulator, and plays the fault with the code of the real agents. The \
            timeline shows which virtual machines are frozen, which start where and when, and which do not fit.

            The simulator assumes that Xen starts a virtual machine in one second. The guest's own boot comes on top. The exit status is \
            1 if a virtual machine does not run again.

              ovm pool rehearse --power-off alpha
              ovm pool rehearse --power-off alpha --and bravo
              ovm pool rehearse --cut-network 60s
              ovm pool rehearse --cut-network 5m --isolate alpha --keep-storage
            """)

    @OptionGroup var options: ClientOptions
    @Option(
        name: [.customLong("power-off"), .customLong("and")],
        help: ArgumentHelp("A server that loses its power, and stays off. Repeatable.", valueName: "server"), completion: .serverLists)
    var powerOff: [NameListArgument] = []
    @Option(help: ArgumentHelp("Cut all networks for this time, also the way to the storage. At most 10m.", valueName: "time"))
    var cutNetwork: TimeArgument?
    @Option(
        help: ArgumentHelp("With --cut-network: only these servers lose the network.", valueName: "server,server"),
        completion: .serverLists)
    var isolate: [NameListArgument] = []
    @Flag(help: "With --cut-network: the storage has a network of its own, which keeps working.")
    var keepStorage = false

    func validate() throws {
        guard !(powerOff + isolate).contains(where: \.names.isEmpty) else { throw ValidationError("Enter the name of a server.") }
        guard let cutNetwork else {
            guard isolate.isEmpty, !keepStorage else { throw ValidationError("--isolate and --keep-storage need --cut-network TIME.") }
            guard !powerOff.isEmpty else { throw ValidationError("Choose a fault: --power-off SERVER or --cut-network TIME.") }
            return
        }
        guard cutNetwork.seconds <= RehearsalAPI.longestCut else { throw ValidationError("--cut-network must be at most 10m.") }
    }

    func run() async throws {
        let request = RehearsalRequest(
            powerOff: powerOff.flatMap(\.names), cutNetworkSeconds: cutNetwork.map { Int($0.seconds) }, isolate: isolate.flatMap(\.names),
            keepsStorage: keepStorage)
        var limits = ClientLimits()
        limits.attempt += RehearsalAPI.timeLimit
        try await ClientSession.run(options, limits: limits) { client, console in
            let rehearsal = try await client.call(RehearsalAPI.rehearse, body: request)
            try console.show(rehearsal) { RehearsalText(rehearsal) }
            guard rehearsal.machines.allSatisfy({ $0.to != nil }) else { throw ExitCode(1) }
        }
    }
}
