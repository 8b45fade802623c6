import CXenLight
import Synchronization

/// The cap and the weight of a running domain. Caps are in hundredths of one CPU, and 0 means no cap.
///
/// A migration may slow the guest down with a lower cap. xenstore has the guest's own cap meanwhile, so that the next agent can restore it.
struct DomainScheduling {
    /// Keeps a migration and an operator's change apart. Each of them changes both xenstore and Xen.
    final class Lock: Sendable {
        fileprivate let mutex: Mutex<Void> = Mutex(())
    }

    let domain: UInt32
    let context: XenContext
    let lock: Lock

    private var ownCapPath: String { "/local/domain/\(domain)/\(OwnershipRecord.ownCapNode)" }

    /// Xen's present cap. Nil if the domain's scheduler has no caps.
    func cap() -> Int? {
        var parameters: libxl_domain_sched_params = libxl_domain_sched_params()
        context.library.libxl.libxl_domain_sched_params_init(&parameters)
        guard context.library.libxl.libxl_domain_sched_params_get(context.handle, domain, &parameters) == 0 else { return nil }
        return parameters.cap >= 0 ? Int(parameters.cap) : nil
    }

    /// Sets the guest's own values. A guest that is slowed down gets a higher cap only after its migration.
    func set(cap own: Int, weight: Int, _ what: String) throws(XenFailure) {
        let store: XenStore = try XenStore(context.library)
        try lock.mutex.withLock { _ throws(XenFailure) in
            guard store.number(ownCapPath) != nil else { return try tellXen(cap: own, weight: weight, what) }
            try tellXen(cap: Self.lower(own, cap() ?? 0), weight: weight, what)
            try store.write(String(own), to: ownCapPath)
        }
    }

    func slow(to wanted: Int) throws(XenFailure) {
        let store: XenStore = try XenStore(context.library)
        try lock.mutex.withLock { _ throws(XenFailure) in
            guard let own: Int = store.number(ownCapPath) ?? cap() else { return }
            try store.write(String(own), to: ownCapPath)
            try tellXen(cap: Self.lower(own, wanted), weight: nil, "slow the guest down")
        }
    }

    /// Raises the cap of a guest that is slowed down. A late call does no harm, because it never lowers a cap.
    func raise(to wanted: Int) throws(XenFailure) {
        let store: XenStore = try XenStore(context.library)
        try lock.mutex.withLock { _ throws(XenFailure) in
            guard let own: Int = store.number(ownCapPath), let present: Int = cap() else { return }
            let raised: Int = Self.lower(own, wanted)
            guard present != 0, present < raised else { return }
            try tellXen(cap: raised, weight: nil, "raise the guest's cap")
        }
    }

    /// Gives the guest its own cap back, if it is slowed down.
    func endSlowdown() throws(XenFailure) {
        let store: XenStore = try XenStore(context.library)
        try lock.mutex.withLock { _ throws(XenFailure) in
            guard let own: Int = store.number(ownCapPath) else { return }
            try tellXen(cap: own, weight: nil, "give the guest its own cap back")
            store.remove(ownCapPath)
        }
    }

    /// The stricter one of two caps.
    static func lower(_ one: Int, _ other: Int) -> Int { one == 0 || other == 0 ? max(one, other) : min(one, other) }

    private func tellXen(cap: Int, weight: Int?, _ what: String) throws(XenFailure) {
        var parameters: libxl_domain_sched_params = libxl_domain_sched_params()
        context.library.libxl.libxl_domain_sched_params_init(&parameters)
        parameters.cap = Int32(clamping: cap)
        if let weight { parameters.weight = Int32(clamping: weight) }
        try context.require(context.library.libxl.libxl_domain_sched_params_set(context.handle, domain, &parameters), what)
    }
}
