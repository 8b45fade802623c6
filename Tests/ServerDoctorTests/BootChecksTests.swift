import APIDocuments
import Testing

@testable import ServerDoctor

@Suite("The checks of the boot")
struct BootChecksTests {
    private func server(processors: Int = 2) throws -> FakeServer {
        let fake = try FakeServer()
        try fake.write("proc/version", "Linux version 6.1.0-40-amd64 #1 SMP PREEMPT_DYNAMIC Debian\n")
        try fake.write("proc/cmdline", "placeholder ro preempt=full\n")
        try fake.write("sys/devices/system/cpu/cpufreq/boost", "")
        for number in 0..<processors { try fake.write("sys/devices/system/cpu/cpu\(number)/uevent", "") }
        return fake
    }

    @Test("each missing option of Xen is named", arguments: ["ucode", "gnttab_max_frames", "gnttab_max_maptrack_frames"])
    func missesOption(name: String) async throws {
        let fake = try server()
        let before = await fake.words(.bootOptions)
        let rest = FakeServer.options.split(separator: " ").filter { !$0.hasPrefix("\(name)=") }.joined(separator: " ")
        fake.server.xen = { .running(version: "4.17.5", commandLine: rest) }

        let result = try #require(await fake.run([.bootOptions]).first)

        #expect(before == ["passed"])
        #expect(result.code == "boot-options-missing" && result.detail.hasPrefix("Without \(name)"))
    }

    @Test("many vCPUs of Domain-0 fail, unless the operator has chosen them")
    func countsProcessors() async throws {
        let fake = try server(processors: 17)
        let unlimited = await fake.words(.bootOptions)
        fake.server.xen = { .running(version: "4.17.5", commandLine: FakeServer.options + " dom0_max_vcpus=17") }
        let chosen = await fake.words(.bootOptions)
        let few = try await server(processors: 16).words(.bootOptions)

        #expect(unlimited + chosen + few == ["boot-options-missing", "passed", "passed"])
    }

    @Test("the running mode of preemption counts before the boot option")
    func readsPreemption() async throws {
        let fake = try server()
        try fake.write("sys/kernel/debug/sched/preempt", "none (voluntary) full \n")
        var words = await fake.words(.bootOptions)
        try fake.write("proc/cmdline", "ro\n")
        try fake.write("sys/kernel/debug/sched/preempt", "none voluntary (full) \n")
        words += await fake.words(.bootOptions)
        try fake.remove("sys/kernel/debug")
        words += await fake.words(.bootOptions)
        try fake.write("proc/version", "Linux version 6.1.0 #1 SMP\n")
        words += await fake.words(.bootOptions)

        #expect(words == ["boot-options-missing", "passed", "boot-options-missing", "passed"])
    }

    @Test("a real server needs the microcode of its maker")
    func missesMicrocode() async throws {
        let fake = try server()
        try fake.write("proc/cpuinfo", "processor\t: 0\nvendor_id\t: AuthenticAMD\n")
        try fake.write("lib/firmware/intel-ucode/06-55-07", "")
        let result = try #require(await fake.run([.firmware]).first)
        try fake.write("sys/class/dmi/id/sys_vendor", "QEMU\n")
        var words = await fake.words(.firmware)
        try fake.write("sys/class/dmi/id/sys_vendor", "Dell Inc.\n")
        try fake.write("lib/firmware/amd-ucode/microcode_amd_fam19h.bin", "")
        words += await fake.words(.firmware)

        #expect(result.code == "firmware-missing" && result.fix?.contains("amd64-microcode") == true)
        #expect(words == ["passed", "passed"])
    }

    @Test("an E810 fails without its firmware, and until it runs with it")
    func missesCardFirmware() async throws {
        let fake = try server()
        try fake.write("sys/bus/pci/drivers/ice/0000:17:00.0/net/ens1f0/uevent", "")
        let result = try #require(await fake.run([.firmware]).first)
        try fake.write("lib/firmware/intel/ice/ddp/ice.pkg", "")
        var words = await fake.words(.firmware)
        try fake.write("sys/class/net/ens1f0/queues/tx-1/tx_timeout", "")
        words += await fake.words(.firmware)

        #expect(result.detail.contains("ens1f0") && result.fix?.contains("firmware-intel-misc") == true)
        #expect(words == ["firmware-missing", "passed"])
    }
}
