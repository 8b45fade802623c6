import AgentCore
import Foundation
import PoolModel
import Testing

@testable import SimulatedHost

@Suite("Devices of a simulated domain")
struct DeviceTests {
    private static let text = """
        name = 'web'
        disk = [ '/OVS/web.img,raw,xvda,w', 'vdev=hdc, devtype=cdrom, target=' ]
        vif = [ 'mac=00:16:3e:00:00:01,bridge=xenbr0' ]

        """

    /// Starts a domain with a disk, an empty drive and an interface.
    private static func running(_ scene: inout Scene) throws -> UInt32 {
        let plain = try Scene.specification(1)
        let specification = DomainSpecification(
            ownership: plain.ownership, name: plain.name, uuid: plain.uuid, configuration: text, requirements: plain.requirements)
        #expect(scene.perform(.createPaused(specification)) == .done)
        #expect(scene.perform(.unpause(domain: 1)) == .done)
        return 1
    }

    private static func disk(_ device: String, _ path: String, _ kind: DeviceChangeKind = .attachDisk) -> DeviceOperation {
        DeviceOperation(kind, device: device, element: "format=raw, vdev=\(device), access=rw, target=\(path)")
    }

    @Test("a domain has the devices of its configuration")
    func hasThoseOfItsConfiguration() throws {
        var scene = Scene()

        let domain = try Self.running(&scene)

        #expect(scene.model.devices(of: domain).keys.sorted() == ["00:16:3e:00:00:01", "hdc", "xvda"])
        #expect(scene.model.devices(of: 9) == [:])
    }

    @Test("a domain that arrives by migration has the devices of its configuration")
    func keepsThemInMigration() throws {
        var scene = Scene()
        let plain = try Scene.specification(1)
        let specification = DomainSpecification(
            ownership: plain.ownership, name: plain.name, uuid: plain.uuid, configuration: Self.text, requirements: plain.requirements)
        let transfer = DomainTransfer(
            machine: plain.ownership.machine, name: plain.name, epoch: plain.ownership.epoch, peer: ServerID(2), isLive: true,
            bandwidth: nil, memory: plain.requirements.memory)

        _ = scene.begin(.receiveDomain(specification, transfer))

        #expect(scene.model.devices(of: 1).keys.sorted() == ["00:16:3e:00:00:01", "hdc", "xvda"])
    }

    @Test("attaching an attached device and detaching a missing one succeed")
    func comesAndGoes() throws {
        var scene = Scene()
        let domain = try Self.running(&scene)
        let disk = Self.disk("xvdb", "/OVS/data.img")
        let drive = DeviceOperation(.insertMedium, device: "hdc", element: "vdev=hdc, devtype=cdrom, target=/OVS/cd.iso")

        for operation in [disk, disk, drive] { #expect(scene.perform(.changeDevice(domain: domain, operation)) == .done) }
        let between = scene.model.devices(of: domain)
        let gone = Self.disk("xvdb", "/OVS/data.img", .detachDisk)
        for operation in [gone, gone] { #expect(scene.perform(.changeDevice(domain: domain, operation)) == .done) }

        #expect(between["xvdb"] == disk.element && between["hdc"] == drive.element)
        #expect(scene.model.devices(of: domain).keys.sorted() == ["00:16:3e:00:00:01", "hdc", "xvda"])
    }

    @Test("impossible device changes are rejected with a reason")
    func refuses() throws {
        var scene = Scene()
        let domain = try Self.running(&scene)
        func cause(_ operation: DeviceOperation) -> String {
            guard case .failed(let cause) = scene.perform(.changeDevice(domain: domain, operation)) else { return "done" }
            return cause
        }

        let bridge = DeviceOperation(.attachInterface, device: "00:16:3e:00:00:02", element: "mac=00:16:3e:00:00:02,bridge=xenbr99")
        let drive = DeviceOperation(.ejectMedium, device: "hdd", element: "vdev=hdd, devtype=cdrom, target=")
        #expect(cause(Self.disk("xvdb", "/elsewhere/a")).contains("/elsewhere/a is outside the folders"))
        #expect(cause(Self.disk("xvda", "/OVS/other.img")).contains("a device named xvda"))
        #expect(cause(bridge).contains("xenbr99 does not exist"))
        #expect(cause(drive).contains("no drive hdd"))
        #expect(scene.perform(.pause(domain: domain)) == .done)
        #expect(cause(Self.disk("xvdb", "/OVS/data.img")).contains("is not running"))
        #expect(scene.model.devices(of: domain).keys.sorted() == ["00:16:3e:00:00:01", "hdc", "xvda"])
    }
}

@Suite("Disks of a served host", .timeLimit(.minutes(2)))
struct RealDiskTests {
    @Test("a real file can be a disk, wherever it is, and a missing one cannot")
    func usesFiles() async throws {
        try await withServedHost { host, client in
            let (disk, missing) = ("\(host.folder.path)/disk.img", "\(host.folder.path)/missing.img")
            try Data().write(to: URL(filePath: disk))

            let refused = await client.perform(.createPaused(try Scene.specification(1, disks: [missing])))
            let built = await client.perform(.createPaused(try Scene.specification(2, disks: [disk])))

            #expect(refused == .failed(cause: SimulatedRefusal.noSuchDisk(missing).message))
            #expect(built == .done)
        }
    }
}
