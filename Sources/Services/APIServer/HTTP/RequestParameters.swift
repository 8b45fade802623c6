import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests

extension References {
    static func machine(_ request: APIRequest) throws(APIRefusal) -> MachineReference {
        let text = request.parameter("name")
        guard let name = VirtualMachineName(text) else { throw .notFound("virtual machine", text, list: .machines) }
        return .named(name)
    }

    static func server(_ request: APIRequest) throws(APIRefusal) -> MemberReference { try server(named: request.parameter("name")) }

    static func rule(_ request: APIRequest) throws(APIRefusal) -> RuleReference { try rule(named: request.parameter("name")) }

    static func account(_ request: APIRequest) throws(APIRefusal) -> AccountReference { try account(named: request.parameter("name")) }
}

extension RequestValues {
    /// Reads a query parameter that is `true` or `false`. It is false if absent.
    static func isSet(_ name: String, _ request: APIRequest) throws(APIRefusal) -> Bool {
        switch request.query[name] {
        case nil, "false": return false
        case "true": return true
        case .some(let text): throw .badField(name, text, expected: "false or true")
        }
    }

    static func consistency(of request: APIRequest) throws(APIRefusal) -> ReadConsistency {
        switch request.query["consistency"] {
        case nil, "linearizable": return .linearizable
        case "stale": return .stale
        case .some(let other): throw .badField("consistency", other, expected: "`linearizable` or `stale`")
        }
    }

    /// The index to continue from: `Last-Event-ID`, or else `since`; nil without both.
    static func since(_ request: APIRequest) throws(APIRefusal) -> LogIndex? {
        guard let text = request.headers["last-event-id"] ?? request.query["since"] else { return nil }
        guard let number = UInt64(text), number <= Int64.max else {
            throw .badValue("event index", text, expected: "a whole number in the parameter `since` or the header `Last-Event-ID`")
        }
        return LogIndex(number)
    }

    static func index(_ name: String, of request: APIRequest) throws(APIRefusal) -> LogIndex? {
        guard let text = request.query[name] else { return nil }
        guard let number = UInt64(text), number > 0 else { throw .badField(name, text, expected: "a log index above 0") }
        return LogIndex(number)
    }
}
