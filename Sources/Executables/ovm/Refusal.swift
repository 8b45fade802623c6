import AgentCore
import AgentPorts
import AgentRuntime
import APIClient
import ArgumentParser
import OpenSSLTransport
import PoolSetup
import ServerEnvironment
import SimulatedHost
import XenAdapter

/// Reports an error to the operator: a message on standard error, and an exit status.
enum Refusal {
    /// Prints `ovm: CAUSE. CURE.` and returns the exit status: 1, or for a join 3 (no master reachable) or 4 (outcome unknown).
    static func exit(with error: any Error) -> ExitCode {
        print(sentence(for: error))
        return ExitCode((error as? SetupError)?.exitCode ?? 1)
    }

    /// Prints to standard error.
    static func print(_ sentence: String) { Console.complain(sentence) }

    /// The error's message for the operator.
    static func sentence(for error: any Error) -> String {
        switch error {
        case let error as EnvironmentError: error.message
        case let error as SetupError: error.message
        case let error as LogStoreError: error.message
        case let error as HypervisorError: error.message
        case let error as XenUnavailable: error.message
        case let error as HypervisorRefusal: error.message
        case let error as CertificateError: error.message
        case let error as TLSError: error.message
        case let error as AgentHalt: error.message
        case let error as SimulatedHostError: error.message
        case let error as DemoError: error.message
        case let error as ClientError: error.message
        case let error as PoolFileError: error.message
        case let error as PoolStateDecodingError: error.message
        default: "\(error)"
        }
    }
}
