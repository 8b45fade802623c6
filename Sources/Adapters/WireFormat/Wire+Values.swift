import PoolModel
import SwiftProtobuf

import struct FoundationEssentials.Data

// Values that several messages share. Each pair converts a model to a message, and back with a check of every limit.

extension WireUuid {
    init(_ identifier: UniqueIdentifier) {
        self.init()
        high = identifier.high
        low = identifier.low
    }

    var model: UniqueIdentifier { UniqueIdentifier(high: high, low: low) }
}

/// Checks single fields.
enum WireField {
    static func server(_ number: UInt64, _ what: String) throws(WireError) -> ServerID {
        guard number > 0 else { throw .outOfRange(what) }
        return ServerID(number)
    }

    static func servers(_ numbers: [UInt64], _ what: String, most: Int = 256) throws(WireError) -> [ServerID] {
        guard numbers.count <= most, !numbers.contains(0) else { throw .outOfRange(what) }
        return numbers.map(ServerID.init)
    }

    static func digest(_ data: Data, _ what: String) throws(WireError) -> SHA256Digest {
        guard let digest = SHA256Digest(bytes: Array(data)) else { throw .outOfRange(what) }
        return digest
    }

    /// Checks an amount between zero and 2^50. The sum of many such amounts does not overflow.
    static func amount(_ value: Int64, _ what: String) throws(WireError) -> Int {
        guard (0...(1 << 50)).contains(value) else { throw .outOfRange(what) }
        return Int(value)
    }

    static func roles(_ value: UInt32, _ what: String) throws(WireError) -> ServerRoles {
        guard value <= UInt32(ServerRoles.all.rawValue) else { throw .outOfRange(what) }
        return ServerRoles(rawValue: UInt8(value))
    }

    static func endAction(_ word: String) throws(WireError) -> MachineEndAction {
        guard let action = MachineEndAction(rawValue: word) else { throw .unknown("requirements.on_crash") }
        return action
    }

    /// Checks the time that a guest has to shut down: at most one day, or nil.
    static func timeout(_ nanoseconds: Int64?) throws(WireError) -> Duration? {
        guard let nanoseconds else { return nil }
        guard (0...86_400_000_000_000).contains(nanoseconds) else { throw .outOfRange("stop.timeout_nanoseconds") }
        return .nanoseconds(nanoseconds)
    }

    static func domainTypes(_ words: [String], _ what: String) throws(WireError) -> [DomainType] {
        guard words.count <= 16 else { throw .outOfRange(what) }
        return try words.converted { (word) throws(WireError) in
            guard let type = DomainType(rawValue: word) else { throw .unknown(what) }
            return type
        }
    }

    static func serverName(_ text: String, _ what: String) throws(WireError) -> ServerName {
        guard let name = ServerName(text) else { throw .outOfRange(what) }
        return name
    }

    static func machineName(_ text: String, _ what: String) throws(WireError) -> VirtualMachineName {
        guard let name = VirtualMachineName(text) else { throw .outOfRange(what) }
        return name
    }

    static func tagKey(_ text: String, _ what: String) throws(WireError) -> TagKey {
        guard let key = TagKey(text) else { throw .outOfRange(what) }
        return key
    }
}

extension Array {
    /// Like `map`, but for conversions that throw `WireError`.
    func converted<Value>(_ convert: (Element) throws(WireError) -> Value) throws(WireError) -> [Value] {
        var values: [Value] = []
        values.reserveCapacity(count)
        for element in self { values.append(try convert(element)) }
        return values
    }
}

extension WireFacts {
    init(_ facts: PoolModel.ServerFacts) {
        self.init()
        totalMebibytes = Int64(facts.totalMemory.count)
        reservedMebibytes = Int64(facts.reservedMemory.count)
        processors = Int64(facts.processors)
        cards = facts.cards.map { card in
            .with {
                $0.name = card.name
                $0.kilobitsPerSecond = Int64(card.speed.count)
            }
        }
        bridges = facts.bridges.map { bridge in
            .with {
                $0.name = bridge.name
                $0.cards = bridge.cards
                $0.isNetwork = bridge.isNetwork
            }
        }
        storageRoots = facts.storageRoots.map { root in
            .with {
                $0.path = root.path
                $0.isShared = root.isShared
                $0.capacityMebibytes = Int64(root.capacity.count)
                if let identity = root.identity { $0.identity = identity }
            }
        }
        domainTypes = facts.domainTypes.map(\.rawValue)
        hypervisor = facts.hypervisor
        if let facts = facts.processor { processor = WireProcessor(facts) }
        if let time = facts.slowWriteTime { slowWriteMilliseconds = time.wholeNanoseconds / 1_000_000 }
        repositories = facts.repositories.map { WireRepositorySighting($0) }
        networkFaults = facts.networkFaults.map { fault in .with { ($0.network, $0.cause) = (fault.network.text, fault.cause) } }
        initiator = facts.connections.initiator
        chargesOverhead = facts.chargesOverhead
        tunnelKey = Data(facts.tunnelKey)
        if let address: IPAddress = facts.migrationAddress { migrationAddress = address.description }
        devices = facts.devices.map { WireHostDevice($0) }
        connections = facts.connections.reports.map { WireConnectionReport($0) }
        failedChecks = facts.failedChecks.codes
        failedRepositories = facts.failedChecks.repositories.map { WireUuid($0) }
        silentRepositories = facts.failedChecks.silent.map { WireUuid($0) }
    }

