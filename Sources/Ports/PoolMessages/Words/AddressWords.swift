import PoolModel

/// The words of the pool's address.
enum AddressWords {
    static let all: [Message: String] = [
        .alertPoolAddress: "People may not reach the pool at its address {address}. {cause}",
        .migrationNetworkChanged: """
        {subnet?The pool has the migration network {subnet} now|Migrations use the peer addresses of the servers again}.
        """,
        .migrationNetworkHasPeer: """
        The subnet {subnet} includes the peer address of server {server}, so migrations would still share that link with the elections. \
        => Name the subnet of a second network.
        """,
        .migrationNetworkInvalid: """
        The migration network must be a subnet with room for two servers, and neither loopback, link-local nor multicast. => Write the \
        first address of the subnet and its prefix length, like 10.0.1.0/24.
        """,
        .poolAddressChanged: """
        {address?The pool has the address {address} now{name?, with the name {name}}|The pool no longer has an address of its own}.
        """,
        .poolAddressFailed: "Server {server} cannot hold the address. {cause}",
        .poolAddressInUse: """
        A computer with the MAC address {mac} already uses {address}. => Take the address from that computer, or give the pool \
        another one[: `ovm pool set --address ADDRESS/PREFIX`].
        """,
        .poolAddressInvalid: """
        The pool's address must be an IP address with the prefix length of its subnet. => Write it like 10.0.0.10/24.
        """,
        .poolAddressNameInvalid: "The name of the pool's address is no DNS name. => Write it like pool.example.org.",
        .poolAddressNeeded: """
        The pool has no address, so it cannot have a name for one. => Give both[: \
        `ovm pool set --address ADDRESS/PREFIX --address-name NAME`].
        """,
        .poolAddressOfMachine: """
        A virtual machine has the address {address}. => Choose another address, or change that of the machine[. \
        `ovm vm ls --address {address}` finds it].
        """,
        .poolAddressOfServer: """
        Server {server} has moved to this address. => Give the pool another one[: `ovm pool set --address ADDRESS/PREFIX`].
        """,
        .poolAddressOutsideSubnets: """
        Server {server} has no interface in the subnet {subnet}. => Give the pool an address in a subnet of all servers, with \
        the same prefix length[: `ovm pool set --address ADDRESS/PREFIX`].
        """,
        .serverHasPoolAddress: "{address} is the address of the pool, so the server cannot have it. => Give the server another address.",
    ]
}
