package import APIDocuments
import PoolModel
package import PoolRequests
package import VMConfigFile

/// The `maxmem` and `maxvcpus` of a new machine whose vm.cfg the server writes. docs/how-to/machines.md has the reasons for the defaults.
package struct GrowthLimits: Sendable {
    private let memory: Mebibytes?
    private let virtualCPUs: Int?
    private let system: GuestSystem?

    /// Linux uses no more memory in a pv domain by default (`CONFIG_XEN_512GB`).
    private static let mostSpareMebibytes = 512 * 1_024
    /// Xen's shared page has room for 32 virtual CPUs. Older guests cannot migrate with more.
    private static let spareVirtualCPUs = 4...32

    package init(_ wanted: CreateMachineRequest) throws(APIRefusal) {
        memory = try wanted.maximumMemoryMiB.map { (count) throws(APIRefusal) in try RequestValues.memory(count, "maximum memory") }
        if let count = wanted.maximumVirtualCPUs {
            try RequestValues.check(count, "A virtual machine can have", 1...PoolLimits.virtualCPUs, "virtual CPUs")
        }
        virtualCPUs = wanted.maximumVirtualCPUs
        system = try HardwareChoice(firmware: nil, os: wanted.os).system
    }

    /// Sets the limits of the request. Where neither the request nor the template has one, the guest gets room to grow if that is safe.
    ///
    /// - Returns: notes for the person who asked.
    package func apply(to settings: inout DomainSettings) throws(APIRefusal) -> [String] {
        addSpare(to: &settings)
        if let virtualCPUs {
            guard virtualCPUs >= settings.virtualCPUs else {
                throw APIRefusal(
                    .badRequest, cause: "The number of virtual CPUs (\(settings.virtualCPUs)) exceeds their maximum (\(virtualCPUs)).",
                    remedy: "Choose a higher maximum, or fewer virtual CPUs.")
            }
            settings.maximumVirtualCPUs = virtualCPUs
        }
        guard let maximum = memory?.count else { return [] }
        guard maximum >= settings.memoryMebibytes else {
            throw APIRefusal(
                .badRequest,
                cause: "The memory (\(Mebibytes(settings.memoryMebibytes))) exceeds the maximum memory (\(Mebibytes(maximum))).",
                remedy: "Choose a higher maximum, or less memory.")
        }
        settings.maximumMemoryMebibytes = maximum
        guard maximum > settings.memoryMebibytes, settings.domainType != .paravirtualized else { return [] }
        return ["The maximum memory is above the memory. The guest needs Xen's balloon driver from its first boot, or it can crash."]
    }

    private func addSpare(to settings: inout DomainSettings) {
        // An hvm machine can run any system. Guests of the other types are nearly always Linux.
        guard (system ?? settings.system).map({ $0 == .linux }) ?? (settings.domainType != .hardwareVirtualized) else { return }
        if !settings.keyOrder.contains("maxvcpus") {
            let doubled = min(max(2 * settings.virtualCPUs, Self.spareVirtualCPUs.lowerBound), Self.spareVirtualCPUs.upperBound)
            settings.maximumVirtualCPUs = max(settings.virtualCPUs, doubled)
        }
        // The other types would start with populate-on-demand. Xen then crashes a guest that touches too many pages before it balloons.
        if !settings.keyOrder.contains("maxmem"), settings.domainType == .paravirtualized {
            settings.maximumMemoryMebibytes = max(settings.memoryMebibytes, min(2 * settings.memoryMebibytes, Self.mostSpareMebibytes))
        }
    }
}
