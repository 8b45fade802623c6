/// The memory that Xen needs for a domain, beside the memory of its guest.
///
/// The figures are those of libxl 4.17 and 4.20 (`libxl__get_required_paging_memory` and `libxl__domain_need_memory_calculate`). They
/// decide placements, so they are part of the format version.
package enum GuestOverhead {
    /// The page tables: 1 MiB for each virtual CPU, and 4 KiB for each MiB. Both count up to the limits of the domain.
    package static func paging(maximumMemory: Mebibytes, maximumVirtualCPUs: Int) -> Mebibytes {
        Mebibytes(bounded(maximumVirtualCPUs) + (bounded(maximumMemory.count) + 255) / 256)
    }

    /// All that must be free for the start. libxl adds up to 2 MiB to the page tables, and rounds the sum up to an even number.
    package static func whole(maximumMemory: Mebibytes, maximumVirtualCPUs: Int) -> Mebibytes {
        paging(maximumMemory: maximumMemory, maximumVirtualCPUs: maximumVirtualCPUs) + Mebibytes(3)
    }

    /// The pool does not check the limits of a machine as it checks the size. No sum of them may overflow.
    private static func bounded(_ amount: Int) -> Int { min(max(0, amount), PoolLimits.memoryMebibytes) }
}

extension MachineRequirements {
    /// Xen's own memory for this machine. A resize within the machine's limits does not change it.
    package var overhead: Mebibytes {
        GuestOverhead.whole(maximumMemory: max(memory, maximumMemory), maximumVirtualCPUs: max(virtualCPUs, maximumVirtualCPUs))
    }
}

extension ServerFacts {
    /// The part of an overhead that counts against this server's `capacity`.
    package func charged(_ overhead: Mebibytes) -> Mebibytes { chargesOverhead ? overhead : .zero }

    /// The part of `capacity` that a machine takes.
    package func memory(for machine: MachineRequirements) -> Mebibytes { machine.memory + charged(machine.overhead) }

    /// The memory to which a machine that is off can be set, so that it fits into `room`.
    package func largestMemory(of machine: MachineRequirements, in room: Mebibytes) -> Mebibytes {
        var resized: MachineRequirements = machine
        resized.resize(memory: room, virtualCPUs: nil, followsDown: true)
        return room - charged(resized.overhead)
    }
}
