import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("Settings and disks that reach the server itself")
struct HostAccessRouteTests {
    /// A pool that has released `/OVS/users` and `/dev/users`.
    private func scene() async throws -> Scene {
        let scene = try await Scene()
        try await scene.shareMachines()
        try await scene.offerBridge()
        let answer = try await scene.send("PATCH", "/v1/pool/settings", #"{"allowDiskPaths": ["/OVS/users", "/dev/users"]}"#)
        try #require(answer.status == 200, "\(answer.text)")
        return scene
    }

    private func create(_ text: String, as who: String, in scene: Scene) async throws -> Scene.Answer {
        let request = CreateMachineRequest(configuration: text, name: "web01")
        return try await scene.send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(request)), as: who)
    }

    private static func configuration(_ line: String) -> String {
        "name = 'web01'; memory = 64\nbootloader = 'pygrub'\ndisk = ['/OVS/users/web01.img,raw,xvda,w']\n\(line)\n"
    }

    @Test("a user can choose no setting that reaches the server, and the refusal names it and a remedy")
    func refusesUsers() async throws {
        let scene = try await scene()

        for (line, word) in HostileSettings.all {
            let answer = try await create(Self.configuration(line), as: "ulla", in: scene)

            #expect(answer.status == 403 && answer.problem?.refusal == "administrator-needed", "\(line): \(answer.text)")
            #expect(answer.problem?.whole.contains(word) == true, "\(line): \(answer.text)")
            #expect(answer.problem?.whole.contains("an administrator") == true, "\(line)")
        }
        #expect(await scene.gateway.state.machines.isEmpty)
    }

    @Test("an administrator can choose all of them")
    func allowsAdministrators() async throws {
        let scene = try await scene()

        for (line, _) in HostileSettings.all {
            let answer = try await create(Self.configuration(line), as: "admin", in: scene)

            #expect(answer.status == 201, "\(line): \(answer.text)")
            #expect(try await scene.send("DELETE", "/v1/vms/web01").status == 200)
        }
    }

    @Test(
        "ordinary configurations need no administrator",
        arguments: [
            "",
            // A paravirtualized machine of Oracle VM 2.
            """
            maxmem = 128; vcpus = 2
            bootloader = "/usr/bin/pygrub"
            extra = "console=hvc0 xencons=tty"
            disk = [ 'tap:aio:/OVS/users/12_web01/System.img,xvda1,w', 'phy:/dev/users/swap,xvda2,w', ]
            vif = [ 'bridge=xenbr0', '' ]
            vfb = [ 'type=vnc,vncunused=1,vncpasswd=' ]
            on_poweroff = 'destroy'; on_reboot = 'restart'; on_crash = 'restart'
            """,
            // A hardware virtualized machine of Oracle VM 3.
            """
            OVM_simple_name = 'erp'; OVM_domain_type = 'xen_hvm_pv_drivers'; OVM_high_availability = True; OVM_os_type = 'Oracle Linux 5'
            guest_os_type = 'linux'
            builder = 'hvm'; kernel = '/usr/lib/xen/boot/hvmloader'; device_model = '/usr/lib/xen/bin/qemu-dm'
            cpuid = ['1:edx=xxxxxxxxxxxxxxxxxxx0xxxxxxxxxxxx']
            pae = 1; acpi = 1; apic = 1; boot = 'cd'; timer_mode = 2; localtime = 0
            disk = [u'file:/OVS/users/u01.img,xvda,w', 'file:/OVS/users/asm0.img,xvdb,w!', 'file:/OVS/users/OL5.iso,hdc:cdrom,r']
            vif = ['type=netfront,bridge=xenbr0']
            vfb = ['type=vnc,vncunused=1,vnclisten=127.0.0.1,keymap=en-us']
            """,
            // Windows with xm.
            """
            builder = 'hvm'
            kernel = "/usr/lib/xen-4.17/boot/hvmloader"
            disk = [ 'file:/OVS/users/System.img,ioemu:hda,w', ',hdc:cdrom,r' ]
            vif = [ 'type=ioemu, bridge=xenbr0, model=e1000, rate=100Mb/s' ]
            boot = "dc"; vnc = 1; vncconsole = 1; vncunused = 1; sdl = 0; usb = 1; usbdevice = 'tablet'; serial = 'pty'; stdvga = 0
            """,
            // xl with UEFI.
            """
            type = "hvm"; bios = "ovmf"; vga = "stdvga"; videoram = 16; viridian = ['base', 'freq']; hdtype = "ahci"
            vnclisten = "127.0.0.1:5"; vncpasswd = "secret"; usbdevice = ['tablet']; serial = ['pty']; tsc_mode = "native"
            on_xend_stop = "shutdown"; nestedhvm = 0; cpu_weight = 256; cap = 50; shadow_memory = 8
            """,
            "type = 'pvh'; pvshim = 1; pvshim_cmdline = 'quiet'", "bootloader = ''; firmware = 'pvgrub64'",
            // A setting without a value is none.
            "pci = []; bootloader_args = ''; device_model_args = []; serial = ''; soundhw = None; ramdisk = ''",
            "disk = ['users/web01,,xvda', '/OVS//users/./b.img,raw,xvdb']",
        ])
    func allowsOrdinary(_ lines: String) async throws {
        let scene = try await scene()

        let answer = try await create(Self.configuration(lines), as: "ulla", in: scene)

        #expect(answer.status == 201, "\(answer.text)")
    }

    @Test("a user keeps what an administrator has chosen, and adds only what users may choose")
    func keepsApproved() async throws {
        let scene = try await scene()
        let approved = """
            bootloader = '/opt/loader'; device_model_args = ['-x']; vif = ['script=vif-own', '']
            disk = ['phy:/dev/sda,xvda,w', '/srv/old.iso,raw,hdc,cdrom', 'vdev=hdd, cdrom, script=block-own, target=x']
            """
        #expect(try await create(Self.configuration(approved), as: "admin", in: scene).status == 201)
        func status(_ method: String, _ path: String, _ body: String = "") async throws -> Int {
            try await scene.send(method, "/v1/vms/web01\(path)", body, as: "ulla").status
        }

        #expect(try await status("PATCH", "", #"{"memoryMiB": 128}"#) == 200)
        #expect(try await status("POST", "/disks", #"{"disk": "/OVS/users/b.img,raw,xvdb,w"}"#) == 200)
        #expect(try await status("POST", "/interfaces", #"{"interface": "bridge=xenbr0"}"#) == 200)
        #expect(try await status("PUT", "/cds/hdc", #"{"path": "/OVS/users/a.iso"}"#) == 200)

        #expect(try await status("POST", "/disks", #"{"disk": "/dev/sdb,raw,xvdc,w"}"#) == 403)
        // The machine has this disk already, but not for a second device.
        #expect(try await status("POST", "/disks", #"{"disk": "/dev/sda,raw,xvdc,w"}"#) == 403)
        #expect(try await status("POST", "/disks", #"{"disk": "/OVS/users/c.img,qcow2,xvdc,w"}"#) == 403)
        #expect(try await status("POST", "/interfaces", #"{"interface": "script=/bin/sh"}"#) == 403)
        #expect(try await status("PUT", "/cds/hdc", #"{"path": "/etc/shadow"}"#) == 403)
        // The script would get a text that no administrator has seen.
        #expect(try await status("PUT", "/cds/hdd", #"{"path": "/OVS/users/a.iso"}"#) == 403)

        #expect(try await status("DELETE", "/interfaces/0") == 200)
        #expect(try await status("DELETE", "/cds/hdc") == 200)
        #expect(try await status("DELETE", "/disks/xvda") == 200)
        #expect(try await status("POST", "/disks", #"{"disk": "/dev/sda,raw,xvda,w"}"#) == 403)
        let text = try #require(await scene.gateway.state.machines.values.first?.configuration)
        #expect(text.contains("/opt/loader") && text.contains("device_model_args") && !text.contains("/dev/sda"))
    }

    @Test("a user who edits a vm.cfg adds nothing that reaches the server")
    func checksEdits() async throws {
        let scene = try await scene()
        let approved = "bootloader = '/opt/loader'; device_model_args = ['-x']"
        #expect(try await create(Self.configuration(approved), as: "admin", in: scene).status == 201)
        func edit(adding line: String, as who: String = "ulla") async throws -> Int {
            let machine = try await scene.send("GET", "/v1/vms/web01", as: who).document(MachineDocument.self)
            let request = ChangeMachineRequest(
                configuration: (machine.configuration ?? "") + line + "\n", configurationVersion: machine.configurationVersion)
            return try await scene.send("PATCH", "/v1/vms/web01", bytes: Array(try APIJSON.encode(request)), as: who).status
        }

        #expect(try await edit(adding: "vcpus = 2") == 200)
        #expect(try await scene.send("PATCH", "/v1/vms/web01", #"{"description": "the shop"}"#, as: "ulla").status == 200)
        for line in [
            "ramdisk = '/etc/shadow'", "bootloader = '/bin/sh'", "device_model_args = ['-y']", "disk = ['/dev/sda,raw,xvda,w']",
            "vif = ['script=/bin/sh']", "on_crash = 'coredump-restart'",
        ] {
            #expect(try await edit(adding: line) == 403, "\(line)")
            #expect(try await edit(adding: line, as: "vera") == 403, "\(line)")
        }
        #expect(try await edit(adding: "ramdisk = '/boot/initrd'", as: "admin") == 200)
    }

    @Test("the pool shows released storage, and only an administrator changes it")
    func releasesStorage() async throws {
        let scene = try await scene()

        let refused = try await scene.send("PATCH", "/v1/pool/settings", #"{"allowDiskPaths": ["/OVS"]}"#, as: "ulla")
        let withdrawn = try await scene.send("PATCH", "/v1/pool/settings", #"{"disallowDiskPaths": ["/OVS/users/"]}"#)

        #expect(refused.status == 403)
        #expect(try withdrawn.document(PoolSettingsDocument.self).allowedDiskPaths == ["/dev/users"])
        #expect(try await create(Self.configuration(""), as: "ulla", in: scene).status == 403)
    }
}
