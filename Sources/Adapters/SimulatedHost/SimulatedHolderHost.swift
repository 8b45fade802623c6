import AgentCore
import AgentPorts
import Glibc
package import Leases
import NIOCore
package import PoolModel

/// The lease holder's connection to a served host. The calls block.
///
/// It never connects again. So a holder cannot outlive the boot of its host, and touch the next one.
package final class SimulatedHolderHost: HolderHost {
    package private(set) var boot = UniqueIdentifier(high: 0, low: 0)
    private let socket: OwnedDescriptor
    private let onEnd: () -> Void
    private var lines = LineCutter()

    /// Waits up to 10 s for a host that is still starting.
    ///
    /// - Parameter onEnd: called when a call finds that the host's boot has ended. A real holder would have ended with it.
    package init(folder: SimulatedHostFolder, onEnd: @escaping () -> Void) throws(SimulatedHostError) {
        self.onEnd = onEnd
        socket = try folder.connect(attempts: 200)
        guard case .boot(let text) = ask(.boot), let boot = UniqueIdentifier(text) else {
            throw .system(operation: "read from", path: folder.socket, code: EPROTO)
        }
        self.boot = boot
    }

    package func perform(_ call: Leases.HostCall) -> Leases.HostAnswer {
        switch call {
        case .setTimer(let timer, let seconds): perform(HolderCall.setTimer(timer, seconds: seconds))
        case .stopTimer(let timer): perform(HolderCall.setTimer(timer, seconds: 0))
        case .pause(let domain): perform(HolderCall.pause(domain: domain))
        case .unpause(let domain): perform(HolderCall.unpause(domain: domain))
        case .crash(let domain): perform(HolderCall.crash(domain: domain))
        case .setBar(let isOn): perform(HolderCall.setBar(isOn))
        case .reboot: perform(HolderCall.reset)
        case .listDomains: listDomains()
        // Simulated guests write nothing.
        case .findUnfinishedWrites: .writes(.none)
        case .stopStorageJobs: .done
        }
    }

    /// The question shows an idle holder that its host has ended.
    package func read() -> (hasWatchdog: Bool, hasGuestNetwork: Bool) { (ask(.boot) != nil, true) }

    private func perform(_ call: HolderCall) -> Leases.HostAnswer {
        if case .held(isDone: true) = ask(.hold(call)) { .done } else { .failed }
    }

    private func listDomains() -> Leases.HostAnswer {
        guard case .domains(let documents) = ask(.list) else { return .failed }
        do {
            let reports = try documents.map { try $0.report() }
            return .domains(
                zip(reports, documents).map {
                    HeldDomain(domain: $0.domain, uuid: $0.uuid, canRun: $0.state == .running, hasPassthrough: $1.hasPassthrough == true)
                })
        } catch {
            return .failed
        }
    }

    private func ask(_ call: HostCall) -> HostReply? {
        let request = HostLine.encode(HostRequest(id: 1, call: call))
        if send(socket.number, request, request.count, Int32(MSG_NOSIGNAL)) == request.count, let line = readLine() {
            return HostLine.decode(HostAnswer.self, from: line)?.reply
        }
        onEnd()
        return nil
    }

    private func readLine() -> ByteBuffer? {
        var bytes = [UInt8](repeating: 0, count: 16_384)
        while true {
            do { if let line = try lines.next() { return line } } catch { return nil }
            let count = recv(socket.number, &bytes, bytes.count, 0)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return nil }
            lines.append(ByteBuffer(bytes: bytes[..<count]))
        }
    }
}
