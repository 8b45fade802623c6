import AgentCore
package import PoolModel

/// The resources that one domain of a pool has used on this server since it was built. All values are from the same moment.
package struct DomainUsage: Hashable, Sendable {
    /// Xen's number of the domain on this boot.
    package let domain: UInt32
    package let ownership: DomainOwnership
    /// The run time of all its virtual CPUs together. It only grows.
    package let processorTime: Duration
    /// The bytes of memory that it has now.
    package let memory: UInt64
    /// By name, at most ``mostDevices``.
    package let disks: [DiskUsage]
    /// By name, at most ``mostDevices``.
    package let interfaces: [InterfaceUsage]
    /// The time in which its virtual CPUs had work and did not run, together. It is an estimate, and only grows. Nil if it is unknown.
    package var waitTime: Duration?
    /// The run time of each virtual CPU, by its number. Each only grows. Empty if they are unknown, or if only one is online.
    package var timesOfProcessors: [Duration] = []
    /// The limit of its CPU time, in hundredths of one CPU. Nil without a limit.
    package var cap: Int?
    /// The guest's own report, which may be false or old. Nil if the guest makes none.
    package var guestMemory: MemoryUse?

    /// The largest number of disks of one domain, and also of interfaces.
    package static let mostDevices = 64

    package init(
        domain: UInt32, ownership: DomainOwnership, processorTime: Duration, memory: UInt64, disks: [DiskUsage] = [],
        interfaces: [InterfaceUsage] = []
    ) {
        self.domain = domain
        self.ownership = ownership
        self.processorTime = processorTime
        self.memory = memory
        self.disks = Array(disks.prefix(Self.mostDevices))
        self.interfaces = Array(interfaces.prefix(Self.mostDevices))
    }
}

/// The traffic of one disk, as the guest sees it. A value is nil if the host does not report it. The values only grow.
package struct DiskUsage: Hashable, Sendable {
    /// For example `xvda`.
    package let name: String
    package let readBytes: UInt64?
    package let writtenBytes: UInt64?
    /// The number of read requests.
    package let reads: UInt64?
    /// The number of write requests.
    package let writes: UInt64?
    package var timing: DiskTiming?

    package init(name: String, readBytes: UInt64?, writtenBytes: UInt64?, reads: UInt64?, writes: UInt64?) {
        self.name = name
        self.readBytes = readBytes
        self.writtenBytes = writtenBytes
        self.reads = reads
        self.writes = writes
    }
}

/// The traffic of one network interface, as the guest sees it. A value is nil if the host does not report it. The values only grow.
package struct InterfaceUsage: Hashable, Sendable {
    /// The position among the machine's interfaces, from 0. The card that a device model emulates has `-emulated` after it.
    package let name: String
    package let receivedBytes: UInt64?
    package let sentBytes: UInt64?
    package let receivedPackets: UInt64?
    package let sentPackets: UInt64?
    /// The packets of both directions that the server could not deliver. Those that a firewall refuses do not count.
    package var droppedPackets: UInt64?

    package init(name: String, receivedBytes: UInt64?, sentBytes: UInt64?, receivedPackets: UInt64?, sentPackets: UInt64?) {
        self.name = name
        self.receivedBytes = receivedBytes
        self.sentBytes = sentBytes
        self.receivedPackets = receivedPackets
        self.sentPackets = sentPackets
    }
}

/// The requests of a guest at the block device that Domain-0 has for its disk.
package struct DiskTiming: Hashable, Sendable {
    /// The finished reads, writes, discards and flushes.
    package let requests: UInt64
    /// The sum of their times. It begins at zero again after an overflow.
    package let milliseconds: UInt32
    /// The requests that have begun and have not ended.
    package let inFlight: UInt64

    package init(requests: UInt64, milliseconds: UInt32, inFlight: UInt64 = 0) {
        self.requests = requests
        self.milliseconds = milliseconds
        self.inFlight = inFlight
    }
}

/// The memory of an operating system, in bytes. Its caches count as available.
package struct MemoryUse: Hashable, Sendable {
    package let total: UInt64
    package let used: UInt64

    /// Nil if a value is missing or impossible.
    package init?(totalKibibytes: Int?, availableKibibytes: Int?) {
        guard let total: Int = totalKibibytes, let available: Int = availableKibibytes else { return nil }
        guard (1...1 << 40).contains(total), (0...total).contains(available) else { return nil }
        self.total = UInt64(total) * 1_024
        used = UInt64(total - available) * 1_024
    }

    /// From 0 to 1.
    package var share: Double { Double(used) / Double(total) }
}

/// The resources of Domain-0 itself, which serves the disks and the networks of all guests.
package struct Domain0Usage: Hashable, Sendable {
    package let processors: Int
    /// The time in which its CPUs had no work, together. It only grows.
    package let idleTime: Duration
    package let memory: MemoryUse?

    package init(processors: Int, idleTime: Duration, memory: MemoryUse?) {
        self.processors = processors
        self.idleTime = idleTime
        self.memory = memory
    }
}

/// A hypervisor that has a Domain-0.
package protocol Domain0Port: Sendable {
    /// Ends within a few seconds. Nil if the values cannot be read.
    func domain0Usage() async -> Domain0Usage?
}
