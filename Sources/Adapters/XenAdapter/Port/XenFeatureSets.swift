import CXenControl
import PoolModel
import Synchronization

/// The CPU features that Xen offers to guests on this server (`xen-cpuid`). Xen computes them once, at its boot.
enum XenFeatureSets {
    private static let known = Mutex<[PoolModel.DomainType: FeatureOffer]>([:])

    /// Nil if Xen does not answer.
    static func offer(to type: PoolModel.DomainType) -> FeatureOffer? {
        if let offer = known.withLock({ $0[type] }) { return offer }
        guard let standard = read(type == .pv ? XEN_SYSCTL_cpu_featureset_pv : XEN_SYSCTL_cpu_featureset_hvm) else { return nil }
        // Early versions of Xen 4.17 do not report the max policies.
        let maximum = read(type == .pv ? XEN_SYSCTL_cpu_featureset_pv_max : XEN_SYSCTL_cpu_featureset_hvm_max)
        let offer = FeatureOffer(standard: standard, maximum: maximum ?? standard)
        known.withLock { $0[type] = offer }
        return offer
    }

    /// The words that an older Xen does not know stay zero, because its guests lack those features.
    private static func read(_ index: Int32) -> ProcessorFeatures? {
        let count = ProcessorFeature.wordCount
        var words = [UInt32](repeating: 0, count: count)
        guard ovm_xen_feature_set("libxenguest.so.\(XenLibraryNames.release)", UInt32(index), &words, UInt32(count)) else { return nil }
        return ProcessorFeatures(words: words)
    }
}
