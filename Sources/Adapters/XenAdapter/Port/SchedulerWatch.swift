import CXenControl
import Glibc
import PoolModel
import Synchronization
import SystemBasics

/// Reads Xen's scheduler: the caps of domains, and the time that their CPUs wait. Xen tells only the guest that time, so a thread samples.
final class SchedulerWatch: @unchecked Sendable {
    /// It never changes after `init`. libxenctrl allows calls from several threads on one handle.
    private let scheduler: UnsafeMutablePointer<ovm_scheduler>
    private let samples: Mutex<WaitSamples> = Mutex(WaitSamples())

    /// Starts the thread, which runs until the process ends. Nil if the library or Xen is missing.
    init?() {
        let opened: UnsafeMutablePointer<ovm_scheduler> = .allocate(capacity: 1)
        opened.initialize(to: ovm_scheduler())
        guard ovm_scheduler_open(opened, "libxenctrl.so.\(XenLibraryNames.release)") else {
            opened.deallocate()
            return nil
        }
        scheduler = opened
        // Without the thread, all times stay unknown.
        _ = SystemThread.start(name: "ovm.cpu-waits") { self.keepSampling() }
    }

    /// Nil until the domain has been in a sample.
    func waitTime(of domain: UInt32) -> Duration? { samples.withLock { $0.times[domain] } }

    /// The run times of the first virtual CPUs of a domain, as far as Xen tells them.
    func runTimes(of domain: UInt32, count: UInt32) -> [Duration] {
        var times: [Duration] = []
        for number in 0..<count {
            let nanoseconds: Int64 = ovm_scheduler_time(scheduler, domain, number)
            guard nanoseconds >= 0 else { break }
            times.append(.nanoseconds(nanoseconds))
        }
        return times
    }

    /// In hundredths of one CPU. Nil without a cap.
    func cap(of domain: UInt32) -> Int? {
        let cap: UInt32 = ovm_scheduler_cap(scheduler, domain)
        return cap == 0 ? nil : Int(cap)
    }

    private func keepSampling() {
        var pause: Duration = .zero
        while true {
            // After a failure, all times are unknown.
            let waiting: [UInt32: Int] = sample() ?? [:]
            pause = samples.withLock { [pause] samples in
                samples.add(waiting, after: pause)
                return samples.pause
            }
            // A fixed pause could meet the same phase of the scheduler, or of a guest's timer, each time.
            usleep(UInt32(pause.wholeNanoseconds / 100_000 * Int64.random(in: 50...150)))
        }
    }

    private func sample() -> [UInt32: Int]? {
        var page: [ovm_waiting_domain] = Array(repeating: ovm_waiting_domain(), count: Int(ovm_domains_of_sample))
        var waiting: [UInt32: Int] = [:]
        var first: UInt32 = 1
        while true {
            let count: Int = Int(ovm_scheduler_sample(scheduler, first, &page))
            guard count >= 0 else { return nil }
            for domain in page.prefix(count) { waiting[domain.number] = Int(domain.waiting) }
            guard count == page.count else { return waiting }
            first = page[count - 1].number + 1
        }
    }
}
