package import PoolModel

/// Puts the pool's address on an interface of this server. No call blocks its caller's thread.
package protocol AddressPort: Sendable {
    /// Asks the subnet whether another computer has the address. That takes up to a second, and changes nothing.
    func probe(_ address: PoolAddress) async -> AddressFault?

    /// Holds the address for three seconds. Without a further call it ends then, also if the agent hangs or is dead.
    ///
    /// - Parameter announces: whether to send the address's new place to the neighbours.
    func hold(_ address: PoolAddress, announces: Bool) async -> AddressFault?

    /// Deletes the address, if `hold` has made it.
    func release(_ address: PoolAddress) async
}

/// Lets the query port answer at the pool's address. It takes one call at a time.
package protocol AddressListenerPort: Sendable {
    /// Accepts clients at the address, also before the server has it. A repeated call is cheap.
    ///
    /// - Returns: the certificate that clients get. It is a new one if `certificate` is due, has other names or has a former issuer.
    func listen(at ip: IPAddress, port: Int, names: [String], certificate: WebCertificate?) async throws(NetworkError) -> WebCertificate

    /// Also closes the connections to the address. Call it before `listen` gets another address or port.
    func stopListening() async
}

package enum AddressFault: Hashable, Sendable {
    case noInterface
    /// The computer may be this server, if its administrator has given it the address.
    case inUse(mac: String)
    case failed(NetworkError)

    package func message(about address: PoolAddress, on server: String) -> Message {
        switch self {
        case .noInterface: .poolAddressOutsideSubnets(server: server, subnet: address.subnet.description)
        case .inUse(let mac): .poolAddressInUse(mac: mac, address: address.ip)
        case .failed(let error): .poolAddressFailed(server: server, cause: Message.foreign(error.message))
        }
    }
}
