// The messages of the pool's address.
extension Message {
    /// Alert after 10 s: no server can hold the pool's address, or another computer uses it.
    package static let alertPoolAddress = Message(code: "alert-pool-address")
    package static let migrationNetworkChanged: Message = Message(code: "migration-network-changed")
    package static let migrationNetworkHasPeer: Message = Message(code: "migration-network-has-peer")
    package static let migrationNetworkInvalid: Message = Message(code: "migration-network-invalid")
    package static let poolAddressChanged = Message(code: "pool-address-changed")
    package static let poolAddressFailed = Message(code: "pool-address-failed")
    package static let poolAddressInUse = Message(code: "pool-address-in-use")
    package static let poolAddressInvalid = Message(code: "pool-address-invalid")
    package static let poolAddressNameInvalid = Message(code: "pool-address-name-invalid")
    package static let poolAddressNeeded = Message(code: "pool-address-needed")
    package static let poolAddressOfMachine = Message(code: "pool-address-of-machine")
    package static let poolAddressOfServer = Message(code: "pool-address-of-server")
    package static let poolAddressOutsideSubnets = Message(code: "pool-address-outside-subnets")
    package static let serverHasPoolAddress = Message(code: "server-has-pool-address")
}
