import APIClient
import APIDocuments
import SelfTestGuest

/// Starts a guest without a disk on each server. Each one reaches its neighbour, migrates to the next server, and reaches it again.
struct NetworkTrial {
    /// The interfaces of one guest.
    private static let interfaces: Int = 8
    private static let usualMTU: Int = 1_500

    /// Networks that the same servers have. They share their guests.
    private struct Round {
        let servers: [ServerDocument]
        var networks: [NetworkDocument]
    }

    private struct Station {
        let guest: TestGuest
        var server: String
    }

    private let run: SelfTestRun
    private let scope: SelfTestScope
    private var report: SelfTestReport { run.report }

    init(_ run: SelfTestRun, _ scope: SelfTestScope) {
        self.run = run
        self.scope = scope
    }

    func perform() async {
        for network in scope.networks where !Task.isCancelled { await check(network) }
        for round in rounds where !Task.isCancelled {
            await play(round)
            await run.tidy()
        }
    }

    /// The first round has all servers, even if they share no network.
    private var rounds: [Round] {
        var rounds: [Round] = [Round(servers: scope.active, networks: [])]
        for network in scope.networks {
            let servers: [ServerDocument] = scope.active.filter { network.readyServers.contains($0.name) }
            if let index = rounds.firstIndex(where: { $0.servers.map(\.id) == servers.map(\.id) && $0.networks.count < Self.interfaces }) {
                rounds[index].networks.append(network)
            } else if !servers.isEmpty {
                rounds.append(Round(servers: servers, networks: [network]))
            }
        }
        return rounds
    }

    /// The servers' own frames go between all pairs, so they name the switch port that is wrong.
    private func check(_ network: NetworkDocument) async {
        report.announce("Checking the network \(network.name).")
        for server in scope.active {
            guard let finding = Evidence.finding(of: network, on: server.name) else { continue }
            report.add(SelfTestCheckDocument(.network, server: server.name, network: network.name), finding)
        }
        let check: SelfTestCheckDocument = SelfTestCheckDocument(.network, network: network.name)
        do {
            let result: NetworkCheckDocument = try await run.client.call(NetworkAPI.checkNetwork, network.name)
            // The findings begin with one for each server that could not take part. Those without the network have their own already.
            let absent: [NetworkServerDocument] = network.servers.filter { !result.servers.contains($0.server) }
            let findings: [String] =
                absent.contains { $0.status == "ready" } ? result.findings : Array(result.findings.dropFirst(absent.count))
            report.add(check, all: findings.map { Evidence.finding(ofCheck: $0, in: network.name) })
        } catch {
            report.add(check, Finding(error, code: "network-check"))
        }
    }

    private func play(_ round: Round) async {
        var stations: [Station] = []
        for server in round.servers { stations += await start(on: server.name, in: round) }
        // The only guest needs another one to talk to.
        if stations.count == 1, !round.networks.isEmpty { stations += await start(on: stations[0].server, in: round) }
        let sound: [NetworkDocument] = await reach(round.networks, among: stations)
        let servers: [String] = stations.map(\.server)
        guard Set(servers).count > 1 else { return }
        var hasMoved: Bool = true
        for index in stations.indices {
            let guest: TestGuest = stations[index].guest
            let target: String = servers[(index + 1) % servers.count]
            report.announce("Migrating a guest from \(servers[index]) to \(target).")
            let check: SelfTestCheckDocument = SelfTestCheckDocument(.migration, server: target, from: servers[index])
            let hasArrived: Bool = await report.attempt(check, code: "migration-failed") { check in
                check.milliseconds = try await guest.migrate(from: servers[index], to: target)
            }
            if hasArrived { stations[index].server = target } else { hasMoved = false }
        }
        // The switches must learn the new ports of the guests.
        if hasMoved { _ = await reach(sound, among: stations) }
    }

    /// Returns no station if the guest does not run.
    private func start(on server: String, in round: Round) async -> [Station] {
        report.announce("Starting a guest on \(server).")
        var started: [Station] = []
        await report.attempt(SelfTestCheckDocument(.start, server: server), code: "start-failed") { check in
            let guest: TestGuest = try await TestGuest(run, for: round.servers, networks: round.networks.map(\.name))
            check.milliseconds = try await guest.start(on: server)
            started = [Station(guest: guest, server: server)]
        }
        return started
    }

    /// Returns the networks in which all frames have arrived.
    private func reach(_ networks: [NetworkDocument], among stations: [Station]) async -> [NetworkDocument] {
        var sound: [NetworkDocument] = []
        // The answers come back, so two guests need one attempt.
        let pairs: Int = stations.count > 2 ? stations.count : max(0, stations.count - 1)
        for network in networks {
            report.announce("Sending frames between guests in the network \(network.name).")
            var isSound: Bool = true
            for index in 0..<pairs {
                let sender: Station = stations[index]
                let peer: Station = stations[(index + 1) % stations.count]
                let check: SelfTestCheckDocument = SelfTestCheckDocument(
                    .reach, server: peer.server, from: sender.server, network: network.name)
                let hasPassed: Bool = await report.attempt(check, code: "frames-lost") { _ in try await send(in: network, sender, peer) }
                isSound = isSound && hasPassed
            }
            if isSound { sound.append(network) }
        }
        return sound
    }

    private func send(in network: NetworkDocument, _ sender: Station, _ peer: Station) async throws {
        guard let own = sender.guest.addresses[network.name], let other = peer.guest.addresses[network.name] else {
            throw GuestFailure.noInterface
        }
        let mtu: Int = network.mtu ?? Self.usualMTU
        let way: String = "between guests on \(sender.server) and \(peer.server) in the network \"\(network.name)\""
        switch try await sender.guest.link.reach(other, from: own, mtu: mtu) {
        case .allFrames: return
        case .smallFrames:
            throw Finding(
                "large-frames-lost", "Small packets travel \(way), but those of \(mtu) bytes do not.",
                remedy: "Raise the MTU of the cards and of the switch ports of both servers, or lower that of the network.")
        case .nothing:
            let carrier: String = network.vlan.map { "carry VLAN \($0) with its tag" } ?? "lead to the same network"
            throw Finding(
                "frames-lost", "No frame travels \(way).",
                remedy: "Check that the switch ports of both servers \(carrier), and that they accept the MAC addresses of guests.")
        }
    }
}
