package import PoolModel

/// The settings of `cpuid` that give a guest the pool's CPU features instead of those of this server.
package struct FeatureMask: Hashable, Sendable {
    /// libxl resets each register that `cpuid` touches to Xen's default. These settings repeat the choices that libxl has made before.
    package private(set) var restated: [String] = []
    /// The capabilities that the guest must not see.
    package let hidden: [String]
    /// The warnings that only other servers need.
    package private(set) var added: [String]

    /// - Parameter offered: the features that the guest would get without a mask.
    package init(from offered: ProcessorFeatures, to wanted: ProcessorFeatures, for plan: XenDomainPlan) {
        hidden = offered.lacking(in: wanted)
        let warnings = ProcessorFeature.warnings.filter { wanted.has($0) }
        added = warnings.filter { !offered.has($0) && Self.hasRegister(of: $0, offered) }.map(\.name)
        // Xen hides rrsba from a guest without eibrs. rsba is the same warning for such a guest.
        let hasEnhancedIBRS = ProcessorFeature.capabilities.contains { $0.name == "eibrs" && wanted.has($0) }
        if !hasEnhancedIBRS, warnings.contains(where: { $0.name == "rrsba" }), !added.contains("rsba") { added.append("rsba") }
        guard plan.domainType != .pv, !hidden.isEmpty else { return }
        restated = ["htt=1", "cmplegacy=0"]
        if plan.hardware?.pae == false { restated.append("pae=0") }
        if plan.platform.nestedVirtualization == true { restated += ["vmx=1", "svm=1"] }
    }

    /// libxl fails on a leaf of CPUID that the server lacks. It always has MSR_ARCH_CAPS.
    private static func hasRegister(of feature: ProcessorFeature, _ offered: ProcessorFeatures) -> Bool {
        let wordOfArchCaps = 16
        return feature.word < offered.words.count && (feature.word == wordOfArchCaps || offered.words[feature.word] != 0)
    }
}

extension XenDomainPlan {
    /// Gives a guest that boots the CPU features of its specification.
    mutating func maskFeatures(for specification: DomainSpecification) throws(XenRefusal) {
        guard specification.savedState == nil, let wanted = specification.processorFeatures, wanted != .unknown else { return }
        guard let offer = XenFeatureSets.offer(to: domainType) else {
            throw XenRefusal(
                cause: "Xen does not report the CPU features that it offers to guests.", remedy: "Check the server (`ovm doctor`).")
        }
        platform.featureMask = FeatureMask(from: offer.standard, to: wanted, for: self)
    }
}
