import PoolModel
import Testing
import VMConfigFile

@Suite("Settings that reach the server")
struct HostAccessTests {
    @Test(
        "the samples show which settings need an administrator",
        arguments: [
            ("oracle-hvm.cfg", []), ("xm-pv-pygrub.cfg", []), ("xm-hvm-windows.cfg", []),
            ("xl-hvm.cfg", [.disk("xvdb", parameters: ["format", "target"]), .key("cpus"), .key("usbdevice"), .key("vnclisten")]),
            (
                "xl-pvh.cfg",
                [
                    .key("kernel"), .key("ramdisk"), .key("on_crash"), .disk("xvdb", parameters: ["target"]),
                    .interface("0", parameters: ["script", "vifname"]), .interface("1", parameters: ["mtu"]), .key("channel"),
                    .key("p9"),
                ]
            ),
        ] as [(String, [HostSetting])])
    func readsSamples(_ sample: String, _ expected: [HostSetting]) throws {
        #expect(try Samples.read(sample).settings.hostSettings == expected)
    }

    @Test(
        "users may boot Debian's images of GRUB, and no other file of that folder",
        arguments: [("grub-x86_64-xen.bin", []), ("grub-i386-xen_pvh.bin", []), ("../../../etc/shadow", ["kernel"])] as [(String, [String])]
    )
    func allowsGrub(_ file: String, _ expected: [String]) throws {
        #expect(try configuration("kernel = '/usr/lib/grub-xen/\(file)'").settings.hostSettings == expected.map(HostSetting.key))
    }

    @Test("paths in the guest's disk need an administrator when they become paths of the server")
    func followsBootloader() throws {
        let paths = "kernel = '/vmlinuz'\nramdisk = '/initrd.img'\n"
        let former = try configuration(paths + "bootloader = 'pygrub'").settings

        #expect(try configuration(paths).settings.hostSettings(addedTo: former) == [.key("kernel"), .key("ramdisk")])
        #expect(former.hostSettings(addedTo: former) == [])
        var hardware = former
        hardware.domainType = .hardwareVirtualized
        #expect(hardware.hostSettings(addedTo: former) == [.key("kernel"), .key("ramdisk")])
    }

    @Test("the settings of one device are those of its element")
    func readsDevices() throws {
        let settings = try configuration(
            "disk = ['/a,qcow2,xvda', '/b,raw,xvdb']; vif = ['mac=00:16:3e:00:00:01,script=x', 'mac=00:16:3e:00:00:02']; ramdisk = '/x'"
        ).settings

        let found = ["xvda", "xvdb", "xvdc", "00:16:3e:00:00:01", "00:16:3e:00:00:02"].map { settings.hostSettings(ofDevice: $0) }
        let expected: [[HostSetting]] = [
            [.disk("xvda", parameters: ["format"])], [], [], [.interface("00:16:3e:00:00:01", parameters: ["script"])], [],
        ]
        #expect(found == expected)
    }

    @Test("a long list is cut, and no name in it is long or can control a terminal")
    func limitsTexts() throws {
        let keys = (0..<100).map { "key\($0) = 1" } + [String(repeating: "k", count: 255) + " = 1"]
        let many = try configuration(keys.joined(separator: "\n")).settings.hostSettings
        let long = try configuration(keys.last ?? "").settings.hostSettings

        #expect(many.count == 25 && many.last == .more(77))
        let name = if case .key(let name)? = long.first { name } else { "" }
        #expect(long.count == 1 && (1..<100).contains(name.utf8.count))
    }
}
