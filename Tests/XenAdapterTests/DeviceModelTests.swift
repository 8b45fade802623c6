import Foundation
import PoolModel
import Testing
import XenAdapter

@Suite("Restricted device models") struct DeviceModelTests {
    @Test("the device model of an hvm machine is restricted, and started by our program")
    func restricts() throws {
        let build = try Scene.libxl("disk = ['file:/OVS/a.img,xvda,w', '/a.iso,raw,hdc,cdrom']", type: .hvm)["b_info"]

        #expect(build["dm_restrict"].flag == true && build["device_model"].text == DeviceModelLauncher.standard.path)
        #expect(build["type.hvm"]["vkb_device"].flag == false)
    }

    @Test("disks are opened for writing at the start, a screen fits into a file, and only image files have no limit")
    func launches() throws {
        let own = "printf '%s\\n' \"$(ulimit -f)\""
        let script = DeviceModelLauncher.text.replacing("exec \(XenDomainTypes.deviceModel)", with: "\(own); printf '%s\\n'")
        func launched(_ arguments: String...) throws -> [String] {
            let (process, pipe) = (Process(), Pipe())
            process.executableURL = URL(filePath: "/bin/sh")
            process.arguments = ["-c", "ulimit -S -f 512; " + script, "sh"] + arguments
            process.standardOutput = pipe
            try process.run()
            let output = try pipe.fileHandleForReading.readToEnd() ?? Data()
            process.waitUntilExit()
            return String(decoding: output, as: UTF8.self).split(separator: "\n").map(String.init)
        }

        // The shell counts blocks of 512 bytes.
        let limit = String((256 << 20) / 512)
        let cd = "if=none,readonly=on,id=ide-5632,file=/a b.iso,format=raw"
        #expect(try launched("-drive", "file=/dev/vg/a,if=ide", cd) == [limit, "-drive", "file=/dev/vg/a,if=ide,auto-read-only=off", cd])
        #expect(try launched("-drive", "file=/a b.img,if=ide") == ["unlimited", "-drive", "file=/a b.img,if=ide,auto-read-only=off"])
        #expect(try launched("file=/dev/dm-3") == [limit, "file=/dev/dm-3,auto-read-only=off,cache.writeback=off"])
        #expect(try launched("-machine", "none,accel=xen") == [limit, "-machine", "none,accel=xen", "-run-with", "user=65534:65534"])
    }

    @Test(
        "a device model that serves a disk itself is not restricted, and a warning says so",
        arguments: ["/dev/a,raw,xvdb,w!", "/a.qcow2,qcow2,xvdb,rw", "vdev=xvdb,target=rbd:pool/image"])
    func servesDisks(disk: String) throws {
        let plan = try Scene.plan("disk = ['phy:/dev/vg/a,xvda,w', '\(disk)']", type: .hvm)

        #expect(!plan.deviceModel.isRestricted)
        #expect(plan.warnings.last?.sentence.hasPrefix("The device model (QEMU) runs as root, without restrictions") == true)
        #expect(plan.warnings.last?.sentence.contains("xvdb") == true)
    }

    @Test("the vm.cfg can switch the restriction off, or choose a user or another device model; pv machines have none")
    func followsConfiguration() throws {
        let off = try Scene.libxl("dm_restrict = 0", type: .hvm)["b_info"]
        let own = try Scene.libxl(
            "device_model_user = 'web'; device_model_override = '/my/qemu'; disk = ['file:/OVS/a.img,xvda,w']", type: .hvm)["b_info"]
        let paravirtualized = try Scene.libxl("disk = ['file:/OVS/a.img,xvda,w']")["b_info"]

        #expect(off["dm_restrict"].flag != true)
        #expect(own["dm_restrict"].flag == true && own["device_model"].text == "/my/qemu" && own["device_model_user"].text == "web")
        #expect(paravirtualized["dm_restrict"].flag != true && paravirtualized["device_model"].value == nil)
    }

    @Test("the program that starts the device model is written once, and again if somebody has changed it")
    func installs() throws {
        let folder = NSTemporaryDirectory() + "/launcher-\(UUID())"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let launcher = DeviceModelLauncher(path: folder + "/start")
        func number() throws -> Int? { try FileManager.default.attributesOfItem(atPath: launcher.path)[.systemFileNumber] as? Int }

        try launcher.install()
        let first = try number()
        try launcher.install()
        let second = try number()
        try "#!/bin/sh\n".write(toFile: launcher.path, atomically: false, encoding: .utf8)
        try launcher.install()

        #expect(first == second)
        #expect(try String(contentsOfFile: launcher.path, encoding: .utf8) == DeviceModelLauncher.text)
        #expect(try FileManager.default.attributesOfItem(atPath: launcher.path)[.posixPermissions] as? Int == 0o700)
    }
}