    func model() throws(WireError) -> PoolModel.ServerFacts {
        guard cards.count <= 256, bridges.count <= 1_024, storageRoots.count <= 256, domainTypes.count <= 16,
            repositories.count <= PoolLimits.repositories, networkFaults.count <= NetworkLimits.networks,
            connections.count <= PoolLimits.repositories + BackupLimits.targets, devices.count <= HostDevice.limit
        else {
            throw .outOfRange("facts")
        }
        var facts = PoolModel.ServerFacts(
            totalMemory: Mebibytes(try WireField.amount(totalMebibytes, "facts.total_mebibytes")),
            reservedMemory: Mebibytes(try WireField.amount(reservedMebibytes, "facts.reserved_mebibytes")),
            processors: try WireField.amount(processors, "facts.processors"),
            cards: try cards.converted { (card) throws(WireError) in
                NetworkInterfaceCard(
                    name: card.name, speed: KilobitsPerSecond(try WireField.amount(card.kilobitsPerSecond, "card.kilobits_per_second")))
            },
            bridges: bridges.map { NetworkBridge(name: $0.name, cards: $0.cards, isNetwork: $0.isNetwork) },
            storageRoots: try storageRoots.converted { (root) throws(WireError) in
                StorageRoot(
                    path: root.path, isShared: root.isShared,
                    capacity: Mebibytes(try WireField.amount(root.capacityMebibytes, "storage_root.capacity_mebibytes")),
                    identity: root.hasIdentity ? root.identity : nil)
            },
            domainTypes: try WireField.domainTypes(domainTypes, "facts.domain_types"),
            hypervisor: hypervisor, processor: hasProcessor ? try processor.model() : nil,
            repositories: try repositories.converted { (wire) throws(WireError) in try wire.model() })
        facts.failedChecks = FailedChecks(
            codes: failedChecks, repositories: failedRepositories.map(\.model), silent: silentRepositories.map(\.model))
        guard facts.failedChecks.isWellFormed else { throw .outOfRange("facts.failed_checks") }
        if hasSlowWriteMilliseconds {
            facts.slowWriteTime = .milliseconds(try WireField.amount(slowWriteMilliseconds, "facts.slow_write_milliseconds"))
        }
        facts.chargesOverhead = chargesOverhead
        facts.connections = ConnectionFacts(initiator: initiator, reports: connections.map(\.model))
        facts.devices = try devices.converted { (wire) throws(WireError) in try wire.model() }
        guard tunnelKey.isEmpty || tunnelKey.count == NetworkLimits.tunnelKeyBytes else { throw .outOfRange("facts.tunnel_key") }
        facts.tunnelKey = [UInt8](tunnelKey)
        if hasMigrationAddress { facts.migrationAddress = try WireField.present(IPAddress(migrationAddress), "facts.migration_address") }
        let faults = try networkFaults.converted { (wire) throws(WireError) in
            NetworkFault(network: try WireField.networkName(wire.network), cause: wire.cause)
        }
        return facts.offering(facts.bridges, except: faults)
    }
}

extension WireInterface {
    init(_ interface: InterfaceRequirement) {
        self.init()
        bridge = interface.bridge
        kilobitsPerSecond = Int64(interface.rate.count)
        if let known = interface.address { address = known }
        isRestored = interface.isRestored
        if let tag = interface.vlan { vlan = UInt32(clamping: tag) }
        addresses = interface.settings.addresses.map { WireStaticAddress($0) }
        parkedAddresses = interface.settings.parkedAddresses.map { WireStaticAddress($0) }
        setsOwnAddress = interface.settings.setsOwnAddress
        isUnplugged = interface.settings.isUnplugged
        vlans = interface.settings.vlans
        needsLease = interface.settings.needsLease
        omitsGateway = interface.settings.hasNoGateway
        (sharedAddresses, isTrusted) = (interface.settings.sharedAddresses.map(\.description), interface.settings.isTrusted)
    }

