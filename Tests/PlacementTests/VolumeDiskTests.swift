import Placement
import PoolModel
import Testing

@Suite("Disks that are volumes of the pool")
struct VolumeDiskTests {
    private static func disk(_ path: String, on servers: Set<ServerID>, _ defect: VolumeDefect? = nil) throws -> VolumeDisk {
        VolumeDisk(
            path: path, volume: try #require(VolumeName("data")), repository: try #require(RepositoryName("main")), servers: servers,
            defect: defect)
    }

    /// The types of the refusals by server number; nil for a server that can take the machine.
    private static func refusals(_ disk: VolumeDisk, home: ServerID? = nil) throws -> [PlacementRefusalType?] {
        let servers = try ["a", "b", "c"].enumerated().map { try PlacementScene.server(UInt64($0.offset + 1), $0.element) }
        let home = try home.map { DiskHome(server: $0, name: try #require(ServerName("home")), facts: PlacementScene.facts()) }
        let decision = PlacementScene.decide(
            PlacementScene.machine(disks: [disk.path]), among: servers, disks: DiskSituation(home: home, volumes: [disk]))
        return decision.verdicts.sorted { $0.server < $1.server }.map {
            if case .refused(let refusal) = $0.finding { refusal.type } else { nil }
        }
    }

    @Test(
        "the servers that see the repository can take the machine, wherever its folder is and wherever the machine ran before",
        arguments: ["/OVS/disks/data.img", "/elsewhere/disks/data.img", "/dev/vg0/data"])
    func followsRepository(path: String) throws {
        let disk = try Self.disk(path, on: [ServerID(1), ServerID(3)])

        #expect(try Self.refusals(disk) == [nil, .storageNotSeen, nil])
        #expect(try Self.refusals(disk, home: ServerID(2)) == [nil, .storageNotSeen, nil])
    }

    @Test("no server takes a machine whose volume is incomplete, and the remedy names a command")
    func refusesIncompleteVolumes() throws {
        let remedies: [(VolumeDefect, Message)] = [
            (.unfinished(TaskID(12)), .waitForDisk(task: 12)), (.deleting(TaskID(12)), .replaceDeletedDisk(volume: "data")),
            (.failed, .replaceFailedDisk(volume: "data")),
        ]
        for (defect, remedy) in remedies {
            let disk = try Self.disk("/OVS/a.img", on: [ServerID(1)], defect)

            #expect(try Self.refusals(disk) == [.volumeIncomplete, .volumeIncomplete, .volumeIncomplete])
            let refusal = PlacementRefusal.volumeIncomplete(disk.volume, defect)
            #expect(refusal.remedy(for: try #require(VirtualMachineName("web"))) == remedy)
        }
    }
}
