import APIDocuments
import Foundation
import NIOHTTP1
import NIOPosix
import Testing

@testable import APIClient

@Suite("Commands that must leave nothing, or say what stays")
struct PackageUseTests {
    private let pool: StandInPool

    init() throws { pool = try StandInPool() }

    private func withClient(
        _ script: @escaping StandInServer.Script, claim: (PoolClient, StandInServer) async throws -> Void
    ) async throws {
        let server = try await StandInServer(pool, script: script)
        let client = try PoolClient(file: pool.file(["alpha": server]), eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
        try await claim(client, server)
        await client.shutdown()
        try await server.stop()
    }

    private static func text(_ document: some Encodable) throws -> String {
        String(decoding: try APIJSON.encode(document), as: UTF8.self)
    }

    @Test("a refused import deletes its package; an interrupted one keeps it for the next attempt")
    func deletesPackage() async throws {
        let refusal = ClientError.problem(ProblemDocument(.conflict, cause: "There is a template win.", remedy: "Choose another name."))
        for (error, isDeleted) in [(refusal, true), (ClientError.unreachable(cause: "It is off."), false), (.cancelled, false)] {
            try await withClient { _, _ in
                .answer(status: 200, body: "{}")
            } claim: { client, server in
                var isKept = false
                await #expect(throws: error) {
                    try await client.use(package: "win.ova", onKept: { isKept = true }) { throw error }
                }
                #expect(server.heard.map(\.method) == (isDeleted ? [.DELETE] : []) && isKept != isDeleted)
            }
        }
    }

    @Test("the deletion of a virtual machine with its disks names those that stay, with the reason")
    func namesKeptDisks() async throws {
        func volume(_ name: String, kind: String = "disk", machines: [String]) -> VolumeDocument {
            VolumeDocument(
                name: name, id: 7, kind: kind, repository: "OVS", path: "/OVS/\(name)", sizeMiB: 1, status: "ready", machines: machines)
        }
        let own = volume("own", machines: ["web01"])
        let list = Page([own, volume("data", machines: ["db01", "web01"]), volume("cd", kind: "iso", machines: [])])
        let (volumes, data) = (try Self.text(list), try Self.text(volume("data", machines: ["db01"])))
        let gone = try Self.text(ProblemDocument(.notFound, cause: "There is no volume own.", remedy: "List them."))
        let machine = try Self.text(
            MachineDocument(
                name: "web01", id: 7, uuid: "7a1d3c0e-4b6f-4e0e-9f57-2f1f0ab36c11", status: "PoweredOff", cause: nil, intent: "stopped",
                server: nil, epoch: 0,
                requirements: RequirementsDocument(
                    domainType: "pv", memoryMiB: 64, virtualCPUs: 1, interfaces: [],
                    diskPaths: ["/OVS/own", "/OVS/data", "/OVS/cd", "/dev/sdb"], newImageMiB: 0, maximumMemoryMiB: 64,
                    maximumVirtualCPUs: 1, onPowerOff: "destroy", onReboot: "restart", onCrash: "destroy"),
                preferredServers: [], tagCount: 0, task: nil, configuration: nil, operations: []))

        try await withClient { request, _ in
            switch (request.method, request.path) {
            case (.DELETE, _): .answer(status: 200, body: "{}")
            case (_, "/v1/vms/web01"): .answer(status: 200, body: machine)
            case (_, "/v1/volumes?vm=web01"): .answer(status: 200, body: volumes)
            case (_, "/v1/volumes/data"): .answer(status: 200, body: data)
            default: .answer(status: 404, body: gone)
            }
        } claim: { client, _ in
            let fates = try await client.deleteMachineWithDisks("web01").fates

            #expect(
                fates == [
                    "Disk \"own\" was deleted.", "Disk \"data\" was kept, because it is used by db01.",
                    "/dev/sdb was kept, because the pool does not manage that file.",
                ])
        }
    }

    @Test("a disk is detached by the name of its volume")
    func detachesByName() async throws {
        let text = "name = 'web01'\ndisk = ['/OVS/disks/data.img,raw,xvda,w']\n"
        let machine = MachineDocument(
            name: "web01", id: 7, uuid: "7a1d3c0e-4b6f-4e0e-9f57-2f1f0ab36c11", status: "PoweredOff", cause: nil, intent: "stopped",
            server: nil, epoch: 0,
            requirements: RequirementsDocument(
                domainType: "pv", memoryMiB: 64, virtualCPUs: 1, interfaces: [], diskPaths: ["/OVS/disks/data.img"], newImageMiB: 0,
                maximumMemoryMiB: 64, maximumVirtualCPUs: 1, onPowerOff: "destroy", onReboot: "restart", onCrash: "destroy"),
            preferredServers: [], tagCount: 0, task: nil, configuration: text, operations: [])
        let volume = VolumeDocument(
            name: "data", id: 7, kind: "disk", repository: "OVS", path: "/OVS/disks/data.img", sizeMiB: 1, status: "ready")
        let (shown, disk) = (try Self.text(machine), try Self.text(volume))

        try await withClient { request, _ in
            .answer(status: 200, body: request.path.hasPrefix("/v1/volumes") ? disk : shown)
        } claim: { client, server in
            _ = try await client.detach("data", from: "web01", force: false)

            #expect(server.heard.last?.method == .DELETE && server.heard.last?.path == "/v1/vms/web01/disks/xvda")
        }
    }

    @Test("an increase that meets another change adds to the new size")
    func addsToNewest() async throws {
        let disks = try [10, 20].map { size in
            try Self.text(VolumeDocument(name: "data", id: 7, kind: "disk", repository: "OVS", path: "/d", sizeMiB: size, status: "ready"))
        }
        let conflict = try Self.text(ProblemDocument(.preconditionFailed, cause: "Changed.", remedy: "Repeat."))

        try await withClient { _, number in
            switch number {
            case 0: .answer(status: 200, headers: ["ETag": "\"7-a\""], body: disks[0])
            case 1: .answer(status: 412, body: conflict)
            default: .answer(status: 200, headers: ["ETag": "\"9-b\""], body: disks[1])
            }
        } claim: { client, server in
            _ = try await client.withNewest(API.showVolume, "data") { (disk, version) async throws(ClientError) -> VolumeDocument in
                try await client.changeVolume("data", ChangeVolumeRequest(sizeMiB: disk.sizeMiB + 10), expected: version)
            }

            #expect(server.heard.compactMap { $0.headers.first(name: "If-Match") } == ["\"7\"", "\"9\""])
            #expect(server.heard.last?.body.contains("30") == true)
        }
    }
}
