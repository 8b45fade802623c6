import APIDocuments
import Foundation
import Testing

@Suite("`ovm vm import` with a real pool", SharedPool())
struct ImportCommandTests {
    private let scene: ProgramScene

    init() throws { scene = try ProgramScene() }

    private func ovm(_ words: String...) throws -> ProgramScene.Outcome { try scene.run(words + ["--pool", SharedPool.file]) }

    @Test("a kept upload is compared with --sha256, and a failed import leaves no machine")
    func refuses() throws {
        // The header is sound, but QEMU cannot decompress the data.
        let script = """
            yes | head -c 1M > a.raw; qemu-img convert -c -O qcow2 a.raw bad.qcow2
            dd if=/dev/zero of=bad.qcow2 bs=64k seek=5 count=1 conv=notrunc
            """
        let shell = Process()
        shell.executableURL = URL(filePath: "/bin/sh")
        shell.arguments = ["-ec", script]
        shell.currentDirectoryURL = URL(filePath: scene.folder)
        try shell.run()
        shell.waitUntilExit()
        let file = "\(scene.folder)/bad.qcow2"

        let trial = try ovm("vm", "import", file, "--dry-run")
        let other = try ovm("vm", "import", file, "--dry-run", "--sha256", String(repeating: "0", count: 64))
        let failed = try ovm("vm", "import", file)

        #expect(trial.status == 0 && other.status != 0 && failed.status == 1, "\(trial) \(other) \(failed)")
        #expect(try ovm("vm", "show", "bad").status == 1 && ovm("disk", "delete", "bad.qcow2").status == 0)
    }

    @Test("a folder of ESXi becomes a machine with the same bytes, and leaves no package behind")
    func importsFolder() throws {
        // The name of the data file is too long for a plain tar header.
        let (folder, flat) = ("\(scene.folder)/erp", "\(String(repeating: "erp ", count: 30))-flat.vmdk")
        let disk = Data((0..<2 << 20).map { UInt8(truncatingIfNeeded: $0 % 251) })
        let files = [
            "erp.vmx": """
            displayName = "erp"\nmemSize = "64"\nuuid.bios = "56 4d 6f ca 63 a5 a8 3e-13 ec 73 89 1d 94 89 23"
            scsi0:0.present = "TRUE"\nscsi0:0.fileName = "erp.vmdk"\nide1:0.present = "TRUE"\nide1:0.fileName = "setup.iso"
            ethernet0.present = "TRUE"\nethernet0.networkName = "VM Network"\nethernet0.generatedAddress = "00:0c:29:94:89:23"
            """, "erp.vmdk": "# Disk DescriptorFile\nRW 4096 VMFS \"\(flat)\"\n",
            "setup.iso": String(repeating: " ", count: 0x8001) + "BEA01",
        ]
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        for (name, text) in files { try text.write(toFile: "\(folder)/\(name)", atomically: true, encoding: .utf8) }
        try disk.write(to: URL(filePath: "\(folder)/\(flat)"))

        let trial = try ovm("vm", "import", folder, "--dry-run", "--map-network", "VM Network=xenbr0")
        let before = try ovm("vm", "show", "erp")
        // The kept upload has the former descriptor.
        try (files["erp.vmx", default: ""] + "\nnumvcpus = 2\nserial0.present = TRUE").write(
            toFile: "\(folder)/erp.vmx", atomically: true, encoding: .utf8)
        try disk.write(to: URL(filePath: "\(folder)/old.img"))
        #expect(try ovm("vm", "import", folder).errors.contains("--leave-out=old.img"))
        let made = try ovm(
            "vm", "import", folder, "--map-network", "VM Network=xenbr0", "--leave-out=old.img", "--leave-out", "serial0")
        let machine = try ovm("vm", "show", "erp", "-o", "json")
        let stored = try ovm("disk", "show", "erp-disk1", "-o", "json")

        #expect(trial.status == 0 && trial.output.contains("00:0c:29:94:89:23") && before.status == 1, "\(trial)")
        try #require(made.status == 0, "\(made)")
        #expect(machine.output.contains("564d6fca-63a5-a83e-13ec-73891d948923") && machine.output.contains("erp-cd1"))
        let path = try APIJSON.decode(VolumeDocument.self, from: Data(stored.output.utf8)).path
        #expect(try Data(contentsOf: URL(filePath: path)) == disk)
        #expect(try ovm("disk", "show", "erp").status == 1)
        #expect(try ovm("vm", "delete", "erp", "--disks").status == 0)
    }
}
