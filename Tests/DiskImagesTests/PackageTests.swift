import AgentPorts
import PoolModel
import Testing

@testable import DiskImages

@Suite("OVA packages")
struct PackageTests {
    private let workshop: Workshop
    private let tool = DiskImageTool()

    init() throws { workshop = try Workshop() }

    @Test("the machine and its disks are found, and each disk is read where it is in the package", arguments: ["ustar", "gnu", "pax"])
    func reads(format: String) async throws {
        let disks = try OVAFile(workshop).make(format: format)

        let contents = try await tool.inspect(workshop.path("shop.ova"), name: "shop.ova")

        let machine = try #require(contents.machines.first)
        #expect(machine.name == "shop & more" && machine.memory == Mebibytes(4_096) && machine.virtualCPUs == 2)
        #expect(machine.disks == ["shop-disk1.vmdk", "shop-disk2.vmdk", "empty-3072M"] && machine.drives == ["tools.iso"])
        #expect(machine.interfaces.count == 1 && machine.omissions == [.init(.checksum, "tools.iso")])
        #expect(contents.members.map(\.size.count) == [8, 8, 3_072, 1])
        for member in contents.members {
            try await tool.convert(member, of: workshop.path("shop.ova"), to: workshop.path("\(member.name).draft")) { _ in }
        }
        for (name, bytes) in disks { #expect(try workshop.read("\(name).draft") == bytes, "\(name)") }
        #expect(try workshop.run("stat", "-c", "%s %b", "empty-3072M.draft") == "\(3 << 30) 0\n")
        #expect(try workshop.read("tools.iso.draft") == Array("CD".utf8))
    }

    @Test("a file that differs from the manifest is refused, also if it is missing")
    func checksManifest() async throws {
        _ = try OVAFile(workshop).make()
        // The last bytes of a stream-optimized VMDK file are not used.
        try workshop.run("sh", "-c", "printf x | dd of=shop-disk2.vmdk bs=1 seek=100 conv=notrunc 2>/dev/null")
        try workshop.run("tar", "-cf", "changed.ova", "shop.ovf", "shop.mf", "shop-disk1.vmdk", "shop-disk2.vmdk")
        try workshop.run("tar", "-cf", "short.ova", "shop.ovf", "shop.mf", "shop-disk2.vmdk")

        let changed = await refusal { () throws(VolumeError) in _ = try await tool.inspect(workshop.path("changed.ova"), name: "changed") }
        let short = await refusal { () throws(VolumeError) in _ = try await tool.inspect(workshop.path("short.ova"), name: "short") }

        #expect(
            changed?.hasPrefix("shop-disk2.vmdk does not match its checksum in the manifest.") == true, "\(changed ?? "")")
        #expect(short?.hasPrefix("shop.ovf names the disk file shop-disk1.vmdk, which is missing.") == true, "\(short ?? "")")
    }

    @Test("long names are read as GNU tar and pax write them", arguments: ["gnu", "pax", "ustar"])
    func readsLongNames(format: String) throws {
        let folder = String(repeating: "a", count: 90)
        let name = "\(folder)/\(String(repeating: "b", count: 60)).vmdk"
        try workshop.run("mkdir", folder)
        try workshop.write("content".utf8, to: name)
        try workshop.run("tar", "--format=\(format)", "-cf", "long.tar", "./\(name)")

        let archive = try TarArchive(ForeignBytes(try workshop.read("long.tar")))

        #expect(archive.files.map(\.name) == [name])
        #expect(try archive.files.first?.bytes(at: 0, most: 100) == Array("content".utf8))
    }

    @Test(
        "files outside of the package, links, and an old form of sparse files are refused",
        arguments: [
            (["-P", "--transform=s,^,../,", "secret"], "contains the path ../secret, which is not allowed"),
            (["-P", "--transform=s,^,a/../../,", "secret"], "contains the path a/../../secret, which is not allowed"),
            (["-P", "/etc/hostname"], "contains the path /etc/hostname, which is not allowed"),
            (["link"], "contains link, which is not a regular file"),
            (["--sparse-version=0.1", "--format=pax", "holes"], "contains a sparse file in an old form"),
            (["--hard-dereference", "secret", "secret"], "contains the file secret twice"),
        ] as [([String], String)])
    func refusesFiles(words: [String], message: String) throws {
        try workshop.write("secret".utf8, to: "secret")
        try workshop.run("ln", "-s", "/etc/passwd", "link")
        try workshop.run("truncate", "-s", "1M", "holes")
        try workshop.run(["tar", "-cf", "bad.tar"] + words)

        let error = #expect(throws: VolumeError.self) {
            _ = try TarArchive(ForeignBytes(try OpenImage(workshop.path("bad.tar"), name: "bad.tar"), name: "bad.tar"))
        }

        #expect(error?.message.hasPrefix("bad.tar \(message)") == true, "\(error?.message ?? "")")
    }

    @Test("a size of more than 8 GiB is read in both forms, and a file longer than the archive is refused")
    func readsSizes() throws {
        try workshop.run("truncate", "-s", "9G", "large")
        // Only the start of the archive is needed. The rest is a hole.
        for format in ["gnu", "pax"] {
            try workshop.run("sh", "-c", "tar --format=\(format) -cf - large | head -c 4096 > \(format).tar")
            #expect(throws: VolumeError.self) {
                _ = try TarArchive(ForeignBytes(try OpenImage(workshop.path("\(format).tar"), name: "short"), name: "short"))
            }
            try workshop.run("truncate", "-s", "10G", "\(format).tar")

            let archive = try TarArchive(ForeignBytes(try OpenImage(workshop.path("\(format).tar"), name: "long"), name: "long"))

            #expect(archive.files.map(\.length) == [9 << 30], "\(format)")
        }
    }
}
