import AgentCore
import Glibc
import Logging
import PoolModel
import ServerEnvironment
import Synchronization

// The disks of a guest are synced before its machine may run on another server: after a suspend and after the end of the domain.
extension XenHypervisor {
    /// Enough for multipath to change to another path.
    private static let drainTime = Duration.seconds(30)

    private func drain(_ writes: QueuedWrites, _ what: String) throws(XenFailure) {
        guard !writes.drain(within: Self.drainTime) else { return }
        throw XenFailure(what, reason: "Writes of the guest still wait for the storage. Check it (`ovm storage ls`), then try again.")
    }

    /// Writes the cached disk data of a domain to the storage.
    func syncDisks(of domain: UInt32, _ what: String) throws(XenFailure) {
        let record = DiskRecord(try XenStore(library))
        try record.addForeignDevices(of: domain)
        try drain(record.queuedWrites(of: domain), what)
        for disk in record.disks(of: domain).sorted(by: { $0.key < $1.key }) { try sync(disk.value, what) }
    }

    private func sync(_ path: String, _ what: String) throws(XenFailure) {
        do throws(DiskFailure) { try DiskCache.sync(path) } catch { throw XenFailure(what, reason: error.reason) }
        try drainDirectWrites(to: path, what)
    }

    /// With `direct-io-safe`, QEMU writes past the cache of a block device. Domain-0 has no device of `HotplugScript`.
    private func drainDirectWrites(to path: String, _ what: String) throws(XenFailure) {
        guard let device = DiskCache.deviceNumber(path) else { return }
        try drain(QueuedWrites(of: 0, foreign: [device]), what)
    }

    /// Syncs a disk that no local guest uses any more. If the kernel could not write the data, the data is lost, and this function
    /// continues.
    private func settle(_ path: String, _ what: String) throws(XenFailure) {
        do throws(DiskFailure) { try DiskCache.sync(path) } catch {
            guard error.isFinal else { throw XenFailure(what, reason: error.reason) }
            log.error(
                "\(error.reason) These writes are lost. Repair the storage, then check the guest's file system on this virtual disk."
            )
        }
        try drainDirectWrites(to: path, what)
    }

    /// Syncs a disk that was detached from a domain.
    func settleDisk(_ device: String, of domain: UInt32, _ what: String) throws(XenFailure) {
        let store = try XenStore(library)
        let record = DiskRecord(store)
        let kept = store.names(below: "/libxl/\(domain)/device/vbd")
        try drain(record.queuedWrites(of: domain, except: kept), what)
        record.removeForeignDevices(of: domain, except: kept)
        guard let path = record.disks(of: domain)[device] else { return }
        try settle(path, what)
        record.remove(device, of: domain)
    }

    /// Syncs the disks of a domain that has gone. The domain is listed as dying until this is done.
    func settleDisks(of domain: UInt32) throws(XenFailure) {
        let record = DiskRecord(try XenStore(library))
        while !record.queuedWrites(of: domain).drain(within: Self.drainTime) {}
        for disk in record.disks(of: domain).sorted(by: { $0.key < $1.key }) {
            try settle(disk.value, "flush the disks of domain \(domain), which has stopped")
        }
        record.remove(domain)
    }

    /// Returns the domains that have gone but whose disks are not synced yet, and starts to sync them. Somebody else destroyed these
    /// domains, or the agent ended too early.
    ///
    /// - Parameters:
    ///   - recorded: the domains with a disk record. Read them before asking Xen for its domains.
    ///   - present: the domains that Xen has.
    func unsettledDomains(_ recorded: [DiskRecord.Domain], _ present: [DomainReport]) -> [DomainReport] {
        let alive = Dictionary(present.map { ($0.domain, $0.uuid) }) { first, _ in first }
        return recorded.filter { alive[$0.number] != $0.uuid }.map { gone in
            settleBesides(gone.number)
            return DomainReport(
                domain: gone.number, name: "domain-\(gone.number)", uuid: gone.uuid, state: .dying, memory: .zero, ownership: gone.ownership
            )
        }
    }

    /// The delay before the next attempt to sync a disk.
    private static let retrySeconds: UInt32 = 10

    /// Syncs the disks of a domain on a separate thread. A storage that does not answer may block this thread for ever.
    private func settleBesides(_ domain: UInt32) {
        let now = ContinuousClock.now
        let reported = memory.withLock { memory in
            let reported = memory.settling[domain]
            if reported.map({ now - $0 >= Self.slowness }) ?? true { memory.settling[domain] = now }
            return reported
        }
        if let reported {
            guard now - reported >= Self.slowness else { return }
            log.warning(
                """
                Domain \(domain) has ended, but its last disk writes have not reached the storage yet. The virtual machine cannot start \
                until these writes are saved. Check the storage. If the storage does not recover, reboot this Xen server.
                """)
            return
        }
        let isBegun = settlers.submit {
            do throws(XenFailure) { try self.settleDisks(of: domain) } catch {
                self.log.warning("\(error.sentence) The agent will try again.")
                sleep(Self.retrySeconds)
            }
            self.memory.withLock { $0.settling[domain] = nil }
        }
        if !isBegun { memory.withLock { $0.settling[domain] = nil } }
    }
}
