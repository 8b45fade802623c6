import Glibc

/// Settings of this process that the agent needs.
package enum ProcessSettings {
    /// Disables core dumps. Writing one would keep the connections of the process open, and the other agents would notice its end late.
    ///
    /// The limit is one byte, because Linux ignores a limit of zero if a program receives the dumps (`|` in core_pattern(5)).
    /// systemd-coredump is such a program. One byte is a special value that means "no dump at all" (do_coredump in the kernel).
    package static func disableCoreDumps() {
        var limit = rlimit(rlim_cur: 1, rlim_max: 1)
        guard setrlimit(__rlimit_resource_t(RLIMIT_CORE.rawValue), &limit) != 0 else { return }
        // The hard limit is already zero, and only root can raise it.
        limit = rlimit(rlim_cur: 0, rlim_max: 0)
        setrlimit(__rlimit_resource_t(RLIMIT_CORE.rawValue), &limit)
    }

    /// Raises the limit on open files to the maximum for this process.
    package static func raiseFileLimit() {
        var limit = rlimit()
        guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    }

    /// Gives the calling thread priority over all others, if the process may do that. Its child threads and programs do not inherit it.
    package static func preferThisThread() {
        var parameters = sched_param()
        let resetOnFork: Int32 = 0x4000_0000
        guard sched_setscheduler(0, SCHED_OTHER | resetOnFork, &parameters) == 0 else { return }
        // On Linux, the priority belongs to the thread (setpriority(2)).
        setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, -10)
    }

    /// Lets all other processes go first, limits the memory of this one, and offers it to the kernel when memory runs out.
    package static func giveWay(memoryBytes: UInt) {
        setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 10)
        var limit = rlimit(rlim_cur: memoryBytes, rlim_max: memoryBytes)
        setrlimit(__rlimit_resource_t(RLIMIT_DATA.rawValue), &limit)
        let score = open("/proc/self/oom_score_adj", O_WRONLY)
        guard score >= 0 else { return }
        _ = write(score, "1000", 4)
        close(score)
    }

    /// The name of this server, up to the first dot.
    package static var hostName: String {
        var buffer = [CChar](repeating: 0, count: 256)
        guard gethostname(&buffer, buffer.count - 1) == 0 else { return "server" }
        let bytes = buffer.prefix { $0 != 0 && $0 != CChar(UInt8(ascii: ".")) }.map { UInt8(bitPattern: $0) }
        return bytes.isEmpty ? "server" : String(decoding: bytes, as: UTF8.self)
    }
}