    func model() throws(WireError) -> InterfaceRequirement {
        var interface = InterfaceRequirement(
            bridge: bridge, rate: KilobitsPerSecond(try WireField.amount(kilobitsPerSecond, "interface.kilobits_per_second")),
            address: hasAddress ? address : nil)
        interface.isRestored = isRestored
        if hasVlan { interface.vlan = Int(vlan) }
        interface.settings = InterfaceSettings(
            addresses: try addresses.converted { (wire) throws(WireError) in try wire.model() },
            sharedAddresses: try sharedAddresses.converted(WireField.ipAddress), isTrusted: isTrusted)
        interface.settings.parkedAddresses = try parkedAddresses.converted { (wire) throws(WireError) in try wire.model() }
        interface.settings.setsOwnAddress = setsOwnAddress
        interface.settings.isUnplugged = isUnplugged
        interface.settings.vlans = vlans
        interface.settings.needsLease = needsLease
        interface.settings.hasNoGateway = omitsGateway
        return interface
    }
}

extension WireRequirements {
    init(_ requirements: MachineRequirements) {
        self.init()
        domainType = requirements.domainType.rawValue
        mebibytes = Int64(requirements.memory.count)
        virtualCpus = Int64(requirements.virtualCPUs)
        interfaces = requirements.interfaces.map { WireInterface($0) }
        diskPaths = requirements.diskPaths
        devices = requirements.devices
        diskAccess = WireField.access(of: requirements.disks)
        newImageMebibytes = Int64(requirements.newImageSize.count)
        maximumMebibytes = Int64(requirements.maximumMemory.count)
        maximumVirtualCpus = Int64(requirements.maximumVirtualCPUs)
        usesHostProcessor = requirements.processorMode == .host
        onPoweroff = requirements.endActions.onPowerOff.rawValue
        onReboot = requirements.endActions.onReboot.rawValue
        onCrash = requirements.endActions.onCrash?.rawValue ?? ""
        onWatchdog = requirements.endActions.onWatchdog?.rawValue ?? ""
    }

    func model() throws(WireError) -> MachineRequirements {
        guard let type = DomainType(rawValue: domainType) else { throw .unknown("requirements.domain_type") }
        guard interfaces.count <= 1_024, diskPaths.count <= 1_024 else { throw .outOfRange("requirements") }
        var needs = MachineRequirements(
            domainType: type, memory: Mebibytes(try WireField.amount(mebibytes, "requirements.mebibytes")),
            virtualCPUs: try WireField.amount(virtualCpus, "requirements.virtual_cpus"),
            interfaces: try interfaces.converted { (wire) throws(WireError) in try wire.model() },
            disks: try WireField.disks(diskPaths, diskAccess),
            newImageSize: Mebibytes(try WireField.amount(newImageMebibytes, "requirements.new_image_mebibytes")),
            maximumMemory: Mebibytes(try WireField.amount(maximumMebibytes, "requirements.maximum_mebibytes")),
            maximumVirtualCPUs: try WireField.amount(maximumVirtualCpus, "requirements.maximum_virtual_cpus"),
            endActions: MachineEndActions(
                onPowerOff: try WireField.endAction(onPoweroff), onReboot: try WireField.endAction(onReboot),
                onCrash: onCrash.isEmpty ? nil : try WireField.endAction(onCrash),
                onWatchdog: onWatchdog.isEmpty ? nil : try WireField.endAction(onWatchdog)),
            processorMode: usesHostProcessor ? .host : .baseline)
        needs.devices = devices
        return needs
    }
}

extension WireNewServer {
    init(_ server: NewServer) {
        self.init()
        name = server.name.text
        peerAddress = server.peerAddress
        apiAddress = server.apiAddress
        roles = UInt32(server.roles.rawValue)
        key = Data(server.key.bytes)
        storage = WireUuid(server.storage)
        if let known = server.hardware { hardware = WireUuid(known) }
    }

    func model() throws(WireError) -> NewServer {
        NewServer(
            name: try WireField.serverName(name, "server.name"), peerAddress: peerAddress, apiAddress: apiAddress,
            roles: try WireField.roles(roles, "server.roles"), key: try WireField.digest(key, "server.key"), storage: storage.model,
            hardware: hasHardware ? hardware.model : nil)
    }
}
