import AgentCore
import APIDocuments
package import PoolModel
package import PoolRequests
import PoolStateMachine
import VMConfigFile

extension PoolView {
    /// The defined networks, and the servers' own bridges for a reader of the whole pool. Those have the number 0.
    package var networksAndBridges: [Network] {
        let defined = networks
        guard isComplete else { return defined }
        var names = Set(activeServers.flatMap { $0.facts?.ownBridges ?? [] })
        names.subtract(defined.flatMap { [$0.name.text, $0.device] })
        return defined + names.compactMap(NetworkName.init).sorted().map { Network(id: NetworkID(0), name: $0, kind: .bridge($0)) }
    }

    package func network(atPath name: String) throws(APIRefusal) -> Network {
        if let network = network(name) { return network }
        let all = networksAndBridges
        guard let bridge = all.first(where: { $0.name.text == name }) else {
            throw .notFound("network", name, among: all.map(\.name.text), list: .networks)
        }
        return bridge
    }
}
