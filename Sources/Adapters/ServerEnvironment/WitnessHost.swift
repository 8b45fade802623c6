package import AgentCore
package import AgentPorts
package import PoolModel

/// Takes the place of the hypervisor on a witness: a computer without Xen, whose agent only votes.
///
/// It has no domains and no resources. The pool asks nothing of it, because a witness has no role.
package struct WitnessHost: HypervisorPort, ConsolePort {
    private static let refusal = "This server is a witness, and runs no virtual machines."

    package init() {}

    package func listDomains() async throws(HypervisorError) -> [DomainReport] { [] }
    package func perform(_ operation: DomainOperation) async -> DomainOperationResult { .failed(cause: Self.refusal) }

    package func send(_ domain: UInt32, _ transfer: DomainTransfer, to stream: any TransferStream) async -> DomainOperationResult {
        .failed(cause: Self.refusal)
    }

    package func receive(
        _ specification: DomainSpecification, _ transfer: DomainTransfer, from stream: any TransferStream
    ) async -> DomainOperationResult {
        .failed(cause: Self.refusal)
    }

    package func facts() async throws(HypervisorError) -> ServerFacts {
        ServerFacts(
            totalMemory: .zero, reservedMemory: .zero, processors: 0, cards: [], bridges: [], storageRoots: [], domainTypes: [],
            hypervisor: "none")
    }

    package func domainRestorer() async -> DomainRestorer? { nil }
    package func usage() async throws(HypervisorError) -> [DomainUsage] { [] }

    package func bootIdentifier() async throws(HypervisorError) -> UniqueIdentifier {
        do { return try BootIdentifier.read() } catch { throw .unreachable(reason: error.message) }
    }

    package func hardwareIdentifier() async throws(HypervisorError) -> UniqueIdentifier? { HardwareIdentifier.read() }

    /// Never yields, and never ends by itself.
    package func changes() -> AsyncStream<Void> {
        AsyncStream {
            while true {
                do { try await Task.sleep(for: .seconds(86_400)) } catch { return nil }
            }
        }
    }

    package func console(of domain: UInt32, _ kind: ConsoleKind) async throws(ConsoleFailure) -> any ConsoleStream {
        throw .notRunning(cause: Self.refusal)
    }

    package func consoleLog(of machine: VirtualMachineID, in pool: PoolID) async throws(ConsoleFailure) -> [UInt8] {
        throw .noLog(cause: Self.refusal)
    }

    package func tidyConsoleLogs(_ review: ConsoleLogReview) async {}
}
