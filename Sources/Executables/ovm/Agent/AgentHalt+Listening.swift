import AgentRuntime
import APIDocuments
import NIOCore
import ServerEnvironment

extension AgentHalt {
    /// Reports that the agent cannot listen on an address of agent.json, or no longer can.
    ///
    /// - Parameter setting: the address's key in agent.json.
    static func notListening(on address: NetworkAddress, setting: String, _ error: any Error) -> AgentHalt {
        let blockedReason: ListeningBlockedReason =
            switch error {
            case let error as IOError: ListeningBlockedReason(code: error.errnoCode)
            case let error as SocketAddressError: .unknownHost(reason: "\(error)")
            default: .refused(reason: "\(error)")
            }
        return AgentHalt(
            message: """
                The agent cannot listen on \(address), because \(blockedReason.cause). \(blockedReason.remedy), or change `\(setting)` in agent.json. \
                Then restart the agent.
                """)
    }

    /// Reports that the query port's server ended without a request to stop.
    static func queryPortEnded(_ address: NetworkAddress) -> AgentHalt {
        AgentHalt(
            message: "The API stopped listening on \(address) for an unknown reason. Restart the agent.")
    }
}
