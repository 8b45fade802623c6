import Foundation
import PoolModel
import Testing

@testable import ServerEnvironment

@Suite("facts about this computer")
struct MachineTests {
    @Test("memory, cards and bridges are read from proc and sys; interfaces of virtual machines do not count as cards")
    func readsFacts() throws {
        try withFolder { (folder) throws in
            let net = "\(folder)/class/net"
            for path in [
                "eth0/device", "eth1/device", "vif1.0/device", "tap1.0", "lo", "xenbr0/bridge", "xenbr0/brif/eth0", "xenbr0/brif/vif1.0",
            ] {
                try FileManager.default.createDirectory(atPath: "\(net)/\(path)", withIntermediateDirectories: true)
            }
            for (interface, bus) in [("eth0", "virtio"), ("vif1.0", "xen-backend")] {
                try FileManager.default.createSymbolicLink(
                    atPath: "\(net)/\(interface)/device/subsystem", withDestinationPath: "../../bus/\(bus)")
            }
            try Data("10000\n".utf8).write(to: URL(filePath: "\(net)/eth0/speed"))
            try Data("-1\n".utf8).write(to: URL(filePath: "\(net)/eth1/speed"))
            try Data("MemTotal:       16316416 kB\nMemFree: 1 kB\n".utf8).write(to: URL(filePath: "\(folder)/meminfo"))

            let facts = try LinuxServerFacts(processes: folder, system: folder)

            #expect(facts.memory == Mebibytes(15_934))
            #expect(facts.processors >= 1)
            #expect(
                facts.cards == [
                    NetworkInterfaceCard(name: "eth0", speed: KilobitsPerSecond(10_000_000)),
                    NetworkInterfaceCard(name: "eth1", speed: LinuxServerFacts.presumedSpeed),
                ])
            #expect(facts.bridges == [NetworkBridge(name: "xenbr0", cards: ["eth0"])])
        }
    }

    @Test("the vendor and model of the first CPU are read; they may be missing")
    func readsProcessor() throws {
        try withFolder { (folder) throws in
            let text = """
                processor\t: 0
                vendor_id\t: GenuineIntel
                model\t\t: 85
                model name\t: Intel(R) Xeon(R)  Gold 6130 CPU @ 2.10GHz

                processor\t: 1
                vendor_id\t: AuthenticAMD
                model name\t: another
                """
            try Data(text.utf8).write(to: URL(filePath: "\(folder)/cpuinfo"))

            let read = LinuxProcessor(processes: folder)

            #expect(read == LinuxProcessor(cpuinfo: text))
            #expect((read.vendor, read.model) == ("GenuineIntel", "Intel(R) Xeon(R) Gold 6130 CPU @ 2.10GHz"))
            for other in ["", "vendor_id", "vendor_id:", "BogoMIPS\t: 62.50\nFeatures\t: fp asimd\n"] {
                let none = LinuxProcessor(cpuinfo: other)
                #expect(none.vendor.isEmpty && none.model.isEmpty, "\(other)")
            }
            #expect(LinuxProcessor(processes: "\(folder)/none").model.isEmpty)
        }
    }

    @Test(
        "storage roots are the existing folders; the nearest mount decides whether they are shared, and /dev has no space")
    func readsStorageRoots() throws {
        try withFolder { (folder) throws in
            let real = URL(filePath: folder).resolvingSymlinksInPath().path(percentEncoded: false)
            for name in ["own", "ovs", "dev"] {
                try FileManager.default.createDirectory(atPath: "\(folder)/\(name)", withIntermediateDirectories: false)
            }
            try Data("x".utf8).write(to: URL(filePath: "\(folder)/file"))
            let mounts =
                "/dev/vda / ext4 rw 0 0\nfiler:/ovs \(real)/ovs nfs4 rw 0 0\n"
                + "udev \(real)/dev xfs rw 0 0\nudev \(real)/dev devtmpfs rw 0 0\n"
            try Data(mounts.utf8).write(to: URL(filePath: "\(folder)/mounts"))

            let names = ["own", "ovs", "dev", "file", "none"]
            let roots = StorageRootReading.read(names.map { "\(folder)/\($0)" }, former: [], mounts: "\(folder)/mounts")

            #expect(roots.map(\.path) == ["own", "ovs", "dev"].map { "\(folder)/\($0)" })
            #expect(roots.map(\.isShared) == [false, true, false])
            #expect(roots.map { $0.capacity > .zero } == [true, true, false])
        }
    }

    @Test(
        "the space of a storage root is reported in steps, and the old value stays while that much is free",
        arguments: [
            (available: 1_000, former: nil, told: 1_000), (available: 999, former: nil, told: 900),
            (available: 999, former: 900, told: 900),
            (available: 1_099, former: 900, told: 900), (available: 1_100, former: 900, told: 1_100),
            (available: 899, former: 900, told: 800), (available: 901, former: 800, told: 800), (available: 0, former: 100, told: 0),
        ])
    func tellsSpace(available: Int, former: Int?, told: Int) {
        let capacity = StorageRootReading.capacity(
            available: Mebibytes(available), size: Mebibytes(1_600), former: former.map { Mebibytes($0) })

        #expect(capacity == Mebibytes(told))
    }

    @Test("facts without the memory size are refused")
    func refusesWithoutMemory() throws {
        try withFolder { (folder) throws in
            let error = refusal { () throws(EnvironmentError) in _ = try LinuxServerFacts(processes: folder, system: folder) }

            #expect(
                error
                    == .refused(
                        operation: "read the memory size from", path: "\(folder)/meminfo", reason: "it has no line MemTotal in kB"))
        }
    }

    @Test("the facts of this computer can be read, and its boot identifier does not change")
    func readsThisMachine() throws {
        let facts = try LinuxServerFacts()

        #expect(facts.memory > .zero)
        #expect(try BootIdentifier.read() == BootIdentifier.read())
        #expect(!ProcessSettings.hostName.isEmpty && !ProcessSettings.hostName.contains("."))
    }

    @Test("an invalid boot identifier is refused")
    func refusesBoot() throws {
        try withFolder { (folder) throws in
            let file = "\(folder)/boot_id"
            try Data("none\n".utf8).write(to: URL(filePath: file))

            let error = refusal { () throws(EnvironmentError) in _ = try BootIdentifier.read(path: file) }

            #expect(
                error
                    == .refused(
                        operation: "read the boot identifier from", path: file, reason: "the file is unreadable or contains no UUID"))
        }
    }

    @Test(
        "a hardware UUID is read in upper and lower case; invalid ones and those for none are ignored",
        arguments: [
            ("4C4C4544-0051-3210-8057-b4c04f564d31\n", "4c4c4544-0051-3210-8057-b4c04f564d31"),
            ("00000000-0000-0000-0000-000000000000\n", nil), ("FFFFFFFF-FFFF-FFFF-FFFF-FFFFFFFFFFFF\n", nil), ("", nil),
            ("Not Settable\n", nil), (String(repeating: "4", count: 100_000), nil),
        ])
    func readsHardware(text: String, expected: String?) throws {
        try withFolder { (folder) throws in
            let file = "\(folder)/product_uuid"
            try Data(text.utf8).write(to: URL(filePath: file))

            #expect(HardwareIdentifier.read(path: file)?.description == expected)
            #expect(HardwareIdentifier.read(path: "\(folder)/none") == nil)
            #expect(HardwareIdentifier.read(path: folder) == nil)
        }
    }

    @Test("chosen ports are different, free, and below those of outgoing connections")
    func choosesPorts() throws {
        let ports = try FreePorts.choose(6)

        #expect(Set(ports).count == 6)
        #expect(ports.allSatisfy { (10_000..<65_536).contains($0) && $0 < FreePorts.ephemeralStart() })
        let listener = try Listener(host: "127.0.0.1")
        #expect(!FreePorts.isFree(listener.port))
    }

    @Test("a port in use is detected with every name of the address", arguments: ["127.0.0.1", "localhost", "::1"])
    func seesTakenPort(_ host: String) throws {
        let listener = try Listener(host: host)

        #expect(FreePorts.blockedReason(host: host, port: listener.port) == .portTaken)
    }

    @Test("a foreign address and an unknown name have their own errors, and a free port has none")
    func tellsBlockedReasonsApart() throws {
        let port = try FreePorts.choose(1)[0]

        // TEST-NET-1 (RFC 5737) belongs to nobody, and .invalid (RFC 6761) has no names.
        let foreign = FreePorts.blockedReason(host: "192.0.2.1", port: port)
        let nameless = FreePorts.blockedReason(host: "server.invalid", port: port)

        #expect(foreign == .foreignAddress)
        guard case .unknownHost = nameless else { throw Missing() }
        #expect(FreePorts.blockedReason(host: "localhost", port: port) == nil)
    }

    @Test("core dumps are disabled, to files and to programs, and the limit on open files is at its maximum")
    func limitsProcess() {
        ProcessSettings.disableCoreDumps()
        ProcessSettings.raiseFileLimit()

        var core = rlimit()
        var files = rlimit()
        #expect(getrlimit(__rlimit_resource_t(RLIMIT_CORE.rawValue), &core) == 0)
        #expect(getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &files) == 0)
        #expect(core.rlim_cur <= 1 && core.rlim_max <= 1)
        #expect(files.rlim_cur == files.rlim_max)
    }
}
