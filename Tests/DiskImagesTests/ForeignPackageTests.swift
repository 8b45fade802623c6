import AgentPorts
import PoolModel
import Testing

@testable import DiskImages

/// tar, gzip, zstd, split and qemu-img make the files. Each disk is compared byte by byte.
@Suite("Packages of VMware, XenServer and Oracle VM")
struct ForeignPackageTests {
    private let workshop: Workshop
    private let tool = DiskImageTool()

    init() throws { workshop = try Workshop() }

    private func shell(_ script: String) throws { try workshop.run("sh", "-ec", script) }

    /// Inspects a package, and converts the disks of its machine.
    private func imported(_ name: String) async throws -> (machine: PackagedMachine?, disks: [[UInt8]]) {
        let contents = try await tool.inspect(workshop.path(name), name: name)
        var disks: [[UInt8]] = []
        for member in contents.members where !member.isCD && member.length > 0 {
            try await tool.convert(member, of: workshop.path(name), to: workshop.path("draft"), through: workshop.path("copy")) { _ in }
            disks.append(try workshop.read("draft"))
            try shell("rm draft; test ! -e copy")
        }
        return (contents.machines.first, disks)
    }

    private func refused(_ name: String, by tool: DiskImageTool = DiskImageTool()) async -> String {
        await refusal { () throws(VolumeError) in _ = try await tool.inspect(workshop.path(name), name: name) } ?? ""
    }

    @Test(
        "an OVA file may be compressed, and so may its disks, which may also be split",
        arguments: [
            "gzip < shop.ova > new", "zstd -q < shop.ova > new",
            "gzip shop-disk1.vmdk; mv shop-disk1.vmdk.gz shop-disk1.vmdk; tar -cf new shop.ovf *.vmdk",
            "split -b 3000 -d -a 9 shop-disk1.vmdk shop-disk1.vmdk.; rm shop-disk1.vmdk; tar -cf new shop.ovf shop.mf *.vmdk*",
            "gzip < shop-disk1.vmdk | split -b 999 -d -a 9 - shop-disk1.vmdk.; rm shop-disk1.vmdk; tar -czf new shop.ovf *.vmdk*",
        ])
    func readsOVA(script: String) async throws {
        let disks = try OVAFile(workshop).make()
        try shell(script)

        let found = try await imported("new")

        #expect(found.disks == [disks["shop-disk1.vmdk"], disks["shop-disk2.vmdk"]])
    }

