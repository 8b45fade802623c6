import AgentCore
package import PoolModel

extension SimulatedHostModel {
    /// The PCI and USB devices of a domain. It has them until it has gone.
    package func assignedDevices(of number: UInt32) -> [AssignedDevice] { domains[number]?.specification?.devices ?? [] }

    package func hasPassthrough(_ number: UInt32) -> Bool { !assignedDevices(of: number).isEmpty }

    /// Ends a guest from outside, like `xc_domain_shutdown`. The domain keeps its pauses.
    package mutating func crash(_ number: UInt32, now: MonotonicInstant) {
        guard let domain = domains[number], domain.state == .running || domain.state == .paused else { return }
        if domain.state == .paused { domains[number]?.extraPauses += 1 }
        domains[number]?.state = .ended(.crash)
        record(.ended(.crash), domain.identity, at: now)
    }

    func requireDevices(of specification: DomainSpecification) throws(SimulatedRefusal) {
        let type = specification.requirements.domainType
        for name in specification.requirements.devices where !specification.devices.contains(where: { $0.name == name }) {
            throw .unusableDevice(name)
        }
        for device in specification.devices {
            let isThere = capacity.devices.contains { $0.address == device.address && $0.product == device.product && $0.obstacle == nil }
            guard isThere, device.address.bus.serves(type), device.allowsRoot || type != .hvm else { throw .unusableDevice(device.name) }
            for number in domains.keys.sorted() where assignedDevices(of: number).contains(where: { $0.address == device.address }) {
                throw .deviceTaken(device.name, number)
            }
        }
    }

    /// The state of a device cannot be saved or sent.
    func requireNoDevice(_ number: UInt32) throws(SimulatedRefusal) {
        if let device = assignedDevices(of: number).first { throw .boundByDevice(device.name) }
    }
}
