import PoolMessages
import PoolModel
import Testing

@testable import PoolStateMachine

/// Seven servers. Three of them are about to lose their power, and beta has the machines db and web.
struct DarkRoom {
    static let dark: [ServerID] = [2, 4, 5].map { ServerID($0) }

    var pool: WatchedPool
    let database: VirtualMachineID

    /// - Parameters:
    ///   - isPinned: whether db may run only on beta.
    ///   - isFull: whether the other four servers lack the virtual CPUs for db.
    init(isPinned: Bool, isFull: Bool, format: Int = PoolCommand.newestFormat) throws {
        var pool: WatchedPool = try WatchedPool(servers: 7, format: format)
        func run(_ name: String, virtualCPUs: Int, on server: ServerID, isPinned: Bool = false) throws -> VirtualMachineID {
            let id: VirtualMachineID = try pool.scene.createMachine(name, virtualCPUs: virtualCPUs, preferred: [server])
            try pool.scene.start(id)
            pool.scene.observe(id, .running)
            if !isPinned { pool.scene.apply(.changeMachine(id, MachineChange(preferredServers: []))) }
            return id
        }
        _ = try run("web", virtualCPUs: 1, on: PoolScene.two)
        database = try run("db", virtualCPUs: 8, on: PoolScene.two, isPinned: isPinned)
        for server in pool.scene.state.activeServers.map(\.id) where isFull && !Self.dark.contains(server) {
            _ = try run("load\(server)", virtualCPUs: 60, on: server)
        }
        self.pool = pool
    }

    /// The alert of beta.
    var message: Message { pool.scene.state.alerts.listed("server/2")?.message ?? .empty }

    mutating func cutPower(of servers: [ServerID] = DarkRoom.dark) {
        for server in servers {
            pool.scene.reach(server, false)
            pool.report(.renewal(.none), of: server)
        }
        pool.pass(25, step: 5)
    }

    mutating func fence() {
        pool.report(.fenced(.leaseEnded), of: PoolScene.two)
        pool.pass(1)
    }

    mutating func restart(_ name: String) throws {
        let id: VirtualMachineID = try #require(pool.scene.state.machinesInOrder.first { $0.name.text == name }).id
        _ = try pool.scene.task(pool.scene.apply(.startMachine(id), by: .master(PoolScene.one)))
        pool.scene.observe(id, .running)
        pool.pass(1)
    }
}

extension String {
    /// Whether the text has these parts, in this order.
    func tells(_ parts: String...) -> Bool {
        var rest: Substring = self[...]
        for part in parts {
            guard let found: Range<String.Index> = rest.firstRange(of: part) else { return false }
            rest = rest[found.upperBound...]
        }
        return true
    }
}

@Suite("The alert in the worst minute")
struct WorstMinuteTests {
    @Test("the first alert says that the pool will restart the protected machines, and when", arguments: [1, 3])
    func promisesRestart(lost: Int) throws {
        var room: DarkRoom = try DarkRoom(isPinned: false, isFull: false)

        room.cutPower(of: Array(DarkRoom.dark.prefix(lost)))

        let names: Message = .naming(["web", "db"])
        #expect(room.message.includes(.alertMachineFates(restarting: names, seconds: lost == 1 ? 14 : 74, delayed: lost == 3)))
        #expect(room.message.title == "web and db will restart soon. Server beta is unreachable")
        #expect(room.pool.open.count == lost && !room.pool.open.contains { $0.words.contains("declare") })
    }

    @Test("declare-dead is offered for the machines without protection, before and after the fence")
    func offersDeclarationForUnprotected() throws {
        var room: DarkRoom = try DarkRoom(isPinned: false, isFull: false)
        room.pool.scene.apply(.changeMachine(room.database, MachineChange(protection: .off)))

        room.cutPower()
        let first: Message = room.message
        room.fence()

        #expect(first.includes(.alertMachineFates(stranded: Message.naming(["db"]), restarting: Message.naming(["web"]))))
        for message in [first, room.message] {
            #expect(message.wording.remedy?.commandLine.tells("To free db,", "`ovm server declare-dead beta`") == true)
            #expect(message.title.hasPrefix("db may be down."))
        }
    }

