import PoolModel

/// The words of networks, addresses and cloud-init.
enum NetworkWords {
    static let all: [Message: String] = [
        .accountKeysChanged: "Account {account} has {count?{count}|no} public SSH {count=1?key|keys} now.",
        .addressNeedsManager: """
        Only a manager may choose {address}, because others use network {network} too, and the address could be that of a router. => \
        Ask a manager, or let the guest get its address by DHCP.
        """,
        .addressNeedsPrefix: """
        The address {address} needs a prefix length, because it is in no range of its network. => Write it like {address}/{example}.
        """,
        .addressNotUnicast: """
        {address} cannot be used, because it is a loopback, multicast, link-local or reserved address. => Choose another address.
        """,
        .addressOfNoHost: """
        {address} is the first or the broadcast address of the subnet {subnet}, so no interface can have it. => Choose another address.
        """,
        .addressOutsideRange: """
        Only an administrator may choose {address}, because it is outside the range {range} of the network. => Choose an address in the \
        range, or let the pool choose one.
        """,
        .addressOutsideSubnet: """
        {address} does not fit the subnet {subnet} of the network. => Correct the address, or omit its prefix length. For another subnet \
        in the same network, also give a gateway.
        """,
        .cloudInitNeedsPowerOff: """
        The virtual machine "{vm}" must be powered off to get or lose its cloud-init settings. => Stop the machine first[: `ovm vm stop \
        {vm}`].{@vm-stop {vm}}
        """,
        .cloudInitWasSet: """
        The cloud-init settings of "{vm}" were {removed?removed|changed}.
        """,
        .exclusionOutsideRange: """
        {addresses} cannot be left out, because it is in no range of the network. => Correct the addresses, or omit them.
        """,
        .filtersWereRestored: """
        The network filters of {count} {count=1?interface|interfaces} were missing on server {server}, and the agent has restored them. \
        The guests had no filter for a few seconds. => Find out what flushes nftables on the server. The service `nftables` does that at \
        each start and reload.
        """,
        .firewallWasSet: """
        The firewall of "{vm}" has {rules?these rules now: {rules}|no rules now}.
        """,
        .gatewayDoesNotFit: "{gateway} cannot be the gateway of {address}. => Choose another address of the same IP version.",
        .gatewayHeldByGuest: """
        The virtual machine "{vm}" has the address {gateway}, so it would get the traffic for the gateway. => Give it another address. \
        If it is the router, trust its interface first[: `ovm vm nic set {vm} {mac} --trusted`].
        """,
        .gatewayIsNotOfPool: """
        This interface of "{vm}" has no address from the pool, so the pool gives it no gateway. => Remove the route in the guest or at \
        the DHCP server, or give the interface a fixed address.
        """,
        .gatewayNeedsTrust: """
        {address} is the gateway of the network. => Choose another address. If the guest is the router, trust its interface too[, with \
        --trusted].
        """,
        .gatewayWithoutRange: """
        The gateway {gateway} needs a range of the same IP version. => Add a range[ with --range], or omit the gateway.
        """,
        .guestUserInvalid: """
        The name of the guest's user is not valid. => Use 1 to 32 lower-case letters, digits, dots, hyphens and underscores, and begin \
        with a letter.
        """,
        .guestUserIsOfSystem: """
        Most guests have a system account or a group "{user}", so nobody could log in with that name. => Choose another name for the \
        user.
        """,
        .interfaceDiffers: """
        Interface {position} {addresses?has the address {addresses:and}|has no fixed address}.{lost? It no longer has \
        {lost:and}.}{untrusted? It is no longer trusted.}{vlans? It no longer carries {vlans:and}.}
        """,
        .interfaceLostNetwork: """
        The interface {mac} of "{vm}" is cut off from network {network}, because the machine may no longer use that network. => Move \
        the interface to another network, or ask a manager to connect it again[: `ovm vm nic set {vm} {mac} --no-unplugged`].
        """,
        .interfaceLostOwnAddress: """
        The guest can no longer set its own address on interface {position}, because several groups use the network. A manager can \
        allow that again.
        """,
        .interfaceMoved: "Its interface {mac} was moved to network {network}.",
        .interfaceNeedsLease: """
        On interface {position}, the guest may use only an IPv4 address from DHCP, because several groups use the network. If the guest \
        sets its own address, its packets are dropped until a manager reserves that address.
        """,
        .interfaceRegainedNetwork: """
        The interface {mac} of "{vm}" is no longer cut off from network {network}.
        """,
        .interfacesChooseAddresses: """
        The guest of "{vm}"{rest? and those of {rest} more machines} can take the address of a router, although several groups use the \
        network. => Limit each guest to its address from DHCP, then reboot that guest[: `ovm vm nic set {vm} {mac} --no-own-address`].
        """,
        .interfaceWasSet: """
        The interface {mac} of "{vm}" has {addresses?the address {addresses:and}|no fixed address} now.{shared? It may also use \
        {shared:and}.}{trusted? It is trusted.}{own? Its guest sets its own address.}{vlans? It also carries \
        {vlans:and}.}{unplugged? It is unplugged.}{noGateway? It has no gateway.}
        """,
        .ipAddressReserved: """
        {address} is the address of {ofServer?a server of the pool|the gateway or a name server of the network}. => Choose another \
        address.
        """,
        .ipAddressSeen: """
        Another guest was seen to use {address} in this network. => Choose another address, or ask an administrator.
        """,
        .ipAddressTaken: """
        {vm?The virtual machine "{vm}"|Another virtual machine} has the address {address} in this network. => Choose another address.
        """,
        .mtuOfBridge: """
        The pool does not change the MTU of the bridge {bridge}, because the bridge belongs to the servers. => Set the MTU in \
        /etc/network/interfaces on each server.
        """,
        .mtuOfBusyNetwork: """
        The MTU of network {network} cannot change while "{vm}" runs or is suspended in it. => Stop the machines of the network first[: \
        `ovm network show {network}` lists them].
        """,
        .mtuOutOfRange: "The MTU is not valid. => Choose {least} to {most} bytes.",
        .networkConfigTooLong: "The network-config is longer than {limit} bytes. => Shorten the text.",
        .networkExists: """
        The name {network} is in use by network {other}. => Choose another name, or change that network[ with `ovm network set \
        {other}`].
        """,
        .networkHasFirewall: """
        Network {network} cannot be deleted, because its firewall protects "{vm}". => Remove the rules first[: `ovm network firewall \
        {network} --clear`].
        """,
        .networkHasTooManyGroups: "A network can have at most {limit} groups. => Open it for everyone instead[, with --everyone].",
        .networkHasTwin: """
        Network {other} has this bridge or VLAN already. => Use that network, or change it[ with `ovm network set {other}`].
        """,
        .networkInUse: """
        Network {network} cannot be deleted, because "{vm}"{rest? and {rest} more machines have interfaces| has an interface} in it. => \
        Detach those interfaces first[: `ovm network show {network}` lists them].
        """,
        .networkIsNoVLAN: """
        There is no VLAN network "{network}". => Choose the name of a network of that kind[ from `ovm network ls`].
        """,
        .networkLimitReached: """
        A pool can have at most {limit} networks. => Delete a network that you no longer need[: `ovm network ls` lists them].
        """,
        .networkNamedAsDevice: "A server has a bridge or a card with the name {name}. => Choose another name for the network.",
        .networkNameReserved: """
        The name {name} is reserved. Names that begin with "ovm" are for the devices of the agents, and "none" stands for no network. => \
        Use the name of a network[ from `ovm network ls`], or choose another name for a new one.
        """,
        .networkNotOffered: """
        There is no network "{network}" that {group?group {group}|this machine} may use. => Choose another network[ from `ovm network \
        ls`], or ask an administrator for this one.
        """,
        .networkOnNetwork: """
        {name} is a network that the agents make, so it cannot carry another network. => Choose a bridge, a card or a bond of the \
        servers.
        """,
        .networkWasDeleted: "Network {network} was deleted.",
        .networkWasSet: """
        Network {network} was {isNew?created|changed}. It is for {everyone?everyone|{groups?{groups:and}|no group}}.{ranges? It gives \
        out {ranges:and}.}{silent? It does not answer DHCP.}{rules? Its firewall allows {rules}.}
        """,
        .newSubnetNeedsGateway: """
        The gateway {gateway} belongs to the former subnet. => Give the gateway of the new range too, or remove the gateway[, with \
        `--gateway none`].
        """,
        .noNetworkRecord: """
        Nobody has created a network {network}, and the pool does not delete the bridges of servers. => Look at the list of networks[: \
        `ovm network ls`].
        """,
        .noNetworkWithVLAN: """
        There is no network with VLAN {vlan} on {bridge} that this machine may use. => Remove `vlan`, and name a network with `bridge`[ \
        (see `ovm network ls`)]. An administrator can create one[ with `ovm network create NAME --vlan {vlan}`].
        """,
        .noSuchBridge: """
        No server has a bridge {bridge}. => Create the bridge on the servers, or choose another one[ from `ovm network ls`].
        """,
        .noSuchFirewallRule: "The firewall has no rule {rule}. => {rules?Choose one of these: {rules}|It has no rules at all}.",
        .noSuchInterface: """
        The virtual machine "{vm}" has no interface {mac}. => Look at its interfaces[: `ovm vm show {vm}`].
        """,
        .noSuchNetwork: "There is no network {network}. => Look at the list of networks[: `ovm network ls`].",
        .noSuchSharedAddress: "{address} is no shared address of this interface. => Look at the interfaces[: `ovm vm show {vm}`].",
        .oneOfEachIPVersion: """
        There can be only one address, range or gateway for each IP version. => Give at most one for IPv4 and one for IPv6.
        """,
        .ownAddressNeedsManager: """
        Only a manager may let a guest set its own address in network {network}, because others use that network too. => Ask a \
        manager, or let the guest take the address that it is given[, with --no-own-address].
        """,
        .publicKeysInvalid: """
        An SSH key is cut off or is no public key, or the keys exceed the limit of {limit} keys and {bytes} bytes. => Use whole lines \
        from a file such as ~/.ssh/id_ed25519.pub. Convert a public key of PuTTY with `ssh-keygen -i -f FILE`.
        """,
        .rangeIsFull: """
        The range {range} of network {network} has no free address. => Delete a machine of the network, or let an administrator enlarge \
        the range[: `ovm network set {network} --range RANGE`].
        """,
        .searchDomainsInvalid: """
        The search domains are invalid. => Enter at most {limit} names such as example.org, with at most {bytes} characters in all.
        """,
        .serverAddressHeld: """
        A virtual machine has the address {address}, so the server cannot have it. => Give the server another address, or change that of \
        the machine[. `ovm vm ls --address {address}` finds it].
        """,
        .shareOfRangeUsed: """
        Your group has used up its share of the addresses of network {network}, which other groups use too. => Release an address, or \
        let an administrator enlarge the range[: `ovm network set {network} --range RANGE`].
        """,
        .tooManyExclusions: """
        A network can leave out at most {limit} spans of addresses. => Combine them, as in 10.0.20.60-69.
        """,
        .tooManyFirewallRules: "A firewall can have at most {limit} rules. => Combine ports into ranges, such as tcp:8000-8100.",
        .tooManySharedAddresses: """
        An interface can have at most {limit} shared addresses. => Remove one of them, or let an administrator trust the interface.
        """,
        .tooManyVLANs: """
        An interface can carry at most {limit} VLANs. => Attach a second interface for the others.
        """,
        .trustedVLANNeedsAdministrator: """
        Only an administrator may add a VLAN to a trusted interface, because the trust counts there too. => Ask an administrator.
        """,
        .trustNeedsAdministrator: """
        Only an administrator may trust an interface, because its guest could then take the place of any other one. => Ask an \
        administrator.
        """,
        .userDataTooLong: """
        The user data is longer than {limit} bytes. => Let the guest download the large parts.
        """,
        .vlanCarriedTwice: """
        The interface would be in VLAN {vlan} twice. => Remove that VLAN from its tagged networks[, with --vlans].
        """,
        .vlanExceedsMTU: """
        An interface in {other} cannot carry {network}, which has a larger MTU. => Put the interface into the network with the \
        largest MTU, and carry the others as VLANs.
        """,
        .vlanNeedsManager: """
        Only a manager may add {network} as a tagged VLAN, because several groups use that network, and the guest would set its own \
        address there. => Ask a manager, or attach another interface in that network.
        """,
        .vlanOutOfRange: "The VLAN ID cannot be {vlan}. => Choose a number from 1 to 4094.",
    ]
}
