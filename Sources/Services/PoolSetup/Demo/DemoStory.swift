import APIClient
import APIDocuments
import FoundationEssentials
import Glibc
import PoolModel
import ServerEnvironment

extension DemoPool {
    /// Runs the demonstration: create the pool, add servers, start virtual machines, kill the master, start it again, cut the power.
    package func tell() async throws {
        try prepareFolder()
        try chooseServers()
        try await foundPool()
        for number in servers.indices.dropFirst() { try await addServer(number) }
        try await awaitServers()
        try await addStorage()
        try await createNetworks()
        try await createTemplate()
        try await createVisitor()
        if settings.isSmall {
            try await start(DemoMachines.all.map { CreateMachineRequest(configuration: $0.configuration, name: $0.name) })
        } else {
            try await start(DemoHospital(pool: self).begin())
        }
        if servers.count >= 3 {
            let killed = try await killMaster()
            try await bringBack(killed)
            if settings.cutsPower { try await cutPower() }
        } else {
            say("The demo skips the failover, because a pool needs at least 3 servers to survive the loss of its master.")
        }
        try await showPool()
        if !settings.isSmall { try await DemoHospital(pool: self).complete() }
        if settings.backsUp { try await DemoBackup(pool: self).tell() }
    }

    private func foundPool() async throws {
        say("Founding pool demo on server \(servers[0].name)")
        let pool = try PoolBootstrap(setup: servers[0].setup(), poolName: "demo", storage: storage).run()
        try await startProcesses(0)
        try makeClient()
        let master = try await wait(for: "the first master") { try await self.currentMaster() }
        say("  pool \(pool), Server Pool Master \(master)")
    }

    func startProcesses(_ number: Int) async throws {
        try servers[number].startHost(settings.executable, variesLoad: !settings.isSmall)
        let socket = servers[number].directory.simulatedSocket
        _ = try await wait(for: "the simulated host of \(servers[number].name)") {
            FileManager.default.fileExists(atPath: socket) ? true : nil
        }
        if settings.hasHolders { try servers[number].startHolder(settings.executable) }
        try servers[number].startAgent(settings.executable)
    }

    private func addServer(_ number: Int) async throws {
        let token = try await ask { try await $0.createToken(CreateTokenRequest(ttlSeconds: 600)) }
        let join = try PoolJoin(setup: servers[number].setup(), token: token.token, storage: storage, eventLoopGroup: group)
        let joined = try await join.run()
        try await startProcesses(number)
        say("Server \(servers[number].name) joined as number \(joined.server)")
    }

    private func awaitServers() async throws {
        let names = Set(servers.map(\.name))
        _ = try await wait(for: "all servers to be active") {
            let list = try await self.ask { try await $0.servers() }
            return Set(list.elements.filter { $0.status == "active" }.map(\.name)) == names ? true : nil
        }
        try makeClient()
        say(servers.count == 1 ? "The server is active" : "All \(servers.count) servers are active")
    }

    /// The master's name; nil while there is none.
    func currentMaster() async throws -> String? {
        let document = try await ask { try await $0.call(API.showMaster) }
        return document.master?.name
    }

    /// Adds a folder of this computer as a repository. All servers of the demonstration see it, so their disks are real files.
    private func addStorage() async throws {
        let folder = try DemoStorage.make(in: settings.folder)
        let request = CreateRepositoryRequest(name: "main", path: folder)
        _ = try await ask { try await $0.addRepository(request) }
        _ = try await wait(for: "all servers to see the repository \"main\"") {
            let repository = try await self.ask { try await $0.repository("main") }
            return repository.servers.count == self.servers.count ? true : nil
        }
        say("All servers see the repository main in \(folder)")
    }

    private func createNetworks() async throws {
        var (shop, edge) = (CreateNetworkRequest(name: "shop", kind: "vlan"), CreateNetworkRequest(name: "edge", kind: "vlan"))
        var settings = NetworkSettingsRequest()
        settings.ranges = ["10.0.20.50-250/24"]
        settings.gateways = ["10.0.20.1"]
        settings.everyone = true
        shop.bridge = "xenbr0"
        shop.vlan = 20
        shop.settings = settings
        edge.bridge = "xenbr9"
        edge.vlan = 120
        for request in [shop, edge] { _ = try await ask { try await $0.call(NetworkAPI.createNetwork, body: request) } }
        _ = try await wait(for: "all servers to have the networks") {
            let networks = try await self.ask { try await $0.readAll(NetworkAPI.listNetworks) }
            return networks.elements.filter(\.isDefined).flatMap(\.servers).allSatisfy { $0.status == "ready" } ? true : nil
        }
        say("All servers have the networks shop (VLAN 20, with addresses from 10.0.20.50) and edge (VLAN 120)")
    }

    // MARK: Virtual machines

