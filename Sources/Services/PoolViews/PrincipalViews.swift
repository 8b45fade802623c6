package import PoolModel
import PoolStateMachine

extension PoolView {
    /// The kind and the name of an originator: `operator anna`, `root xen1`.
    package func shown(principal: Principal) -> String { "\(principal.kind.rawValue) \(name(of: principal))" }

    /// The name of an originator. Events and tasks store the number of a server, and this is its name.
    package func name(of principal: Principal) -> String {
        switch principal {
        case .server(let id), .root(let id), .master(let id): server(id)?.name.text ?? principal.name
        case .operator, .joiner: principal.name
        }
    }
}
