import AgentCore
import PoolModel
import VMConfigFile

// Disks, interfaces and media of domains.
extension SimulatedHostModel {
    /// Returns the devices of a domain by name, with their configuration elements. The result is empty if the domain does not exist.
    package func devices(of domain: UInt32) -> [String: String] { domains[domain]?.devices ?? [:] }

    /// Returns the devices of a new domain. An unreadable configuration has none, because a simulated host needs no other part of it.
    static func devices(of specification: DomainSpecification) -> [String: String] {
        Dictionary((settings(of: specification)?.devices([]) ?? []).map { ($0.device, $0.element) }) { $1 }
    }

    /// Returns the part of a configuration that a simulated host receives.
    static func deviceText(of specification: DomainSpecification) -> String? {
        settings(of: specification).map { $0.deviceText + ($0.kernel == XenFile.selfTestKernel ? SimulatedTestGuest.kernelLine : "") }
    }

    private static func settings(of specification: DomainSpecification) -> DomainSettings? {
        var settings: DomainSettings
        do throws(DomainConfigurationError) {
            settings = try DomainConfigurationText.parse(specification.configuration, file: "vm.cfg").settings
        } catch { return nil }
        settings.writeOutAddresses(specification.requirements.interfaces.map(\.address))
        return settings
    }

    /// Rejects an impossible device change. The guest must run, and the host must have the disk or bridge. Repeating a completed change is
    /// allowed.
    func requireChangeable(_ number: UInt32, _ operation: DeviceOperation) throws(SimulatedRefusal) {
        let domain = try requireRunning(number)
        let present = domain.devices[operation.device]
        switch operation.kind {
        case .attachDisk, .attachInterface:
            if let present, present != operation.element { throw .deviceTaken(operation.device, number) }
            try requireBacking(of: operation)
        case .insertMedium, .ejectMedium:
            guard present != nil else { throw .noSuchDrive(operation.device, number) }
            try requireBacking(of: operation)
        case .detachDisk, .detachInterface: break
        }
    }

    private func requireBacking(of operation: DeviceOperation) throws(SimulatedRefusal) {
        let path: String?
        let bridge: String?
        do throws(DomainConfigurationError) {
            let isInterface = operation.kind == .attachInterface
            path = isInterface ? nil : try DeviceElement.disk(operation.element).hostPath
            bridge = isInterface ? try DeviceElement.interface(operation.element).bridge : nil
        } catch {
            throw .badDevice(operation.device)
        }
        if let path, !hasStorage(of: path) { throw .noSuchDisk(path) }
        if let bridge, !capacity.bridges.contains(where: { $0.name == bridge }) { throw .noSuchBridge(bridge) }
    }

    mutating func changeDevice(
        _ number: UInt32, _ operation: DeviceOperation, at instant: MonotonicInstant
    ) throws(SimulatedRefusal) {
        try requireChangeable(number, operation)
        switch operation.kind {
        case .attachDisk, .attachInterface, .insertMedium, .ejectMedium: domains[number]?.devices[operation.device] = operation.element
        case .detachDisk, .detachInterface: domains[number]?.devices[operation.device] = nil
        }
    }
}
