import AgentPorts
import PoolModel
import Testing

@testable import DiskImages

@Suite("Formats of disk images")
struct FormatTests {
    private let workshop: Workshop
    private let tool = DiskImageTool()

    init() throws { workshop = try Workshop() }

    @Test(
        "each format is recognised by its header, and converted to the same raw data with holes",
        arguments: [
            ("raw", nil, .raw), ("qcow2", nil, .qcow2), ("qcow2", "compat=0.10", .qcow2), ("qcow2", "extended_l2=on", .qcow2),
            ("vmdk", nil, .vmdk), ("vmdk", "subformat=streamOptimized", .vmdk), ("vpc", "force_size=on", .vhd),
            ("vpc", "subformat=fixed,force_size=on", .vhd), ("vhdx", nil, .vhdx),
        ] as [(String, String?, PackageMember.Format)])
    func convertsFormats(name: String, options: String?, format: PackageMember.Format) async throws {
        let disk = try workshop.makeDisk()
        let image = workshop.path(try workshop.convert(to: name, options))

        let contents = try await tool.inspect(image, name: "upload")
        let member = try #require(contents.members.first)
        try await tool.convert(member, of: image, to: workshop.path("draft")) { _ in }

        #expect(contents.members.count == 1 && contents.machines.isEmpty)
        #expect(member.name == "upload" && member.format == format && member.offset == 0 && member.size == Mebibytes(8))
        #expect(try workshop.read("draft") == disk)
        // 12 KiB of data, in blocks of 4 KiB.
        #expect(Int(try workshop.run("stat", "-c", "%b", "draft").dropLast()) ?? .max < 200)
    }

    @Test("an image can end within a sector, alone and in a package")
    func readsOddLengths() async throws {
        try workshop.run("qemu-img", "create", "-q", "-f", "qcow2", "new.qcow2", "8M")
        try workshop.run("tar", "-cf", "package", "new.qcow2")
        let alone = try #require(try await tool.inspect(workshop.path("new.qcow2"), name: "new").members.first)
        let file = try #require(try TarArchive(ForeignBytes(try workshop.read("package"))).files.first)
        let packed = PackageMember(name: "new", format: .qcow2, offset: file.start, length: file.length, size: alone.size)

        try await tool.convert(alone, of: workshop.path("new.qcow2"), to: workshop.path("alone")) { _ in }
        try await tool.convert(packed, of: workshop.path("package"), to: workshop.path("packed")) { _ in }

        #expect(alone.length % 512 != 0 && packed.offset > 0 && packed.length == alone.length)
        #expect(try workshop.run("stat", "-c", "%s %b", "alone", "packed") == "8388608 0\n8388608 0\n")
    }

    @Test("an image that needs another file is refused by its header, with advice")
    func refusesOtherFiles() async throws {
        _ = try workshop.makeDisk()
        try workshop.run("qemu-img", "create", "-q", "-f", "qcow2", "-b", "disk.raw", "-F", "raw", "backing.qcow2")
        try workshop.run("qemu-img", "create", "-q", "-f", "qcow2", "-o", "data_file=data.raw", "data.qcow2", "8M")
        try workshop.run("qemu-img", "convert", "-O", "vmdk", "disk.raw", "base.vmdk")
        try workshop.run("qemu-img", "create", "-q", "-f", "vmdk", "-b", "base.vmdk", "-F", "vmdk", "child.vmdk")
        try workshop.run("qemu-img", "create", "-q", "-f", "vmdk", "-o", "subformat=monolithicFlat", "flat.vmdk", "8M")
        try workshop.run("qemu-img", "create", "-q", "-f", "vmdk", "-o", "subformat=twoGbMaxExtentSparse", "parts.vmdk", "8M")

        for (name, message) in [
            ("backing.qcow2", "depends on a backing file, disk.raw. Run `qemu-img convert -O qcow2 FILE new.qcow2` on a computer"),
            ("data.qcow2", "keeps its data in a separate file. Run"),
            ("child.vmdk", "depends on a parent VMDK file. Run `qemu-img convert -O qcow2 DISK.vmdk new.qcow2` on a computer"),
            ("flat.vmdk", "is one of several files of a VMDK disk. Run"),
            ("parts.vmdk", "is one of several files of a VMDK disk. Run"),
            ("parts-s001.vmdk", "is one of several files of a VMDK disk. Run"),
        ] {
            let text = await refusal { () throws(VolumeError) in _ = try await tool.inspect(workshop.path(name), name: name) }
            #expect(text?.hasPrefix("\(name) \(message)") == true, "\(text ?? "accepted")")
        }
    }

