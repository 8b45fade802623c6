import Foundation
import PoolModel
import Testing
import XenAdapter

struct BootTests {
    private func plan(_ lines: String, _ type: DomainType) throws -> XenDomainPlan {
        try XenDomainPlan(Scene.specification("name = 't'; memory = 64; disk = ['/a,raw,xvda,w']\n\(lines)", type: type))
    }

    @Test(
        "GRUB is the default, and each kind of guest gets its own image",
        arguments: [
            ("", .pv, .pv64), ("", .pvh, .pvh), ("pvshim = 1", .pvh, .pv64), ("firmware = 'pvgrub64'", .pv, .pv64),
            ("firmware = 'pvgrub32'", .pv, .pv32), ("firmware = 'pvgrub64'", .pvh, .pvh),
            ("firmware = 'pvgrub32'; pvshim = 1", .pvh, .pv32),
        ] as [(String, DomainType, GrubImage)])
    func choosesImage(_ lines: String, _ type: DomainType, _ image: GrubImage) throws {
        let plan = try plan(lines, type)

        #expect(plan.boot.kernel == image.rawValue && plan.boot.bootloader == nil && plan.warnings.isEmpty)
    }

    @Test("a boot loader gets the kernel, the ramdisk and the command line as its own arguments, because libxl aborts on two of them")
    func passesValuesToBootloader() throws {
        let lines = "bootloader = 'pygrub'; kernel = '/k'; ramdisk = '/r'; extra = 'quiet'; bootloader_args = '-q'"

        let build = try Scene.libxl(plan(lines, .pv))["b_info"]

        #expect((0..<4).map { build["bootloader_args"][$0].text } == ["--kernel=/k", "--ramdisk=/r", "--args=quiet", "-q"])
        for field in ["kernel", "ramdisk", "cmdline"] { #expect(build[field].value == nil) }
    }

    @Test("pygrub has limits for its memory and its time, and the kernel kills it first")
    func limitsPygrub() throws {
        let shown = "ulimit -v; ulimit -t; cat /proc/self/oom_score_adj"
        let process = Process()
        let pipe = Pipe()
        process.executableURL = URL(filePath: "/bin/sh")
        process.arguments = ["-c", PygrubLauncher.text.replacing("exec $pygrub \"$@\"", with: "{ \(shown); exit; }"), "sh", "/dev/null"]
        process.standardOutput = pipe

        try process.run()
        let output = try pipe.fileHandleForReading.readToEnd() ?? Data()
        process.waitUntilExit()

        #expect(String(decoding: output, as: UTF8.self) == "524288\n30\n1000\n")
    }

    @Test("pygrub stays, under its path in any release", arguments: ["pygrub", "/usr/bin/pygrub", "/usr/lib/xen-4.17/bin/pygrub"])
    func keepsPygrub(_ path: String) throws {
        let boot = try plan("bootloader = '\(path)'", .pv).boot

        #expect(boot.kernel == nil && boot.bootloader == "pygrub")
    }

    @Test("arguments for the kernel cause warnings, because GRUB does not pass them on")
    func warnsOfArguments() throws {
        #expect(try plan("root = '/dev/xvda1'; extra = 'quiet'", .pv).warnings.map(\.key) == ["root", "extra"])
    }

    @Test("a missing image is refused with its package")
    func namesPackage() throws {
        let error = #expect(throws: XenRefusal.self) { try GrubImage.require(GrubImage.pvh.rawValue) { _ in false } }

        #expect(error?.remedy.contains("apt-get install grub-xen-host") == true)
        try GrubImage.require(GrubImage.pvh.rawValue) { _ in true }
        try GrubImage.require("/boot/vmlinuz") { _ in false }
    }

    @Test("a machine with UEFI needs the firmware of the package", arguments: ["firmware = 'uefi'", "firmware = 'ovmf'", "bios = 'ovmf'"])
    func needsFirmware(_ line: String) throws {
        let hardware = try plan(line, .hvm).hardware

        #expect(hardware?.systemFirmwarePath == UEFIFirmware.path)
        #expect(throws: XenRefusal.self) { try UEFIFirmware.require(hardware) { _ in false } }
        try UEFIFirmware.require(hardware) { $0 == UEFIFirmware.path }
    }

    @Test("other machines start without that firmware", arguments: ["", "bios = 'seabios'", "bios = 'ovmf'; bios_path_override = '/b'"])
    func needsNoFirmware(_ line: String) throws {
        try UEFIFirmware.require(plan(line, .hvm).hardware) { _ in false }
    }

    @Test("an hvm machine has physical interrupts in every release, so that it can migrate from an older one")
    func keepsInterrupts() throws {
        let json = try #require(
            try LibxlDomainConfiguration(plan("", .hvm), ownership: nil, topology: Scene.topology, library: XenLibrary()).json)

        #expect(json.contains(#""pirq": "True""#) == (XenLibraryNames.release != "4.17"))
    }
}
