import Placement
import PoolModel

/// The faults that servers report about themselves. The report of a server that is down keeps an alert open, but opens none.
struct ServerTroubles {
    /// The limit for the alerts about checks, and for those about networks. The servers choose these names.
    private static let mostKinds = 32
    /// An agent repeats a failed check after 30 seconds. So a single failure opens no alert.
    static let hold = Duration.seconds(60)

    private let state: PoolState
    private let servers: [Server]

    init(_ state: PoolState) {
        self.state = state
        servers = state.activeServers.sorted { $0.name < $1.name }
    }

    var findings: [AlertFinding] { fullDisks + checks + networks + devices + slowDisks }

    private func servers(failing code: String) -> [Server] { servers.filter { $0.facts?.failedChecks.codes.contains(code) == true } }

    private func names(_ hit: [Server]) -> Message { .naming(hit.map(\.name.text)) }

    private func finding(_ subject: String, _ message: Message, on hit: [Server], object: AlertObject? = nil, hold: Duration = Self.hold)
        -> AlertFinding
    {
        let sole = hit.count == 1 ? AlertObject(.server, hit[0].name.text) : nil
        return AlertFinding(
            subject, .warning, message, extent: hit.count, object: object ?? sole, hold: hit.contains(where: \.isUp) ? hold : nil)
    }

    private var fullDisks: [AlertFinding] {
        // A disk that is completely full fails an earlier check.
        let unknown = servers(failing: FailedChecks.unusableDisk).map { AlertFinding.unchanged("server/\($0.id)/disk") }
        let full = servers(failing: FailedChecks.fullDisk).map {
            finding("server/\($0.id)/disk", .alertSystemDiskNearlyFull(server: $0.name), on: [$0], hold: .seconds(5))
        }
        return full + unknown
    }

    private var checks: [AlertFinding] {
        var codes = Set(servers.flatMap { $0.facts?.failedChecks.codes ?? [] })
        codes.subtract([FailedChecks.fullDisk, FailedChecks.silence, FailedChecks.unwritable])
        if state.protection.isAvailable { codes.remove(FailedChecks.inactiveHolder) }
        return codes.filter { $0.utf8.count <= 50 }.sorted().prefix(Self.mostKinds).map { code in
            let hit = servers(failing: code)
            return finding("check/\(code)", .alertCheckFails(check: code, servers: names(hit)), on: hit)
        }
    }

    private var networks: [AlertFinding] {
        var faults: [String: (cause: String, servers: [Server])] = [:]
        for server in servers {
            for fault in server.facts?.networkFaults ?? [] { faults[fault.network.text, default: (fault.cause, [])].servers.append(server) }
        }
        return faults.sorted { $0.key < $1.key }.prefix(Self.mostKinds).map { name, fault in
            let message = Message.alertNetworkFails(network: name, servers: names(fault.servers), cause: fault.cause)
            return finding("network/\(name.prefix(50))", message, on: fault.servers, object: AlertObject(.network, name))
        }
    }

    private var devices: [AlertFinding] {
        var lost: [String] = []
        var isReported = false
        for device in state.devices.all {
            for server in servers where device.location(on: server.id) != nil && device.refusal(on: server.id, server.facts) != nil {
                lost.append("\(device.name) (\(server.name))")
                if server.isUp { isReported = true }
            }
        }
        guard !lost.isEmpty else { return [] }
        let message = Message.alertDevicesUnavailable(devices: Message.naming(lost))
        return [AlertFinding("devices", .warning, message, extent: lost.count, hold: isReported ? Self.hold : nil)]
    }

    private var slowDisks: [AlertFinding] {
        let hit = servers.filter { $0.facts?.slowWriteTime != nil }
        return hit.isEmpty ? [] : [finding("slow-disks", .alertSystemDiskSlow(servers: names(hit)), on: hit, hold: .seconds(300))]
    }
}