    @Test("an encrypted, a damaged and an absurdly large image are refused")
    func refusesOthers() async throws {
        try workshop.run("qemu-img", "create", "-q", "-f", "qcow2", "plain.qcow2", "8M")
        let sound = try workshop.read("plain.qcow2")

        for (offset, value, message) in [
            (35, 2, "is encrypted"), (79, 2, "is marked as damaged"), (78, 1, "uses qcow2 features that ovm does not support"),
            (24, 0x10, "claims to be a disk of 1048576 TiB. The limit is 1024 TiB"), (7, 1, "has version 1 of the qcow format"),
        ] as [(Int, UInt8, String)] {
            var bytes = sound
            bytes[offset] = value
            let text = await refusal { () throws(VolumeError) in _ = try PackageReader(of: ForeignBytes(bytes)).contents() }
            #expect(text?.hasPrefix("disk \(message)") == true, "\(text ?? "accepted")")
        }
    }

    @Test("VHD and VHDX files with only the changes to another file are refused")
    func refusesDifferencingDisks() async throws {
        _ = try workshop.makeDisk()
        var dynamic = try workshop.read(try workshop.convert(to: "vpc"))
        dynamic[63] = 4
        var vhdx = try workshop.read(try workshop.convert(to: "vhdx"))
        let metadata = try #require(stride(from: 0, to: vhdx.count, by: 1 << 16).first { vhdx[$0..<$0 + 8].elementsEqual("metadata".utf8) })
        // QEMU lists the parameters of the file first.
        vhdx[metadata + Int(Fields(bytes: vhdx, order: .little).number(at: metadata + 48, as: UInt32.self)) + 4] |= 2

        for (bytes, message) in [(dynamic, "VHD"), (vhdx, "VHDX")] {
            let text = await refusal { () throws(VolumeError) in _ = try PackageReader(of: ForeignBytes(bytes)).contents() }
            #expect(text?.hasPrefix("disk depends on a parent \(message) file. Merge") == true, "\(text ?? "accepted")")
        }
    }

    @Test(
        "other files are refused with a command that helps",
        arguments: [
            ([0x1F, 0x8B, 8], "cannot be decompressed, and is probably incomplete or damaged. Check it with `gzip -t`"),
            ([0xFD] + Array("7zXZ".utf8), "is compressed with xz. Decompress it with `unxz"),
            (Array("PK".utf8) + [3, 4], "is a ZIP file. Unpack it with `unzip"),
            ([UInt8](repeating: 0, count: 0x8001) + Array("CD001".utf8), "is an ISO file. Upload it as such (`ovm iso upload`)"),
            ([UInt8](repeating: 0, count: 0x40) + [0x7F, 0x10, 0xDA, 0xBE], "has the unsupported format VDI (VirtualBox). Convert it"),
            (
                Array("<!DOCTYPE html>".utf8),
                "is not a valid disk image. The format is unknown, and the size is not a multiple of 512 bytes. Upload"
            ),
            ([], "is not a valid disk image"),
        ] as [([UInt8], String)])
    func advises(bytes: [UInt8], message: String) async {
        let text = await refusal { () throws(VolumeError) in _ = try PackageReader(of: ForeignBytes(bytes)).contents() }

        #expect(text?.hasPrefix("disk \(message)") == true, "\(text ?? "accepted")")
    }

    @Test("the format raw accepts an ISO file and an odd size, and fills the last sector", arguments: ["odd", "odd.gz"])
    func acceptsRaw(name: String) async throws {
        let data = [UInt8](repeating: 7, count: 0x8001) + Array("CD001".utf8)
        try workshop.write(data, to: "odd")
        try workshop.run("gzip", "-k", "odd")

        let member = try #require(try await tool.inspect(workshop.path(name), name: name, isRaw: true).members.first)
        try await tool.convert(member, of: workshop.path(name), to: workshop.path("draft")) { _ in }

        let expected = data + [UInt8](repeating: 0, count: 506)
        #expect(member.isUnrecognised)
        #expect(try workshop.read("draft") == expected)
    }
}
