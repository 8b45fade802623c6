import PoolModel

/// The words of the messages about the limits of machines.
enum LimitWords {
    static let all: [Message: String] = [
        .alertLimitsNotApplied: "A limit of {vms} is not in force. The cause for {vm}: {cause}",
        .diskBypassesLimit: """
        Disk {disk} has no limit, because QEMU or another script serves it. => Use a raw disk that is not shared, or remove the limit.
        """,
        .emulatedDiskBypassesLimit: """
        Disk {disk} has no limit, because the guest does not use Xen's driver for it. => Install Xen's drivers in the guest, or remove \
        the limit.
        """,
        .interfaceBypassesLimit: """
        Interface {interface} has no limit, because it has its own script, name or backend. => Remove that setting from the interface, \
        or remove the limit.
        """,
        .limitFailed: "The server cannot limit the machine's {part}. {cause}",
        .limitSet: "Its limit `{limit}` is {value?now {value}|removed}.",
        .limitsAwaitUpgrade: "Servers of release 0.1.0 ignore the limits of disks and interfaces. => Finish the upgrade of the pool.",
        .movingDiskBypassesLimit: "The writes to disk {disk} have no limit until the disk has moved.",
        .schedulerIgnoresLimit: """
        Xen's scheduler on this server has no cap and no weight. => Use the scheduler `credit2`, or remove these limits.
        """,
    ]
}
