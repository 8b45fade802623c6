import CXenLight
package import PoolModel
package import ServerEnvironment

/// The CPU data that Xen reports (`libxl_physinfo`, `xl info`).
package struct XenProcessorReading: Hashable, Sendable {
    package var processors: UInt32
    package var coresPerSocket: UInt32
    package var threadsPerCore: UInt32
    package var nodes: UInt32
    /// The feature words (`hw_caps`).
    package var features: [UInt32]
    /// Whether Xen supports shadow page tables (`cap_shadow`).
    package var hasShadow: Bool
    /// Whether Xen supports hardware assisted paging (`cap_hap`).
    package var hasHardwarePaging: Bool
    private var pvOffer: FeatureOffer?
    private var hvmOffer: FeatureOffer?

    package init(
        processors: UInt32, coresPerSocket: UInt32, threadsPerCore: UInt32, nodes: UInt32, features: [UInt32], hasShadow: Bool,
        hasHardwarePaging: Bool
    ) {
        self.processors = processors
        self.coresPerSocket = coresPerSocket
        self.threadsPerCore = threadsPerCore
        self.nodes = nodes
        self.features = features
        self.hasShadow = hasShadow
        self.hasHardwarePaging = hasHardwarePaging
    }

    init(_ info: libxl_physinfo) {
        self.init(
            processors: info.nr_cpus, coresPerSocket: info.cores_per_socket, threadsPerCore: info.threads_per_core, nodes: info.nr_nodes,
            features: withUnsafeBytes(of: info.hw_cap) { Array($0.bindMemory(to: UInt32.self)) }, hasShadow: info.cap_shadow,
            hasHardwarePaging: info.cap_hap)
        pvOffer = XenFeatureSets.offer(to: .pv)
        hvmOffer = XenFeatureSets.offer(to: .hvm)
    }

    /// Returns the CPU data for the pool, or nil if Xen's values are not plausible.
    ///
    /// Xen does not report the number of sockets. It is the number of CPUs divided by the CPUs per socket, rounded up because some CPUs may
    /// be offline.
    package func facts(_ linux: LinuxProcessor, _ types: [DomainType]) -> ProcessorFacts? {
        let perSocket = max(1, Int(clamping: coresPerSocket)) * max(1, Int(clamping: threadsPerCore))
        guard let features = ProcessorFeatures(words: features) else { return nil }
        var facts = ProcessorFacts(
            vendor: linux.vendor, model: linux.model, sockets: max(1, (Int(clamping: processors) + perSocket - 1) / perSocket),
            coresPerSocket: max(1, Int(clamping: coresPerSocket)), threadsPerCore: max(1, Int(clamping: threadsPerCore)),
            nodes: max(1, Int(clamping: nodes)), features: features,
            liveDomainTypes: ProcessorFacts.liveDomainTypes(of: types, hasShadow: hasShadow, hasHardwarePaging: hasHardwarePaging))
        facts?.pvOffer = pvOffer
        facts?.hvmOffer = hvmOffer
        return facts
    }

    /// Asks Xen directly, for a server that has no agent yet. Blocks until Xen answers.
    ///
    /// - Returns: nil if Xen does not answer. The join then skips the CPU comparison.
    package static func read() -> ProcessorFacts? {
        do {
            let context = try XenContext(XenPresence.open())
            let info = try context.physicalInfo()
            return XenProcessorReading(info).facts(LinuxProcessor(), info.domainTypes)
        } catch {
            return nil
        }
    }
}

extension XenContext {
    func physicalInfo() throws(XenFailure) -> libxl_physinfo {
        var info = libxl_physinfo()
        library.libxl.libxl_physinfo_init(&info)
        // The structure owns no other memory, so a copy stays valid after the dispose.
        defer { library.libxl.libxl_physinfo_dispose(&info) }
        try require(library.libxl.libxl_get_physinfo(handle, &info), "read the server's memory size")
        return info
    }
}

extension libxl_physinfo {
    /// The domain types that this server can run.
    var domainTypes: [DomainType] {
        XenDomainTypes.offered(pv: cap_pv, hvm: cap_hvm, hasDeviceModel: XenDomainTypes.hasDeviceModel)
    }
}