    @Test("a compressed file that is cut, changed or endless is refused")
    func refusesCompressed() async throws {
        _ = try OVAFile(workshop).make()
        try shell("gzip < shop.ova > whole; head -c -4 whole > cut; head -c 3000 whole > half; (cat cut; printf abcd) > changed")
        try shell("head -c 1G /dev/zero | zstd -q | zstd -q > bomb")
        try shell("truncate -s 1T holes; echo 'SHA1(holes)= 00' > shop.mf; tar -Scf sparse shop.ovf shop.mf *.vmdk holes")
        var limits = ImageLimits()
        limits.decompressedBytes = 64 << 20

        for name in ["cut", "half", "changed"] { #expect(await refused(name).contains("cannot be decompressed"), "\(name)") }
        for name in ["bomb", "sparse"] { #expect(await refused(name, by: DiskImageTool(limits: limits)).contains("grows too much")) }
    }

    @Test("an OVA file that is cut just before its manifest is refused")
    func refusesCutOVA() async throws {
        _ = try OVAFile(workshop).make()
        try shell("tar -b 1 -cf - shop.ovf *.vmdk tools.iso | head -c -1024 > cut")

        #expect(await refused("cut").contains("is cut off"))
    }

    // MARK: ESXi

    private static let vmx = """
        .encoding = "UTF-8"
        displayName = "ERP |22new|22"
        annotation = "first|0Asecond"
        memSize = "2048"
        numvcpus = "4"
        firmware = "efi"
        guestOS = "windows9srv-64"
        uuid.bios = "56 4d 6f ca 63 a5 a8 3e-13 ec 73 89 1d 94 89 23"
        scsi0.present = "TRUE"
        scsi0:10.present = "TRUE"
        scsi0:10.fileName = "/vmfs/volumes/other/erp/data.vmdk"
        scsi0:2.present = "TRUE"
        scsi0:2.fileName = "erp.vmdk"
        scsi0:3.present = "FALSE"
        scsi0:3.fileName = "removed.vmdk"
        scsi0:4.present = "TRUE"
        scsi0:4.fileName = "lun.vmdk"
        ide1:0.present = "TRUE"
        ide1:0.deviceType = "cdrom-image"
        ide1:0.fileName = "/vmfs/volumes/iso/setup.iso"
        ethernet0.present = "TRUE"
        ethernet0.networkName = "VM Network"
        ethernet0.addressType = "vpx"
        ethernet0.generatedAddress = "00:50:56:8a:10:07"
        serial0.present = "TRUE"
        """

    /// The first disk begins like a qcow2 image, because its guest has written that.
    private func makeESXiFolder() throws -> [[UInt8]] {
        var disks = [try workshop.makeDisk("erp-flat.vmdk"), try workshop.makeDisk("2.raw", seed: 2)]
        disks[0].replaceSubrange(0..<4, with: "QFI".utf8 + [0xFB])
        try workshop.write(disks[0], to: "erp-flat.vmdk")
        let head = "# Disk DescriptorFile\nversion=1\nparentCID=ffffffff\n"
        try workshop.write((head + "RW 16384 VMFS \"erp-flat.vmdk\"\n").utf8, to: "erp.vmdk")
        try workshop.write((head + "RW 16384 VMFSRDM \"lun-rdmp.vmdk\"\n").utf8, to: "lun.vmdk")
        try shell("split -b 5M -d 2.raw data-f00; rm 2.raw")
        try workshop.write((head + "RW 10240 FLAT \"data-f0000\" 0\nRW 6144 FLAT \"data-f0001\" 0\n").utf8, to: "data.vmdk")
        try workshop.write(Self.vmx.utf8, to: "erp.vmx")
        return disks
    }

    @Test("a folder of ESXi gives its machine, and a client sends only the files that the machine needs")
    func readsESXi() async throws {
        let disks = try makeESXiFolder()
        try workshop.write("secret".utf8, to: "vmware.log")
        let loose = try #require(try LooseFiles(at: workshop.folder))
        try workshop.run(["tar", "-cf", "erp.tar"] + loose.names)

        let found = try await imported("erp.tar")

        let machine = try #require(found.machine)
        #expect(loose.names == ["erp.vmx", "erp.vmdk", "erp-flat.vmdk", "lun.vmdk", "data.vmdk", "data-f0000", "data-f0001"])
        #expect(found.disks == disks && machine.drives == [""])
        #expect(machine.name == "ERP \"new\"" && machine.summary == "first second" && machine.memory.count == 2_048)
        #expect(machine.virtualCPUs == 4 && machine.firmware == .uefi && machine.system == .windows)
        #expect(machine.uuid?.description == "564d6fca-63a5-a83e-13ec-73891d948923")
        #expect(machine.interfaces == [.init(network: "VM Network", address: 0x0050_568A_1007)])
        #expect(Set(machine.omissions.map(\.kind)) == [.variables, .device, .medium, .disk])
    }

    @Test(
        "a client refuses a snapshot, a short or missing file, and a link that leaves the folder",
        arguments: [
            ("sed -i 's/ffffffff/1234abcd/' erp.vmdk", "is a snapshot"), ("truncate -s 4M erp-flat.vmdk", "has only 4194304 of"),
            ("rm data-f0001", "data-f0001, which is missing"), ("ln -sf /etc/passwd erp-flat.vmdk", "leaves the folder"),
            ("sed -i 's,erp-flat.vmdk,../../etc/passwd,' erp.vmdk", "which is missing"),
            ("truncate -s 10M erp-flat.vmdk", "only a part of"),
            ("mkdir .ssh; cp erp-flat.vmdk .ssh/key; sed -i 's,erp-flat.vmdk,.ssh/key,' erp.vmdk", "hidden file"),
            ("sed -i 's,data.vmdk,erp.vmdk,' erp.vmx", "for two disks"),
        ])
    func refusesESXi(script: String, cause: String) throws {
        _ = try makeESXiFolder()
        try shell(script)

        let error = #expect(throws: VolumeError.self) { _ = try LooseFiles(at: workshop.path("erp.vmx")) }

        #expect(error?.message.contains(cause) == true, "\(error?.message ?? "")")
    }

    @Test("a split disk of Workstation keeps its bytes, and is refused if a file is cut", arguments: ["Sparse", "Flat"])
    func readsSplitDisk(kind: String) async throws {
        // QEMU splits only at 2 GiB, so the descriptor gets the file of a second disk. The writes are not in the order of the disk.
        try shell(
            """
            for name in a b; do qemu-img create -q -f vmdk -o subformat=twoGbMaxExtent\(kind) $name.vmdk 33M; done
            sed -i "/^RW/a $(grep ^RW b.vmdk)" a.vmdk; rm b.vmdk
            qemu-io -c 'write -P 1 65M 1M' -c 'write -P 2 32700k 1200k' -c 'write -P 3 512 512' a.vmdk
            """)
        try workshop.run(["tar", "-cf", "a.tar"] + (try #require(try LooseFiles(at: workshop.path("a.vmdk")))).names)

        let member = try #require(try await tool.inspect(workshop.path("a.tar"), name: "a.tar").members.first)
        try await tool.convert(member, of: workshop.path("a.tar"), to: workshop.path("draft")) { _ in }

        try shell("qemu-img convert a.vmdk expected; cmp expected draft; truncate -s -512 b-?001.vmdk")
        #expect(throws: VolumeError.self) { _ = try LooseFiles(at: workshop.path("a.vmdk")) }
    }

    @Test("the usual files beside a machine stop nothing, but a further disk and a lock do")
    func judgesCompanions() async throws {
        _ = try makeESXiFolder()
        try shell("touch vmware.LOG nvram erp.nvram erp.vmsd erp.vmxf erp-ctk.vmdk README erp.vmx.lck more.vhd; tar -cf all *")
        try shell("tar -cf two erp.vmdk erp-flat.vmdk more.vhd")

        let omissions = try await tool.inspect(workshop.path("all"), name: "all").machines.flatMap(\.omissions)
        let files: [String] = omissions.filter { $0.kind == .file }.map(\.subject)

        #expect(files == ["erp.vmx.lck", "more.vhd"] && omissions.contains(ImportOmission(.running)))
        #expect(try LooseFiles(at: workshop.folder)?.unused == ["more.vhd"])
        #expect(await refused("two").contains("more.vhd is no part"))
    }

    @Test(
        "a split disk cannot use the same bytes again and again",
        arguments: [
            "sed -i /^RW/p a.vmdk",
            #"printf '\002\000\000\000%.0s' $(seq 30000) | dd of=a-s001.vmdk bs=512 seek=2 conv=notrunc status=none"#,
        ])
    func refusesSharedGrains(change: String) throws {
        try shell("qemu-img create -q -f vmdk -o subformat=twoGbMaxExtentSparse a.vmdk 33M; \(change)")

        #expect(throws: VolumeError.self) { _ = try LooseFiles(at: workshop.path("a.vmdk")) }
    }

    // MARK: XenServer

    private static func record(_ kind: String, _ reference: String, _ fields: [String: String]) -> String {
        func members(_ fields: [String: String]) -> String {
            "<struct>" + fields.map { "<member><name>\($0)</name><value>\($1)</value></member>" }.joined() + "</struct>"
        }
        return "<value>" + members(["class": kind, "id": reference, "snapshot": members(fields)]) + "</value>"
    }

    /// The blocks 0, 2 and 7 have data. An empty block keeps a connection alive, and takes a number.
    private func makeXVA() throws -> [UInt8] {
        func list(_ references: String...) -> String { "<array><data>\(references.map { "<value>\($0)</value>" }.joined())</data></array>" }
        let records = [
            Self.record(
                "VM", "Ref:1",
                [
                    "name_label": "mail", "uuid": "0c36bd52-9f2e-4cf2-b9a8-2a4c8d2f7a01", "memory_dynamic_max": "1073741824",
                    "VCPUs_at_startup": "2", "HVM_boot_policy": "BIOS order", "is_a_snapshot": "<boolean>0</boolean>",
                    "HVM_boot_params": "<struct><member><name>firmware</name><value>uefi</value></member></struct>",
                    "VBDs": list("Ref:2", "Ref:3"), "VIFs": list(), "VTPMs": list("Ref:9"),
                ]),
            Self.record("VBD", "Ref:2", ["type": "CD", "userdevice": "3", "VDI": "OpaqueRef:NULL"]),
            Self.record("VBD", "Ref:3", ["type": "Disk", "userdevice": "4", "VDI": "Ref:4"]),
            Self.record("VDI", "Ref:4", ["virtual_size": "8388608"]),
            Self.record("VIF", "Ref:5", ["MAC": "6a:1b:00:00:00:01", "network": "Ref:6", "VM": "Ref:1"]),
            Self.record("network", "Ref:6", ["name_label": "LAN"]),
        ]
        let objects = "<member><name>objects</name><value><array><data>\(records.joined())</data></array></value></member>"
        try workshop.write("<value><struct>\(objects)</struct></value>".utf8, to: "ova.xml")
        let disk = try workshop.makeDisk()
        try shell("mkdir Ref:4")
        for (number, block) in [(0, 0), (2, 2), (4, nil), (8, 7)] as [(Int, Int?)] {
            let (name, bytes) = ("Ref:4/0000000\(number)", block.map { Array(disk[$0 << 20..<($0 + 1) << 20]) } ?? [])
            try workshop.write(bytes, to: name)
            guard number > 0 else {
                try shell("sha1sum < \(name) | head -c 40 > \(name).checksum")
                continue
            }
            try workshop.write(String(XXHash.of(bytes), radix: 16, uppercase: true).utf8, to: "\(name).xxhash")
        }
        return disk
    }

    @Test("an XVA file gives its machine, also if it is compressed", arguments: ["cat", "gzip", "zstd"])
    func readsXVA(program: String) async throws {
        let disk = try makeXVA()
        try shell("tar --format=v7 -cf - ova.xml Ref:4/* | \(program) > mail.xva")

        let found = try await imported("mail.xva")

        let machine = try #require(found.machine)
        #expect(found.disks == [disk] && machine.drives == [""] && machine.firmware == .uefi && machine.domainType == nil)
        #expect(machine.name == "mail" && machine.memory.count == 1_024 && machine.virtualCPUs == 2 && machine.uuid != nil)
        #expect(machine.interfaces == [.init(network: "LAN", address: 0x6A1B_0000_0001)] && machine.omissions.contains(.init(.tpm, "tpm")))
        #expect(machine.devices == ["xvde"])
    }

    @Test(
        "an XVA file names the settings for the boot that are lost",
        arguments: [
            ("s/firmware/order/; s/uefi/dnc/", "boot from the network"),
            ("s/HVM_boot_params/bios_strings/; s/firmware/system-serial-number/", "bios_strings"),
            ("s/HVM_boot_policy/PV_bootloader_args/; s/BIOS order/-q/", "PV_bootloader_args -q"),
        ])
    func namesXVASettings(edit: String, setting: String) async throws {
        _ = try makeXVA()
        try shell("sed -i '\(edit)' ova.xml; tar -cf mail.xva ova.xml Ref:4/*")

        let omissions = try await tool.inspect(workshop.path("mail.xva"), name: "mail").machines.flatMap(\.omissions)

        #expect(omissions.contains(ImportOmission(.setting, setting)))
    }

    @Test(
        "an XVA file with a changed block, or without its last one, is refused",
        arguments: [
            ("printf x | dd of=Ref:4/00000000 bs=1 seek=9999 conv=notrunc", "does not match its checksum"),
            ("printf x | dd of=Ref:4/00000002 bs=1 seek=9999 conv=notrunc", "does not match its checksum"),
            ("rm Ref:4/00000008*", "8388608 bytes, but it has"), ("rm Ref:4/00000002", "has no block"),
            ("rm Ref:4/00000002.xxhash", "has no checksum"),
        ])
    func refusesXVA(script: String, cause: String) async throws {
        _ = try makeXVA()
        try shell("\(script); tar -cf mail.xva ova.xml Ref:4/*")

        #expect(await refused("mail.xva").contains(cause))
    }

    @Test("XXH64 agrees with zstd, which has its lower half at the end of a file", arguments: [0, 3, 13, 32, 4_111])
    func hashes(count: Int) throws {
        let bytes = Array(try workshop.makeDisk().prefix(count))
        try workshop.write(bytes, to: "bytes")
        try shell("zstd -q --check bytes")

        let stored = Fields(bytes: Array(try workshop.read("bytes.zst").suffix(4)), order: .little).number(at: 0, as: UInt32.self)

        #expect(UInt32(truncatingIfNeeded: XXHash.of(bytes)) == stored)
    }

    // MARK: Oracle VM

    @Test("a template of Oracle VM gives its machine without anything that reaches the server", arguments: ["gnu", "pax"])
    func readsOracle(format: String) async throws {
        var disk = try workshop.makeDisk()
        // More stretches than the first header of tar has room for.
        for index in stride(from: 3 << 20, to: 7 << 20, by: 65_536) { disk[index] = 1 }
        try workshop.write(disk, to: "disk.raw")
        let configuration = """
            name = 'OVM_OL6'; memory = 2048; vcpus = 2; bootloader = '/usr/bin/pygrub'; device_model_args = ['-chardev', 'x']
            disk = ['file:/OVS/seed_pool/OVM_OL6/System.img,hda,w', 'phy:/dev/sdb,hdb,w']; vif = ['bridge=xenbr1,script=/bin/sh']
            """
        try workshop.write(configuration.utf8, to: "vm.cfg")
        try shell("mkdir ol; cp --sparse=always disk.raw ol/System.img; mv vm.cfg ol; tar --format=\(format) -Sczf ol.tgz ol")

        let found = try await imported("ol.tgz")

        let machine = try #require(found.machine)
        #expect(found.disks == [disk] && machine.domainType == .pv && machine.interfaces == [.init(network: "xenbr1")])
        #expect(Set(machine.omissions) == [.init(.setting, "bootloader"), .init(.setting, "device_model_args"), .init(.disk, "/dev/sdb")])
        #expect(machine.configuration.contains("hda") && !machine.configuration.contains("/bin"))
    }

    @Test("the named devices of a vm.cfg stop its import")
    func namesPoolDevices() async throws {
        try workshop.write(try workshop.makeDisk(), to: "a.img")
        try workshop.write("name = 'a'; memory = 64; disk = ['file:/a.img,xvda,w']; pool_devices = ['key']".utf8, to: "vm.cfg")
        try shell("tar -czf a.tgz vm.cfg a.img")

        let found = try await imported("a.tgz")

        #expect(found.machine?.omissions.contains(.init(.device, "pool_devices")) == true)
    }

    @Test("a raw disk that is shorter than its partitions needs an explicit request, although a descriptor names it")
    func findsCutDisk() async throws {
        try shell("truncate -s 8M a.img; echo ,6M | /sbin/sfdisk -q a.img; truncate -s 4M a.img")
        try shell("echo \"name = 'a'; disk = ['file:/a.img,xvda,w']\" > vm.cfg; tar -czf a.tgz vm.cfg a.img")

        #expect(try await tool.inspect(workshop.path("a.tgz"), name: "a.tgz").members.map(\.isUnrecognised) == [true])
    }

    // MARK: Firmware

    @Test(
        "the partition table shows the firmware, in each format",
        arguments: [
            ("label: gpt\n,2M,U", false, .uefi), ("label: gpt\n,2M,U", true, .uefi), ("label: dos\n,2M,L", true, .bios),
            ("label: gpt\n,1M,21686148-6449-6E6F-744E-656564454649\n,2M,U", true, .bios), ("label: gpt\n,2M,L", false, nil),
        ] as [(String, Bool, Firmware?)])
    func findsFirmware(table: String, hasBootCode: Bool, firmware: Firmware?) async throws {
        try workshop.write(table.utf8, to: "table")
        try shell("printf '\(hasBootCode ? "code" : "")' > disk.raw; truncate -s 8M disk.raw; /sbin/sfdisk -q disk.raw < table")
        try shell("gzip -k disk.raw")

        for name in [
            "disk.raw", "disk.raw.gz", try workshop.convert(to: "qcow2"), try workshop.convert(to: "vmdk", "subformat=streamOptimized"),
        ] {
            #expect(try await tool.inspect(workshop.path(name), name: name).members.map(\.firmware) == [firmware], "\(name)")
        }
    }
}
