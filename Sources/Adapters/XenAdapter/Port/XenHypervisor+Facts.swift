import CXenLight
package import PoolModel
import ServerEnvironment
import Synchronization

extension XenHypervisor {
    /// The number of attempts to count memory that changes during the count.
    private static let counts = 4

    func facts(_ context: XenContext, _ roots: [StorageRoot]) throws(XenFailure) -> ServerFacts {
        let linux: LinuxServerFacts
        do throws(EnvironmentError) { linux = try LinuxServerFacts() } catch {
            throw XenFailure("read the server's resources", reason: "The memory size (MemTotal) is missing in /proc/meminfo.")
        }
        let version = try context.version()
        let info = try context.physicalInfo()
        var facts: ServerFacts = ServerFacts(
            totalMemory: XenMemoryShare.total(pages: info.total_pages), reservedMemory: try reservedMemory(context),
            processors: max(1, Int(clamping: info.nr_cpus)), cards: linux.cards, bridges: linux.bridges, storageRoots: roots,
            domainTypes: info.domainTypes, hypervisor: version.text,
            processor: XenProcessorReading(info).facts(LinuxProcessor(), info.domainTypes))
        facts.chargesOverhead = true
        return facts
    }

    func readDevices(_ context: XenContext) throws(XenFailure) -> [HostDevice] {
        let devices = DeviceInventory(iommu: try IOMMU.read(context)).read()
        memory.withLock {
            $0.devices = devices
            $0.devicesReadAt = ContinuousClock.now
        }
        return devices
    }

    /// Returns the memory that is not available to the pool. The count fails while domains are being built or destroyed. The last value is
    /// used then.
    private func reservedMemory(_ context: XenContext) throws(XenFailure) -> Mebibytes {
        var share = XenMemoryShare()
        for _ in 0..<Self.counts {
            let before = try context.physicalInfo()
            share = try memoryShare(context, before)
            let after = try context.physicalInfo()
            guard before.free_pages == after.free_pages, before.scrub_pages == after.scrub_pages else { continue }
            let reserved = share.reserved
            memory.withLock { $0.reserved = reserved }
            return reserved
        }
        return memory.withLock { $0.reserved } ?? share.reserved
    }

    private func memoryShare(_ context: XenContext, _ info: libxl_physinfo) throws(XenFailure) -> XenMemoryShare {
        let store = try XenStore(library)
        var share = XenMemoryShare(totalPages: info.total_pages, freePages: info.free_pages, scrubPages: info.scrub_pages)
        try forEachDomain(context) { domain in
            let isOurs = domain.domid != 0 && ownership(of: domain.domid, Self.uuid(of: domain), store) != nil
            if isOurs { share.poolKibibytes += domain.current_memkb + UInt64(paging(of: domain, store).count) * 1_024 }
        }
        return share
    }

    /// The page tables that Xen holds for a domain. The pool charges them to the machine, so they are not part of the reserve.
    private func paging(of info: libxl_dominfo, _ store: XenStore) -> Mebibytes {
        // For a PV domain, libxl only checks that the memory is free.
        guard info.domain_type != LIBXL_DOMAIN_TYPE_PV, !info.dying,
            let kibibytes = store.number("/local/domain/\(info.domid)/memory/static-max")
        else { return .zero }
        return GuestOverhead.paging(
            maximumMemory: Mebibytes(max(0, kibibytes) / 1_024), maximumVirtualCPUs: StoredAmounts.numbers(upTo: info.vcpu_max_id).count)
    }
}

/// The distribution of the server's memory.
package struct XenMemoryShare: Hashable, Sendable {
    /// The total memory in pages of 4 KiB, as in `libxl_physinfo`.
    package var totalPages: UInt64 = 0
    package var freePages: UInt64 = 0
    /// Freed pages that Xen still has to wipe.
    package var scrubPages: UInt64 = 0
    /// The memory of the pool's own domains, with their page tables.
    package var poolKibibytes: UInt64 = 0

    /// The reserved memory is rounded up to a multiple of this, in MiB. Xen's own data grows by a few MiB with every domain, and each
    /// changed value would cause a write to the pool's log.
    package static let step = 64

    package init() {}

    package init(totalPages: UInt64, freePages: UInt64, scrubPages: UInt64, poolKibibytes: UInt64 = 0) {
        self.totalPages = totalPages
        self.freePages = freePages
        self.scrubPages = scrubPages
        self.poolKibibytes = poolKibibytes
    }

    package static func total(pages: UInt64) -> Mebibytes { Mebibytes(Int(clamping: pages / 256)) }

    /// The memory that is never available to the pool: that of Xen, Domain-0 and unmanaged domains. Free memory and the pool's own memory
    /// are not part of it.
    package var reserved: Mebibytes {
        let total = Self.total(pages: totalPages).count
        let reachable = (freePages &+ scrubPages) / 256 &+ poolKibibytes / 1_024
        let rest = max(0, total - Int(clamping: reachable))
        return Mebibytes(min(total, (rest + Self.step - 1) / Self.step * Self.step))
    }
}
