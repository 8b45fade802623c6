import Foundation
import Leases
import Testing

@testable import XenAdapter

struct HolderHostTests {
    private static func shell(_ commands: String) -> Bool {
        var words = ["sh", "-ec", commands].map { (word: String) in strdup(word) } + [nil]
        defer { words.forEach { free($0) } }
        var (process, status): (pid_t, Int32) = (0, 0)
        return posix_spawn(&process, "/bin/sh", nil, nil, &words, environ) == 0 && waitpid(process, &status, 0) == process && status == 0
    }

    /// Whether a connection to this port of a neighbour makes the bridge send a frame.
    private static func leaves(port: Int) -> Bool {
        let sent = "$(ip -s link show lan | tail -1)"
        return shell("before=\(sent); timeout 0.5 bash -c ': </dev/tcp/10.9.0.2/\(port)' || true; [ \"$before\" != \"\(sent)\" ]")
    }

    @Test("the bar holds NFS back, and lets the agents' port pass", .enabled(if: geteuid() == 0, "A network namespace needs root."))
    func barsStorage() async {
        let found: [Bool] = await withCheckedContinuation { continuation in
            // The namespace belongs to this thread, and ends with it.
            Thread.detachNewThread {
                let unshare = unsafeBitCast(dlsym(dlopen(nil, RTLD_NOW), "unshare"), to: (@convention(c) (Int32) -> Int32).self)
                let setup = """
                    echo 1 > /proc/sys/net/ipv6/conf/default/disable_ipv6 || true
                    ip link add lan type bridge mcast_snooping 0; ip link add near type veth peer name far; ip link set near master lan
                    for device in lan near far; do ip link set $device up; done
                    ip address add 10.9.0.1/24 dev lan label lan:1; ip neighbour add 10.9.0.2 lladdr 02:00:00:00:00:02 dev lan
                    until ip link show lan | grep -q 'state UP'; do sleep 0.02; done
                    """
                guard unshare(0x4000_0000) == 0, Self.shell(setup) else { return continuation.resume(returning: []) }
                let bar = StorageBar(openPorts: [8899])
                continuation.resume(returning: [
                    bar.prepare() == nil, Self.leaves(port: 2049), bar.set(true), !Self.leaves(port: 2049), Self.leaves(port: 8899),
                    StorageBar(openPorts: [8899]).set(false), Self.leaves(port: 2049),
                ])
            }
        }

        #expect(found == Array(repeating: true, count: 7))
    }

    @Test(
        "the interface of a guest is no uplink, also if `vifname` has given it another name",
        arguments: [("up", true), ("unknown", true), ("down", false), ("lowerlayerdown", false)])
    func findsUplinks(state: String, hasCarrier: Bool) throws {
        let root = "/tmp/ovm-net-\(UUID().uuidString)"
        defer { _ = Self.shell("rm -r \(root)") }
        try #require(
            Self.shell(
                """
                mkdir \(root); cd \(root)
                for port in eth0 vif3.0 web web-emu ovmvx1; do mkdir -p $port/brport; echo up > $port/operstate; done
                mkdir web/device eth1; echo backend/vif/4/0 > web/device/nodename; echo 0x1002 > web-emu/tun_flags
                echo up > eth1/operstate; echo \(state) > eth0/operstate
                """))

        #expect(XenHolderHost.hasGuestNetwork(folder: root) == hasCarrier)
    }

    @Test("only writes that are known to use the network of Domain-0 can be barred")
    func followsDisks() throws {
        let root = "/tmp/ovm-disks-\(UUID().uuidString)"
        defer { _ = Self.shell("rm -r \(root)") }
        try #require(
            Self.shell(
                """
                mkdir \(root); cd \(root); put() { mkdir -p "${1%/*}"; printf "$2" > "$1"; }
                put proc/self/mounts '/dev/a / ext4 rw 0 0\\nnas:/ /nfs nfs4 proto=tcp 0 0\\nnas:/ /fast nfs4 rw,proto=rdma 0 0\\n'
                put proc/9/comm qemu-system-i38; put proc/9/cmdline 'qemu\\0-xen-domid\\0007\\0'
                mkdir proc/9/fd; ln -s /nfs/a.qcow2 proc/9/fd/5; ln -s /sys/devices/pci0000:00/0000:00:03.0/config proc/9/fd/6
                put sys/bus/xen-backend/devices/vbd-7-51712/physical_device fd:1
                mkdir -p sys/dev/block; ln -s ../dm-1 sys/dev/block/253:1
                put proc/10/comm lvm; put proc/10/cmdline 'lvm\\0lvcreate\\0--devices\\0/dev/dm-7\\0'; put proc/11/comm lvm
                put proc/12/comm lvm; put proc/12/cmdline 'lvm\\0pvs\\0--readonly\\0--devices\\0/dev/dm-8\\0'
                mkdir sys/class; cd sys/class; put scsi_host/host1/proc_name iscsi_tcp; put scsi_host/host2/proc_name qla2xxx
                put block/dm-1/slaves/loop0 ''; put block/dm-1/inflight '   3   1'; put block/loop0/loop/backing_file /nfs/a.img
                put block/loop1/loop/backing_file /fast/a.img; put block/dm-2/slaves/sda ''; put block/dm-2/slaves/sdb ''
                ln -s ../host1/sda block/sda; ln -s ../host2/sdb block/sdb; put block/dm-2/dm/name ovm_36-a
                put block/dm-1/slaves/loop2 ''; put block/loop2/loop/backing_file /run/ovm-storage/writes/5; put block/loop2/loop/dio 0
                put block/dm-3/dm/uuid mpath-37; put block/dm-3/slaves/sdc ''
                """))
        let disks = GuestDisks(root: root)

        #expect(disks.used(by: [7]) == (["dm-1"], [], ["/nfs/a.qcow2"]) && disks.used(by: [8]) == ([], [], []))
        #expect(disks.changingLUNs() == ["dm-7", "sda", "sdb", "sdc"])
        #expect(disks.hasWritesInFlight("dm-1") && !disks.hasWritesInFlight("dm-2"))
        #expect(["dm-1", "loop1", "sda", "sdb", "dm-2"].map(disks.isBarrable) == [true, false, true, false, false])
        #expect(["/var/log/qemu", "/nfs/a", "/fast/a"].map(disks.writes(toFile:)) == [.none, .barrable, .unbarrable])
    }
}