    private func start(_ requests: [CreateMachineRequest]) async throws {
        for request in requests {
            let created = try await ask { try await $0.createMachine(request) }
            let machine = created.machine
            if let task = created.task { try await awaitTask(task, of: machine.name) }
            let needs = machine.requirements
            let explanation = try await ask { try await $0.explain(machine.name) }
            let begun = try await ask { try await $0.startMachine(machine.name) }
            let task = try await wait(for: "\(machine.name) to start") {
                let task = try await self.ask { try await $0.task(begun.id) }
                return task.hasEnded ? task : nil
            }
            guard task.status == "done" else {
                throw DemoError("\(machine.name) did not start. \(task.wholeCause ?? "See the agents' logs in \(settings.folder).")")
            }
            let running = try await ask { try await $0.machine(machine.name) }
            let scores = explanation.servers.map { server in
                server.score.map { "\(server.server) \($0 / 10_000).\(String(1_000_000 + $0 % 10_000 * 100).dropFirst().prefix(2))%" }
                    ?? "\(server.server) \(server.refusal?.message ?? "refused")"
            }
            say(
                "\(machine.name) (\(needs.domainType), \(needs.memoryMiB) MiB, \(needs.virtualCPUs) vCPUs) runs on "
                    + "\(running.server ?? "?"). Scores of the servers: " + scores.joined(separator: ", "))
        }
    }

    // MARK: Failover

    /// Kills the master, and measures the time until a write is accepted again.
    ///
    /// - Returns: the position of the killed server in `servers`.
    private func killMaster() async throws -> Int {
        let name = try await wait(for: "a master") { try await self.currentMaster() }
        guard let number = servers.firstIndex(where: { $0.name == name }), let agent = servers[number].agent else {
            throw DemoError("The demo cannot find the agent process of the master \(name). Run the demo again.")
        }
        let survivor = servers[(number + 1) % servers.count]
        // The write goes to another server, over an open connection. That server holds it until a new master accepts it.
        try await askOne(survivor, before: true)
        say("Killing the agent of the master \(name) (process \(agent.pid)) with SIGKILL")
        let start = ContinuousClock.now
        agent.send(SIGKILL)
        try await askOne(survivor, before: false)
        let milliseconds = (ContinuousClock.now - start).wholeNanoseconds / 1_000_000
        agent.reap()
        let successor = try await wait(for: "a server to report the new master") { try await self.currentMaster() }
        say("failover: \(milliseconds) ms, server \(successor)")
        guard successor != name else {
            throw DemoError(
                """
                The demo killed the agent of server \(name), but the pool still reports \(name) as master. See the agents' logs in \
                \(settings.folder).
                """)
        }
        return number
    }

    private func askOne(_ server: DemoServer, before: Bool) async throws {
        guard let single = try singleClient(server) else { throw DemoError("The demo did not create its pool. Run the demo again.") }
        _ = try await ask(single) { try await $0.putTag("demo/failover", before ? "before" : "after", on: "web01") }
    }

    /// Starts the killed agent again. It must catch up, and adopt the domains that kept running without it.
    private func bringBack(_ number: Int) async throws {
        let name = servers[number].name
        let before = try await ask { try await $0.machines() }.elements.filter { $0.server == name }.map(\.name)
        let goal = try await ask { try await $0.pool() }.meta.index
        try servers[number].startAgent(settings.executable)
        try makeClient()
        let index = try await wait(for: "\(name) to catch up") {
            let own = try await self.appliedIndex(of: self.servers[number])
            return own >= goal ? own : nil
        }
        _ = try await wait(for: "server \(name) to report its virtual machines") {
            let list = try await self.ask { try await $0.servers() }
            guard let server = list.elements.first(where: { $0.name == name }), server.status == "active" else { return nil as Bool? }
            let machines = try await self.ask { try await $0.machines() }.elements.filter { $0.server == name }
            guard machines.map(\.name) == before, machines.allSatisfy({ $0.status == "Running" }) else { return nil }
            return true
        }
        let machines = before.isEmpty ? "" : " Its virtual machines kept running: \(before.joined(separator: ", "))."
        say("The agent of \(name) is back and has caught up with all \(index) log entries.\(machines)")
    }

    /// The last log index that this server has applied. Only this server is asked.
    private func appliedIndex(of server: DemoServer) async throws -> UInt64 {
        guard let single = try singleClient(server) else { throw DemoError("The demo did not create its pool. Run the demo again.") }
        return try await ask(single) { try await $0.master() }.meta.index
    }

    // MARK: The end

    private func showPool() async throws {
        let machines = try await ask { try await $0.machines() }.elements
        for machine in machines {
            say(
                "  \((machine.name + String(repeating: " ", count: 16)).prefix(16)) \(machine.status) on \(machine.server ?? "no server")"
            )
        }
        guard machines.allSatisfy({ $0.status == "Running" }) else {
            throw DemoError("Some virtual machines are not running at the end of the demo. Look at the agents' logs in \(settings.folder).")
        }
    }

    /// Prints commands to try while the pool is running.
    package func showInvitation() {
        let file = "\(settings.folder)/pool.json"
        say("")
        say("The pool is running. Try:")
        say("  export OVM_POOL=\(file)")
        say("  \(settings.executable) vm ls")
        say("  \(settings.executable) vm explain web01")
        say("  \(settings.executable) vm create new01 --memory 1G --disk 1G")
        say("  \(settings.executable) server ls")
        say("  \(settings.executable) event ls")
        if settings.backsUp { say("  \(settings.executable) backup ls") }
        inviteVisitor()
    }
}
