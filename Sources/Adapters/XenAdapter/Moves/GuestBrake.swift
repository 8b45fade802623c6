import CXenLight
import Logging

/// Gives a migrating guest the caps that its pacer asks for. It belongs to the thread of the send. No failure here ends the migration.
final class GuestBrake {
    private let scheduling: DomainScheduling
    private let watch: SendWatch
    private let log: Logger
    private let hasCaps: Bool
    /// Nil while the guest has its own cap.
    private var cap: Int?

    /// - Parameter scheduling: its context must not be that of the send.
    init(_ scheduling: DomainScheduling, _ watch: SendWatch, _ log: Logger) {
        self.scheduling = scheduling
        self.watch = watch
        self.log = log
        let ownCap: Int? = scheduling.cap()
        hasCaps = ownCap != nil
        watch.begin(virtualCPUs: reading()?.virtualCPUs ?? 1, ownCap: ownCap ?? 0)
    }

    func take(_ progress: SaveProgress) {
        var processorTime: Duration?
        // Without the guest's CPU time, the pacer asks for no cap.
        if hasCaps, case .roundBegan = progress { processorTime = reading()?.processorTime }
        _ = apply(watch.take(progress, processorTime: processorTime))
    }

    /// - Returns: whether the guest has its own cap again.
    func release() -> Bool { apply(nil) }

    private func apply(_ wanted: Int?) -> Bool {
        guard wanted != cap else { return true }
        do throws(XenFailure) {
            if let wanted {
                // A call that fails may have done a part of its work.
                cap = wanted
                try scheduling.slow(to: wanted)
            } else {
                try scheduling.endSlowdown()
                cap = nil
            }
            return true
        } catch {
            log.warning("\(error.sentence)", metadata: ["domain": "\(scheduling.domain)"])
            return false
        }
    }

    private func reading() -> (virtualCPUs: Int, processorTime: Duration)? {
        let context: XenContext = scheduling.context
        var info: libxl_dominfo = libxl_dominfo()
        defer { context.library.libxl.libxl_dominfo_dispose(&info) }
        guard context.library.libxl.libxl_domain_info(context.handle, &info, scheduling.domain) == 0 else { return nil }
        return (Int(clamping: info.vcpu_online), .nanoseconds(info.cpu_time))
    }
}
