package import PoolModel

/// The second network between the servers, which carries migrations. `TransferPort` uses it wherever it works.
package protocol MigrationNetworkPort: Sendable {
    /// Listens at `own` too, and sends migrations to the addresses of `peers`. Without `own`, all migrations use the peer addresses.
    ///
    /// - Returns: whether the agent listens at `own`.
    func useMigrationAddresses(own: IPAddress?, peers: [ServerID: IPAddress]) async -> Bool

    /// Sends test data to the connected peers that have not passed their last test. It takes a few seconds at most.
    ///
    /// - Parameter all: whether the other peers are tested too.
    /// - Returns: whether the network reaches each connected peer that has an address in it.
    func probeMigrationNetwork(all: Bool) async -> Bool
}