    @Test("a restart that the pool cannot make is not promised, or the promise is taken back with a message", arguments: [false, true])
    func withdrawsPromise(lacksBeat: Bool) throws {
        var room: DarkRoom = try DarkRoom(isPinned: false, isFull: false)
        room.cutPower(of: [PoolScene.two])
        let before: UInt64 = room.pool.messages

        if lacksBeat { room.pool.report(.renewal(.unknown), of: PoolScene.two) }
        room.pool.pass(lacksBeat ? 30 : 160, step: 10)

        #expect(room.message.includes(.alertMachineFates(stranded: Message.naming(["web", "db"]))))
        #expect(room.message.includes(lacksBeat ? .restartNeedsBeat : .alertRestartOverdue))
        #expect(room.message.words.contains("ovm server declare-dead beta") && room.pool.messages == before + 1)
    }

    @Test("nobody is advised to declare a server dead that renews its lease")
    func sparesLivingServer() throws {
        var room: DarkRoom = try DarkRoom(isPinned: false, isFull: false)
        room.pool.report(.renewal(.both), of: PoolScene.two)

        room.pool.scene.reach(PoolScene.two, false)
        room.pool.pass(30, step: 5)

        #expect(room.message.includes(.alertMachineFates(unknown: Message.naming(["web", "db"]))))
        #expect(!room.message.words.contains("declare") && !room.message.words.contains("will restart"))
    }

    @Test("the first alert already names the pin or the missing CPUs", arguments: [(true, false), (false, true), (true, true)])
    func foreseesObstacle(isPinned: Bool, isFull: Bool) throws {
        var room: DarkRoom = try DarkRoom(isPinned: isPinned, isFull: isFull)

        room.cutPower()

        let words: String = room.message.words
        #expect(room.message.includes(.alertMachineFates(stuck: Message.naming(["db"]), restarting: Message.naming(["web"]))))
        #expect(room.message.includes(.machineIsPinned(servers: ["beta"])) == isPinned)
        #expect(room.message.includes(.lacksProcessors(free: 4, needed: 8)) == isFull)
        #expect(words.contains("--preferred") == isPinned && words.contains("Stop other virtual machines") == isFull)
        #expect(words.contains("would not be enough") == (isPinned && isFull))
        #expect(!words.contains("delta") && !words.contains("epsilon"))
        #expect(room.message.title == "db cannot restart. Server beta is unreachable")
    }

    @Test("the machine that is down and its reason come first, then the plan, then the machines that run again")
    func tellsWorstFirst() throws {
        var room: DarkRoom = try DarkRoom(isPinned: true, isFull: false)
        room.cutPower()
        room.fence()

        try room.restart("web")

        let alerts: [Alert] = room.pool.scene.state.alerts.open.sorted { AlertRank($0) < AlertRank($1) }
        #expect(room.message.wording.detail.tells("cannot start again: db.", "The reason for db:", "will start db", "other servers: web."))
        #expect(alerts.count == 3 && alerts.first?.cause.message.title == "db cannot restart. Server beta was fenced")
    }

    @Test("many machines with long names leave the alert within the limits of a message")
    func staysSmall() throws {
        var room: DarkRoom = try DarkRoom(isPinned: true, isFull: true)
        for number in 10..<40 {
            let id: VirtualMachineID = try room.pool.scene.runMachine(
                String(repeating: "m", count: 60) + "\(number)", memory: 64, on: PoolScene.two)
            if number % 3 == 0 { room.pool.scene.apply(.changeMachine(id, MachineChange(preferredServers: []))) }
            if number % 3 == 1 { room.pool.scene.apply(.changeMachine(id, MachineChange(protection: .off))) }
        }

        room.cutPower()

        #expect(room.message.code == Message.alertServerUnreachable.code && room.message.includes(.machineIsPinned))
    }

    @Test("a pool of format 1 gets the message for which its oldest agent has words")
    func keepsFormerMessage() throws {
        var room: DarkRoom = try DarkRoom(isPinned: false, isFull: false, format: 1)
        room.pool.scene.apply(.changeMachine(room.database, MachineChange(protection: .off)))

        room.cutPower()

        #expect(
            room.message.includes(.alertServerEffects(bound: Message.naming(["web", "db"]))) && !room.message.includes(.alertMachineFates))
        #expect(room.message.words.contains("ovm server declare-dead beta"))
    }
}
