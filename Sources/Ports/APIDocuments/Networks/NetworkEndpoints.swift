/// The endpoints of networks, and of the network settings of guests.
package enum NetworkAPI {
    package static var listNetworks: Endpoint<NoBody, Page<NetworkDocument>> {
        Endpoint(
            .get, "/v1/networks", for: .viewer, "All networks.",
            """
            Ordered by name. Users see the networks that their groups may use. Readers of the whole pool also see the servers' own \
            bridges.
            """,
            kind: .list(by: .networkName))
    }

    package static var createNetwork: Endpoint<CreateNetworkRequest, NetworkDocument> {
        Endpoint(
            .post, "/v1/networks", for: .administrator, "Creates a network on all servers.",
            """
            Only administrators may do that. The answer comes when each server that is up has reported `ready` or its obstacle, so a \
            machine can use the network at once. A server that needs more than a minute stays `pending`. No server changes a device that \
            it has not made.
            """,
            status: 201, problems: [.notFound, .conflict], hasDryRun: true)
    }

    package static var showNetwork: Endpoint<NoBody, NetworkDocument> {
        Endpoint(
            .get, "/v1/networks/{name}", for: .viewer, "One network, with its interfaces.",
            "With its state on each server.",
            problems: [.notFound])
    }

    package static var changeNetwork: Endpoint<NetworkSettingsRequest, NetworkDocument> {
        Endpoint(
            .patch, "/v1/networks/{name}", for: .administrator, "Changes the groups, the addresses or the firewall of a network.",
            """
            Only administrators may do that. A server's own bridge becomes a defined network by its first change. Running guests get the \
            new firewall within seconds. Guests with cloud-init get a new gateway and new name servers at their next boot.
            """,
            problems: [.notFound, .conflict], hasDryRun: true)
    }

    package static var deleteNetwork: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/networks/{name}", for: .administrator, "Deletes a network.",
            "It is refused while an interface needs it. A server's own bridge stays.",
            problems: [.notFound, .conflict])
    }

    package static var checkNetwork: Endpoint<NoBody, NetworkCheckDocument> {
        Endpoint(
            .post, "/v1/networks/{name}/check", for: .administrator, "Finds switch ports that lack the VLAN, or that have a small MTU.",
            """
            Each server broadcasts a small frame and one of the full size, and looks for those of the others. Only administrators may do \
            that.
            """,
            kind: .other, problems: [.forbidden, .notFound])
    }

    package static var probeNetwork: Endpoint<NetworkProbeRequest, NetworkProbeDocument> {
        Endpoint(
            .post, "/v1/networks/{name}/probes", for: .administrator, "Takes one step of a check on this server.",
            """
            The server that runs a check sends this request to the other servers. Only servers and administrators may send it.
            """,
            kind: .other, problems: [.forbidden, .notFound])
    }

    package static var changeInterface: Endpoint<ChangeInterfaceRequest, MachineDocument> {
        Endpoint(
            .patch, "/v1/vms/{name}/interfaces/{interface}", for: .user,
            "Changes the networks or the addresses of an interface, unplugs it, or trusts it.",
            """
            The filter of a running guest follows within seconds, so the guest loses a former address at once. cloud-init sets a new \
            address at the next boot.
            """,
            problems: [.notFound, .conflict, .noPlacement], hasDryRun: true)
    }

    package static var changeFirewall: Endpoint<ChangeFirewallRequest, MachineDocument> {
        Endpoint(
            .patch, "/v1/vms/{name}/firewall", for: .user, "Changes the open ports of a virtual machine.",
            """
            The rules apply to all its interfaces, together with the rules of their networks. A running guest gets them within seconds.
            """,
            problems: [.notFound, .conflict], hasDryRun: true)
    }

    package static var changeCloudInit: Endpoint<CloudInitRequest, MachineDocument> {
        Endpoint(
            .patch, "/v1/vms/{name}/cloud-init", for: .user, "Changes the cloud-init settings of a virtual machine.",
            "The guest reads them after the next start or reboot. A machine without such settings must be powered off.",
            problems: [.notFound, .conflict], hasDryRun: true)
    }

    package static var removeCloudInit: Endpoint<NoBody, MachineDocument> {
        Endpoint(
            .delete, "/v1/vms/{name}/cloud-init", for: .user, "Removes the cloud-init settings of a virtual machine.",
            "The machine must be powered off. Its guest keeps what cloud-init has set before.",
            problems: [.notFound, .conflict])
    }

    package static var showAccountKeys: Endpoint<NoBody, AccountKeysDocument> {
        Endpoint(
            .get, "/v1/accounts/{name}/ssh-keys", for: .viewer, "The public SSH keys of an account.",
            "Its new machines get them, unless the request has other keys.",
            problems: [.notFound])
    }

    package static var changeAccountKeys: Endpoint<ChangeKeysRequest, AccountKeysDocument> {
        Endpoint(
            .patch, "/v1/accounts/{name}/ssh-keys", for: .viewer, "Adds or removes public SSH keys of an account.",
            "An account may change its own keys, and an administrator those of all. Existing machines keep their keys.",
            problems: [.notFound])
    }
}
