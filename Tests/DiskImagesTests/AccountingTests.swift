import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import DiskImages

@Suite("Each part of a package is carried over, is harmless, or stops the import")
struct AccountingTests {
    private func machine(_ sample: String, adding text: String = "", before end: String = "</VirtualHardwareSection>") throws
        -> PackagedMachine
    {
        let tests = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        let whole = try String(contentsOf: tests.appending(path: "System/Imports/samples/\(sample)"), encoding: .utf8)
        let descriptor = ForeignBytes(Array(whole.replacing(end, with: text + end).utf8), name: sample)
        let folder = PackageFolder(around: descriptor) { ForeignBytes([0], name: $0) }
        let format: DescriptorFormat = sample.hasSuffix(".vmx") ? .vmx : .ovf
        return try format.read(folder).machines[0]
    }

    private func stops(_ machine: PackagedMachine) -> [String] { machine.omissions.filter(\.kind.stopsImport).map(\.subject) }

    @Test("a guest of XenCenter keeps its disks, their devices and its type")
    func readsXenCenter() throws {
        let found = try machine("xencenter.ovf")

        #expect(found.disks == ["root.vhd", "data.vhd"] && found.devices == ["xvda", "xvde"] && found.domainType == .pv)
        #expect(found.interfaces.map(\.network) == ["LAN", "LAN #2"] && stops(found).isEmpty)
    }

    @Test("each drive that names the same empty disk gets its own")
    func readsAppliance() throws {
        let found = try machine("appliance.ovf")

        #expect(found.disks == ["system.vmdk", "empty-16M", "empty-16M"] && stops(found) == ["layout.json"])
    }

    @Test("the bridged networks of VirtualBox stay apart")
    func readsVirtualBox() throws {
        let found = try machine("virtualbox.ovf")

        #expect(found.interfaces.map(\.network) == ["Bridged eth0", "Bridged eth1"] && stops(found) == ["SharedFolder logs"])
    }

    @Test("oVirt states its CPUs as sockets and cores, and has its own kinds of devices")
    func readsOVirt() throws {
        let found = try machine("ovirt.ovf")

        #expect(found.virtualCPUs == 4 && found.disks == ["volume"] && stops(found) == ["pci_0000_03_00_0"])
    }

    @Test("a disk of oVirt that has a snapshot is refused", arguments: ["image", "group/image"])
    func refusesParent(reference: String) {
        let disk = #"<Disk ovf:diskId="later" ovf:parentRef="\#(reference)"/>"#

        let error = #expect(throws: VolumeError.self) { _ = try machine("ovirt.ovf", adding: disk, before: "</DiskSection>") }

        #expect(error?.message.contains("later as a snapshot") == true)
    }

    @Test("an unknown key of a .vmx file is named, and no number of them hides a device")
    func readsWorkstation() throws {
        let found = try machine("workstation.vmx")
        let flooded = try machine("workstation.vmx", adding: (0..<99).map { "a\($0) = 1\n" }.joined(), before: "memsize")

        #expect(found.interfaces.map(\.network) == ["VMnet2", "nat"] && found.omissions.contains(.init(.setting, "smbios.reflecthost")))
        #expect(stops(found) == ["serial0", "usb.autoconnect.device0"] && stops(flooded) == stops(found) && flooded.isWithinLimits)
    }

    @Test("unknown devices get different names")
    func namesUnknownDevices() throws {
        let item = "<Item><ResourceType>99</ResourceType><Caption>Card</Caption></Item>"

        let found = try machine("xencenter.ovf", adding: item + item + "<Dongle/>")

        #expect(stops(found) == ["Dongle", "Card", "Card #2"])
    }
}
