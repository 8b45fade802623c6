import PoolModel

/// Checks a change of the pool's address against the state. Only a server can look at the network itself.
struct PoolAddressReview {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    func apply(_ change: PoolSettingsChange, to settings: inout PoolSettings) throws(Refused) {
        if let text = change.address { settings.address = text.isEmpty ? nil : try address(text) }
        if settings.address == nil || change.addressName == "" { settings.addressName = nil }
        guard let name = change.addressName, !name.isEmpty else { return }
        guard settings.address != nil else { throw Refused(.invalidValue, .poolAddressNeeded) }
        guard Self.isDNSName(name) else { throw Refused(.invalidValue, .poolAddressNameInvalid) }
        settings.addressName = name.lowercased()
    }

    private func address(_ text: String) throws(Refused) -> PoolAddress {
        guard let address = PoolAddress(text) else { throw Refused(.invalidValue, .poolAddressInvalid) }
        let ip = address.ip
        guard ip.isUnicast, !ip.isLinkLocal else { throw Refused(.invalidValue, .addressNotUnicast(address: ip)) }
        guard address.subnet.hosts.contains(ip) else {
            throw Refused(.invalidValue, .addressOfNoHost(address: ip, subnet: address.subnet.description))
        }
        let isOfServer = state.activeServers.contains { $0.knownAddresses.contains(ip) }
        let isOfService = state.networks.all.contains { $0.kind != .private && ReservedAddresses(in: $0, state).services.contains(ip) }
        guard !isOfServer, !isOfService else { throw Refused(.networkConflict, .ipAddressReserved(address: ip, ofServer: isOfServer)) }
        guard state.machines.addresses.networks(with: ip).allSatisfy({ state.networks[$0]?.kind == .private }) else {
            throw Refused(.networkConflict, .poolAddressOfMachine(address: ip))
        }
        return address
    }

    /// Browsers read a name that ends in a number as an IP address.
    private static func isDNSName(_ name: String) -> Bool {
        guard name.utf8.count <= 253 else { return false }
        let labels = name.split(separator: ".", omittingEmptySubsequences: false)
        return labels.allSatisfy { NameRule.accepts(String($0), longest: 63) && !$0.contains("_") && $0.last != "-" }
            && labels.last?.allSatisfy(\.isNumber) == false
    }
}
