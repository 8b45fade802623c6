/// One element of `vif` (xl-network-configuration(5)). An interface without any parameter is legal.
package struct InterfaceConfiguration: Hashable, Sendable {
    /// The type of interface that the domain sees.
    package enum Kind: String, Hashable, Sendable, CaseIterable {
        /// An emulated network card, with a paravirtualised one beside it.
        case emulated = "ioemu"
        /// Paravirtualised only; xm called it `netfront`.
        case paravirtualized = "vif"
    }

    /// Nil lets the pool choose one.
    package var mac: MACAddress?
    /// The bridge on the server. Nil for xl's default.
    package var bridge: String?
    /// The server's outgoing network device, for routed networks.
    package var gatewayDevice: String?
    /// Nil for xl's default.
    package var kind: Kind?
    /// The emulated card, such as `e1000`.
    package var model: String?
    /// The name of the interface on the server.
    package var interfaceName: String?
    /// The hotplug script.
    package var script: String?
    /// One or more addresses, in the form that the script expects.
    package var ip: String?
    /// The domain that serves the interface. Nil for Domain-0.
    package var backendDomain: String?
    /// The limit on outgoing traffic. Nil for no limit.
    package var rate: InterfaceRate?
    /// The device number. Nil for the index in the list.
    package var deviceID: Int?
    /// The largest packet in bytes.
    package var mtu: Int?
    /// A number from 1 to 4094, or another value for the script.
    package var vlan: String?
    package var isTrusted: Bool?
    /// Parameters without a field, in the order given.
    package var others: [DeviceParameter] = []

    /// Creates an interface with xl's defaults.
    package init() {}

    /// Whether an administrator connects the interface in another way than to a bridge of Domain-0. The pool cannot filter it then.
    package var isCustom: Bool {
        script.map { $0.split(separator: "/").last != "vif-bridge" } == true || interfaceName != nil
            || backendDomain.map { $0 != "0" && $0 != "Domain-0" } == true
    }

    /// Whether the script of Open vSwitch carries out `vlan`. Otherwise `vlan` selects a network of the pool.
    package var isOnOpenVSwitch: Bool { script?.split(separator: "/").last == "vif-openvswitch" }
}
