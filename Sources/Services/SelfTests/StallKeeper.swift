import AgentCore
import AgentPorts
import APIDocuments
import LeaseDevices
import Logging
import PoolModel
import PoolRequests
import Synchronization

/// The part of the test of fencing on the server that is reset. No stall outlasts its test or its agent.
final class StallKeeper: Sendable {
    /// The test has its verdict after this time.
    private static let longestStall: Duration = .seconds(200)

    private let stall: HolderStall
    private let hypervisor: any HypervisorPort
    private let log: Logger
    private let deadline: Mutex<ContinuousClock.Instant?> = Mutex(nil)

    init(_ stall: HolderStall, hypervisor: any HypervisorPort, log: Logger) {
        self.stall = stall
        self.hypervisor = hypervisor
        self.log = log
        stall.end()
    }

    /// Works until the task is cancelled.
    func run() async {
        while await Cadence.wait(.seconds(10)) {
            if let end = deadline.withLock({ $0 }), end < ContinuousClock.now { resume() }
        }
        resume()
    }

    func take(_ step: SelfTestStepRequest.Step, of test: String) async throws(APIRefusal) -> SelfTestStepDocument {
        let boot: UniqueIdentifier
        var domains: [DomainReport] = []
        do throws(HypervisorError) {
            boot = try await hypervisor.bootIdentifier()
            if step == .stall { domains = try await hypervisor.listDomains().filter { $0.domain != 0 } }
        } catch {
            throw APIRefusal(.conflict, cause: error.cause, remedy: "Run `ovm doctor` on that server.")
        }
        switch step {
        case .look: break
        case .resume: resume()
        case .stall: try begin(of: test, beside: domains)
        }
        return SelfTestStepDocument(boot: boot.description)
    }

    /// The hypervisor's own list decides, because the pool does not know the domains that `xl` has started.
    private func begin(of test: String, beside domains: [DomainReport]) throws(APIRefusal) {
        if let other = domains.first(where: { $0.ownership == nil || SelfTestMark(name: $0.name)?.id != test }) {
            throw APIRefusal(
                .conflict, cause: "The test has not reset the server, because it also runs the domain \(APIRefusal.shown(other.name)).",
                remedy: "Move or stop that domain, then repeat the test.")
        }
        guard !domains.isEmpty, stall.begin() else {
            throw APIRefusal(
                .conflict, cause: "The lease holder of the server has not armed the watchdog for the guest of the test.",
                remedy: "Read `journalctl -u ovm-lease-holder` on that server.")
        }
        deadline.withLock { $0 = ContinuousClock.now + Self.longestStall }
        log.notice("A self-test has stopped the lease holder. The watchdog resets this server at the end of the lease.")
    }

    private func resume() {
        deadline.withLock { $0 = nil }
        stall.end()
    }
}
