import AgentCore
import APIDocuments
package import PoolModel
import PoolRequests
package import PoolStateMachine
package import VMConfigFile

extension MachineDocument {
    /// Adds the interfaces, the firewall, the cloud-init settings, and sentences about all that will not work.
    ///
    /// - Parameters:
    ///   - written: the interfaces of the vm.cfg. Empty if it cannot be read.
    ///   - devices: the names of its disks.
    package mutating func addGuest(
        of machine: VirtualMachine, _ written: [InterfaceConfiguration], devices: [String] = [], _ state: PoolView
    ) {
        var found: [RemedyDocument] = []
        firewall = machine.firewall.map(\.description)
        interfaces = []
        for (position, interface) in machine.requirements.interfaces.enumerated() {
            let text = position < written.count ? written[position] : InterfaceConfiguration()
            let document = MachineInterfaceDocument(interface, of: machine, isCustom: text.isCustom, state)
            interfaces?.append(document)
            if text.isCustom {
                found.append(
                    RemedyDocument(
                        text:
                            "Interface \(position) has no filter and no firewall, because its `script`, `vifname` or `backend` is its own.")
                )
            } else if document.filter == "unprotected" {
                found.append(
                    RemedyDocument(
                        text: "Interface \(position) has no filter and no firewall now. It gets them at the next start or migration."))
            }
            if let tag = text.vlan, !text.isOnOpenVSwitch, state.network(of: interface)?.vlan != Int(tag) {
                found.append(
                    RemedyDocument(
                        text: """
                            Interface \(position) is in no VLAN, because it is older than the pool's networks. Create the network of that \
                            VLAN, then save the vm.cfg again while the machine is off.
                            """))
            }
            if text.ip != nil, !text.isCustom {
                found.append(
                    RemedyDocument(
                        "`ip` in the vm.cfg has no effect. Set the address of the interface instead",
                        command: "vm nic set \(machine.name) \(position) --ip ADDRESS", action: "vm-nic-set", target: machine.name.text))
            }
            if state.isComplete, !state.knows(network: interface.bridge) {
                let name = APIRefusal.shown(interface.bridge)
                found.append(
                    RemedyDocument(
                        text:
                            "There is no network \(name) for interface \(position), so the machine cannot start."
                    ))
            }
            for name in state.lostNetworks(of: interface, machine) where !text.isCustom {
                found.append(
                    RemedyDocument(
                        """
                        Interface \(position) is cut off from network \(name), because the machine may no longer use that network. A \
                        manager can connect it again
                        """, command: "vm nic set \(machine.name) \(position) --no-unplugged", action: "vm-nic-set",
                        target: machine.name.text))
            }
            for forgery in (document.dropped ?? []).compactMap(Forgery.init) {
                found.append(Self.explanation(of: forgery, position, machine.name, needsLease: interface.settings.needsLease))
            }
        }
        if let settings = machine.cloudInit {
            cloudInit = CloudInitDocument(
                hostName: settings.hostName, user: settings.user, keys: settings.keys, nameServers: settings.nameServers.map(\.description),
                userDataBytes: settings.userDataBytes)
            cloudInit?.searchDomains = settings.searchDomains
            cloudInit?.networkConfigBytes = settings.networkConfigBytes
        }
        if machine.cloudInit != nil, devices.contains(CloudInit.device) {
            found.append(
                RemedyDocument(
                    "The machine cannot start, because cloud-init needs the name of its disk \(CloudInit.device). Change it",
                    command: "vm edit \(machine.name)", action: "vm-edit", target: machine.name.text)
            )
        }
        if machine.cloudInit?.hasLogin == false {
            found.append(
                RemedyDocument(
                    "The guest gets no SSH key and no user data. A cloud image has no password, so nobody could log in to it. Add a key",
                    command: "vm cloud-init set \(machine.name) --ssh-key FILE", action: "vm-cloud-init-set", target: machine.name.text))
        }
        notes = found.isEmpty ? nil : found
    }

    private static func explanation(of forgery: Forgery, _ position: Int, _ machine: VirtualMachineName, needsLease: Bool) -> RemedyDocument
    {
        if forgery == .ipAddress, needsLease {
            return RemedyDocument(
                """
                The filter of interface \(position) has dropped packets from an IP address that no DHCP server has given to the guest. \
                Renew the address in the guest. If the guest sets its own address, a manager can reserve that one
                """, command: "vm nic set \(machine) \(position) --ip ADDRESS/PREFIX", action: "vm-nic-set", target: machine.text)
        }
        let trust = "an administrator can make the interface trusted"
        let finding =
            switch forgery {
            case .macAddress: "frames from another MAC address. If the guest has a bridge, \(trust)"
            case .ipAddress: "packets from an IP address that it may not use. Correct the guest, or allow the address"
            case .dhcpAnswer: "DHCP answers. If the guest is a DHCP server, \(trust)"
            case .routerAdvertisement: "router advertisements. If the guest is a router, \(trust)"
            }
        let option = forgery == .ipAddress ? "--also-ip ADDRESS" : "--trusted"
        return RemedyDocument(
            "The filter of interface \(position) has dropped \(finding)", command: "vm nic set \(machine) \(position) \(option)",
            action: "vm-nic-set", target: machine.text)
    }
}

extension MachineInterfaceDocument {
    /// - Parameter isCustom: whether the vm.cfg connects the interface in its own way.
    fileprivate init(_ interface: InterfaceRequirement, of machine: VirtualMachine, isCustom: Bool, _ state: PoolView) {
        // The interfaces of a stored machine always have an address.
        let port = machine.port(interface.address ?? 0)
        let network = state.network(of: interface)
        let fixed = interface.settings.routedAddresses(in: network)
        let isRunning = machine.placement != nil
        self.init(mac: MACAddress(value: port.address).description, bridge: interface.bridge, rateKbps: interface.rate.count)
        addresses = fixed.map(\.description)
        gateways = fixed.compactMap(\.gateway).map(\.description)
        sharedAddresses = interface.settings.sharedAddresses.map(\.description)
        seenAddresses = machine.seenAddresses(of: interface).map(\.description)
        networkFirewall = (network?.firewall ?? []).map(\.description)
        dropped = isRunning ? port.dropped.map(\.rawValue) : []
        if interface.settings.hasNoGateway { noGateway = true }
        if interface.settings.setsOwnAddress { ownAddress = true }
        if interface.settings.needsLease, !interface.settings.isTrusted, !isCustom { needsLease = true }
        let isCutOff: Bool = state.lostNetworks(of: interface, machine).contains(interface.bridge)
        if interface.settings.isUnplugged || isCutOff, !isCustom { unplugged = true }
        if !interface.settings.vlans.isEmpty, !isCustom { vlans = interface.settings.vlans }
        let isOpen = isCustom || isRunning && !port.isFiltered
        filter = isOpen ? "unprotected" : interface.settings.isTrusted ? "trusted" : "protected"
    }
}
