import AgentCore
import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// Lists the PCI and USB devices of servers, and manages their names in the pool.
struct PassthroughHandlers: Handlers {
    static let routes = [
        Route(PassthroughAPI.listServerDevices, listServerDevices),
        Route(PassthroughAPI.listPoolDevices, listPoolDevices),
        Route(PassthroughAPI.createPoolDevice, createPoolDevice),
        Route(PassthroughAPI.showPoolDevice, showPoolDevice),
        Route(PassthroughAPI.changePoolDevice, changePoolDevice),
        Route(PassthroughAPI.deletePoolDevice, deletePoolDevice),
    ]

    let api: PoolAPI

    func listServerDevices(_ request: APIRequest) async throws(APIRefusal) -> Reply<ServerDevicesDocument> {
        try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            ServerDevicesDocument(try state.server(atPath: request.parameter("name")), state)
        }
    }

    func listPoolDevices(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<PoolDeviceDocument>> {
        let page = try ListPage<String>(request) { NameRule.accepts($0, longest: 63) ? $0 : nil }
        return try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            let (devices, next) = page.cut(state.devices) { $0.name }
            return Page(devices.map { PoolDeviceDocument($0, state) }, next: next)
        }
    }

    func showPoolDevice(_ request: APIRequest) async throws(APIRefusal) -> Reply<PoolDeviceDocument> {
        try await reads.answerAside(request) { state, _ throws(APIRefusal) in try Self.document(of: request.parameter("name"), state) }
    }

    func createPoolDevice(_ request: APIRequest, _ wanted: CreateDeviceRequest) async throws(APIRefusal) -> Reply<PoolDeviceDocument> {
        guard PoolDevice.isName(wanted.name) else { throw APIRefusal(PoolRefusal(.invalidValue, .deviceNameInvalid)) }
        let command = PoolCommand.device(name: wanted.name, .create(try Self.change(wanted.settings ?? DeviceSettingsRequest())))
        let location = APIReply.Header.location(PassthroughAPI.showPoolDevice.path(wanted.name))
        return try await writes.write(command, for: request, status: 201, headers: [location], Self.view(of: wanted.name))
    }

    func changePoolDevice(_ request: APIRequest, _ wanted: DeviceSettingsRequest) async throws(APIRefusal) -> Reply<PoolDeviceDocument> {
        let name = try Self.name(in: request)
        return try await writes.write(.device(name: name, .change(try Self.change(wanted))), for: request, Self.view(of: name))
    }

    func deletePoolDevice(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.writeEnding(.device(name: try Self.name(in: request), .delete), for: request)
    }

    private static func name(in request: APIRequest) throws(APIRefusal) -> String {
        let name = request.parameter("name")
        guard PoolDevice.isName(name) else { throw .notFound("device", name, list: .devices) }
        return name
    }

    private static func change(_ wanted: DeviceSettingsRequest) throws(APIRefusal) -> PoolDeviceChange {
        var change = PoolDeviceChange()
        for location in wanted.locations ?? [] {
            guard let address = DeviceAddress(location.address) else {
                throw .badValue("address", location.address, expected: "a PCI address such as 0000:03:00.0, or a USB port such as 1-2")
            }
            change.locations.append(PoolDeviceChange.Location(server: try References.server(named: location.server), address: address))
        }
        for server in wanted.removeServers ?? [] {
            change.locations.append(PoolDeviceChange.Location(server: try References.server(named: server), address: nil))
        }
        try RequestValues.check(change.locations.count, "A request can name", 0...PoolLimits.servers, "servers")
        change.groups.added = try References.groups(wanted.addGroups ?? [])
        change.groups.removed = try References.groups(wanted.removeGroups ?? [])
        change.allowsRoot = wanted.allowRoot
        change.allowsDifferentData = wanted.allowDifferentData ?? false
        if change.allowsDifferentData, wanted.locations?.isEmpty != false { throw .surplusField("allowDifferentData", with: "`locations`") }
        return change
    }

    private static func document(of name: String, _ state: PoolView) throws(APIRefusal) -> PoolDeviceDocument {
        let all = state.devices
        guard let device = all.first(where: { $0.name == name }) else {
            throw .notFound("device", name, among: all.map(\.name), list: .devices)
        }
        return PoolDeviceDocument(device, state)
    }

    private static func view(of name: String) -> View<PoolDeviceDocument> {
        { state, _ throws(APIRefusal) in try Self.document(of: name, state) }
    }
}
