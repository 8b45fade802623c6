import Glibc
import AgentPorts
package import Logging

/// Waits for Xen after a boot. The agent may start before the kernel's modules for Xen and before xenstored.
package struct XenStart: Sendable {
    /// The time after which an error is final. Xen's own services need at most half a minute on Debian 12.
    private let limit: Duration
    private let pause: Duration
    private let log: Logger

    package init(limit: Duration = .seconds(300), pause: Duration = .seconds(2), log: Logger = Logger(label: "ovm.xen")) {
        self.limit = limit
        self.pause = pause
        self.log = log
    }

    /// Repeats `attempt` as long as Xen may still be starting.
    ///
    /// - Throws: the last error after the time limit, or at once an error that does not pass by itself.
    package func wait<Value>(for attempt: () async throws -> Value) async throws -> Value {
        let end = ContinuousClock.now + limit
        var isLogged = false
        while true {
            do {
                return try await attempt()
            } catch {
                guard let cause = Self.passingCause(of: error), ContinuousClock.now < end else { throw error }
                if !isLogged { log.warning("\(cause) Xen may still be starting. The agent will retry for \(limit.components.seconds) s.") }
                isLogged = true
            }
            try await Task.sleep(for: pause)
        }
    }

    /// The cause of an error that may pass by itself, as a sentence. Nil for all other errors.
    private static func passingCause(of error: any Error) -> String? {
        switch error {
        case let error as XenUnavailable: error.mayPass ? error.cause : nil
        case HypervisorError.unreachable(let reason, _): reason
        default: nil
        }
    }
}

extension XenStart {
    /// Makes libxl run each boot loader as the user of its domain, in an empty folder (XSA-443). Xen 4.17 has only this variable for that.
    ///
    /// - Precondition: no other thread reads the environment.
    package static func restrictBootloaders() { setenv("LIBXL_BOOTLOADER_RESTRICT", "1", 1) }
}
