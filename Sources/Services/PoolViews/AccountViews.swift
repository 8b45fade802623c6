import AgentCore
import AgentPorts
import APIDocuments
package import PoolModel
package import PoolRequests
import PoolStateMachine

extension PoolView {
    package func group(atPath text: String) throws(APIRefusal) -> AccountGroup {
        guard let group = GroupName(text).flatMap({ group(named: $0) }) else {
            throw .notFound("group", text, among: groups.values.map(\.name.text), list: .groups)
        }
        return group
    }
}

extension PoolView {
    package func account(atPath name: String) throws(APIRefusal) -> Account {
        guard let account = account(named: name) else {
            throw .notFound("account", name, among: accounts.values.map(\.name), list: .accounts)
        }
        return account
    }
}
