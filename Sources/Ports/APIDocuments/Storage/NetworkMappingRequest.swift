/// Replaces a network of another system by a network of the pool.
package struct NetworkMappingRequest: APIObject {
    package var from: String
    package var to: String

    package static let schema = SchemaNotes(
        "NetworkMapping", "A network or bridge of the system that a virtual machine comes from, and the network that replaces it.",
        [
            Field("from", "The name of the network or bridge in the other system."),
            Field("to", .networkName, "The name of a network of the pool, or of a bridge of its servers."),
        ])

    package init(from: String, to: String) {
        self.from = from
        self.to = to
    }
}
