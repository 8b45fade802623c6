package import NetworkPorts
package import PoolModel

/// The pool's address in a pool on loopback. Each address is free, and the network of the real computer does not change.
package struct SimulatedAddresses: AddressPort {
    package init() {}

    package func probe(_ address: PoolAddress) -> AddressFault? { nil }
    package func hold(_ address: PoolAddress, announces: Bool) -> AddressFault? { nil }
    package func release(_ address: PoolAddress) {}
}
