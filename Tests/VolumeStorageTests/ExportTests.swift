import AgentPorts
import DiskImages
import Foundation
import Glibc
import PoolModel
import Testing

@testable import VolumeStorage

@Suite("Files of exports, read by other programs")
struct ExportTests {
    private var scene: Scene
    private let disks: [ExportSource]

    /// Two disks with holes. The second one begins like a qcow2 image that names a file of the server, and ends within a mebibyte.
    init() async throws {
        let scene = try await Scene()
        self.scene = scene
        self.scene.storage = VolumeStorage(pool: UniqueIdentifier(high: 3, low: 4), images: DiskImageTool())
        disks = [9, 2].enumerated().map { ExportSource(scene.volume("exports/\($0).copy"), size: Mebibytes($1)) }
        try shell("head -c 1M /dev/urandom | dd of=0.copy bs=1M seek=5 && printf end | dd of=0.copy bs=1 seek=$((9 * 1048576 - 3))")
        try shell("qemu-img create -f qcow2 -u -F raw -b /etc/passwd 1.copy 1M && truncate -s 1049088 1.copy")
    }

    /// Runs a command in the folder of exports, and requires that it succeeds.
    @discardableResult
    private func shell(_ command: String) throws -> String {
        let (process, pipe) = (Process(), Pipe())
        process.executableURL = URL(filePath: "/bin/sh")
        process.arguments = ["-c", "cd \(scene.path("exports")) && \(command)"]
        (process.standardOutput, process.standardError) = (pipe, pipe)
        try process.run()
        let output = String(decoding: pipe.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        try #require(process.terminationStatus == 0, "\(command): \(output)")
        return output
    }

    private func operation(_ format: ExportFormat, _ disks: [ExportSource]) throws -> StorageOperation {
        var hardware = ExportedHardware(
            name: try #require(VirtualMachineName("web")), size: MachineSize(memory: Mebibytes(1_536), virtualCPUs: 3),
            addresses: [0x00_16_3E_00_00_0A, 0], isUEFI: true)
        hardware.guest = ExportedGuest(
            uuid: UniqueIdentifier(high: 1, low: 2), system: .windows, networks: ["shop", "a<b"], domainType: .pvh)
        hardware.guest?.unplugged = [false, true]
        let devices = ["xvda", "xvde"].prefix(disks.count).map { ExportedDisk(device: $0, volume: VolumeID(1)) }
        return .export(scene.volume("exports/file", number: 2), from: disks, ExportRecipe(format, disks: devices, hardware: hardware))
    }

    private func export(_ format: ExportFormat, _ disks: [ExportSource], try number: Int = 1) async throws {
        let result = await scene.perform(try operation(format, disks), attempt(5, number))
        guard case .done(let findings) = result else { throw VolumeError(.other, "\(result)") }
        #expect(try shell("sha256sum file").prefix(64) == findings.digest?.hexadecimal ?? "")
        #expect(Int64(status(scene.path("exports/file")).st_size) == findings.bytes)
        #expect(scene.names("exports") == [".file.json", "0.copy", "1.copy", "file"])
    }

    @Test("a disk image has the bytes of the disk, whatever the guest has written", arguments: [ExportFormat.qcow2, .raw], 0..<2)
    func writesImages(_ format: ExportFormat, disk: Int) async throws {
        try await export(format, [disks[disk]])

        try shell("qemu-img compare -f raw -F \(format.rawValue) \(disk).copy file")
        try shell(format == .raw ? "cmp \(disk).copy file" : "qemu-img check -f qcow2 file")
    }

    @Test("the machine's own disk is exported only if it is whole, and nobody writes to it", arguments: ["rests", "changed", "lost data"])
    func readsOriginal(fate: String) async throws {
        var disk = scene.volume("disks/web.img")
        await scene.perform(.create(disk, size: Mebibytes(2)), attempt(2))
        disk.size = Mebibytes(2)
        put("guest", at: disk.path)
        if fate == "lost data" { try shell("truncate -s -512 \(disk.path)") }
        guard case .export(let file, let sources, var recipe) = try operation(.qcow2, [ExportSource(disk, size: disk.size)]) else {
            throw VolumeError(.other, "the operation is not an export")
        }
        recipe.readsOriginal = true

        let result = await scene.storage.perform(.export(file, from: sources, recipe), as: attempt(5)) { [path = disk.path] _ in
            if fate == "changed" { put("other", at: path) }
        }

        if fate == "rests" {
            try shell("qemu-img compare -f raw -F qcow2 \(disk.path) file")
        } else {
            #expect(result.cause?.contains("has \(fate)") == true && scene.names("exports") == ["0.copy", "1.copy"])
        }
    }

    @Test("the lost end of a file that became shorter does not count as a hole")
    func noticesShorterFile() throws {
        let file = OpenFile(descriptor: Glibc.open(scene.path("exports/0.copy"), O_RDWR), path: "0.copy")
        try file.setLength(12 << 20)
        let rest: Range<Int64>? = try file.nextData(from: 11 << 20, before: 12 << 20)
        #expect(rest == nil)

        try file.setLength(1 << 20)

        for offset: Int64 in [0, 5 << 20] {
            #expect(throws: StorageStop.shrunk("0.copy")) { _ = try file.nextData(from: offset, before: 9 << 20) }
        }
    }

    @Test("tar, sha256sum, qemu-img and our own import read an OVA file")
    func writesPackages() async throws {
        try await export(.ova, disks)

        #expect(try shell("tar -xvf file") == "web.ovf\nweb-disk1.vmdk\nweb-disk2.vmdk\nweb.mf\n")
        try shell("sha256sum --check --strict web.mf")
        for disk in 0..<2 { try shell("qemu-img compare -f raw -F vmdk \(disk).copy web-disk\(disk + 1).vmdk") }
        try shell(
            #"grep -q "ovf:size=\"$(stat -c %s web-disk1.vmdk)\"" web.ovf && grep -q 00:16:3e:00:00:0a web.ovf && grep -q efi web.ovf"#)
        try shell(#"grep -q 'capacity="1049088"' web.ovf"#)
        let contents = try await DiskImageTool().inspect(scene.path("exports/file"), name: "web.ova")
        let machine = try #require(contents.machines.first)
        #expect(machine.memory.count == 1_536 && machine.virtualCPUs == 3 && machine.interfaces.map(\.network) == ["shop", "a_b"])
        #expect(machine.uuid == UniqueIdentifier(high: 1, low: 2) && machine.system == .windows && machine.omissions.isEmpty)
        #expect(machine.interfaces.map(\.isUnplugged) == [false, true])
        #expect(machine.domainType == .pvh && machine.devices == ["xvda", "xvde"])
        #expect(contents.members.map(\.size) == disks.map(\.size))
    }

    @Test("a disk with several tables, written zeros and a short last sector keeps its bytes", arguments: [ExportFormat.qcow2, .ova])
    func writesScatteredDisks(_ format: ExportFormat) async throws {
        try shell("rm 0.copy && head -c 6M /dev/zero > 0.copy")
        for kibibytes in [1_088, 32_700, 524_200, 3_000_004] {
            try shell("head -c 300K /dev/urandom | dd of=0.copy bs=1K seek=\(kibibytes) conv=notrunc")
        }
        try shell("printf end >> 0.copy")

        try await export(format, [disks[0]])

        let image = format == .ova ? "web-disk1.vmdk" : "file"
        if format == .ova { try shell("tar -xf file && sha256sum --check --strict web.mf") }
        try shell("qemu-img check \(image) && qemu-img compare -f raw 0.copy \(image)")
        #expect(status(scene.path("exports/\(image)")).st_size < 3 << 20)
    }

    @Test("a disk without data gives a sound image", arguments: [ExportFormat.qcow2, .ova])
    func writesEmptyDisks(_ format: ExportFormat) async throws {
        try shell("rm 0.copy && truncate -s 9M 0.copy")

        try await export(format, [disks[0]])

        let image = format == .ova ? "web-disk1.vmdk" : "file"
        if format == .ova { try shell("tar -xf file") }
        try shell("qemu-img check \(image) && qemu-img compare -f raw 0.copy \(image)")
    }

    @Test("the counts of references of a qcow2 image fill one block, and go on in the next", arguments: 32_760...32_761)
    func countsReferences(clusters: Int) throws {
        var layout = QCOW2Layout(diskBytes: 2 << 30)
        for cluster in 0..<clusters { layout.add(cluster: cluster) }
        var tables = Data()

        layout.writeTables { tables.append(contentsOf: $0) }

        try tables.write(to: URL(filePath: scene.path("exports/large")))
        try shell("truncate -s +\(clusters << 16) large && qemu-img check -f qcow2 large")
        #expect(try shell("qemu-img check -f qcow2 large").contains("\(clusters)/32768 "))
    }

    @Test("tar reads the length of an image of more than 8 GiB")
    func writesLargeLengths() throws {
        guard case .export(_, _, let recipe) = try operation(.ova, []) else {
            Issue.record("the operation is not an export")
            return
        }
        let header = PackageLayout(recipe.hardware, sizes: [], devices: [], seconds: 0).header(ofImage: 0, bytes: 9 << 30)
        try Data(header).write(to: URL(filePath: scene.path("exports/large")))

        #expect(try shell("truncate -s 10G large && tar -tvf large").contains(" \(9 << 30) "))
    }

    @Test("the next attempt deletes the drafts of a killed one, and a third one finds the file")
    func continuesAfterKill() async throws {
        for kind in ["draft", "part"] { write("half", to: scene.path("exports/.file-5-1.\(kind)")) }

        try await export(.ova, disks, try: 2)
        try await export(.ova, disks, try: 3)
    }

    @Test("a failure at the second disk leaves no file")
    func fails() async throws {
        try shell("rm 1.copy")

        #expect(await scene.perform(try operation(.ova, disks), attempt(5)).cause != nil)
        #expect(scene.names("exports") == ["0.copy"])
    }

    @Test("a file that is cut, or belongs to another volume, is not served")
    func readsOnlyWholeFiles() async throws {
        try await export(.raw, [disks[0]])
        let (file, end) = (scene.volume("exports/file", number: 2), Int64(9 << 20) - 3)

        #expect(try await scene.storage.read(3, at: end, of: file) == Array("end".utf8))
        await #expect(throws: VolumeError.self) { try await scene.storage.read(3, at: 0, of: scene.volume("exports/file", number: 3)) }
        try shell("truncate -s -1 file")
        await #expect(throws: VolumeError.self) { try await scene.storage.read(3, at: end, of: file) }
    }
}
