/// The choice of the CPU features that a guest gets at its boot.
package enum ProcessorMode: String, Hashable, Sendable, CaseIterable {
    /// The features that all servers of the same CPU vendor have.
    case baseline
    /// The features of the server on which the guest boots.
    case host

    /// The key in a vm.cfg.
    package static let key = "cpu_features"
}

/// The CPU that a guest has found at its boot. The guest relies on it until its next boot.
package struct GuestProcessor: Hashable, Sendable {
    /// Empty if it is unknown.
    package let vendor: String
    package let features: ProcessorFeatures

    package init(vendor: String, features: ProcessorFeatures) {
        self.vendor = vendor
        self.features = features
    }

    /// Returns the differences that keep the guest from continuing on these CPUs. Nil if none is known.
    package func gap(to other: ProcessorFacts, as type: DomainType) -> ProcessorGap? {
        guard vendor.isEmpty || other.vendor.isEmpty || vendor == other.vendor else {
            return ProcessorGap(features: [], vendor: other.vendor)
        }
        let missing = features.lacking(in: other.offer(to: type).maximum).filter { !ProcessorFeature.hintNames.contains($0) }
        return missing.isEmpty ? nil : ProcessorGap(features: missing, vendor: nil)
    }

    /// Returns this CPU at the baseline of the servers. Their order does not matter.
    ///
    /// A server that is down or declared dead still counts with its last facts, because it may return.
    package func levelled(with servers: some Sequence<Server>, as type: DomainType) -> GuestProcessor {
        var common = features
        for server in servers {
            guard let other = server.guestProcessors, other.vendor == vendor else { continue }
            common = common.levelled(with: other.offer(to: type).standard)
        }
        return GuestProcessor(vendor: vendor, features: common)
    }
}

/// The CPU features that Xen offers to one kind of guest.
package struct FeatureOffer: Hashable, Sendable {
    /// A guest that boots gets these: Xen's default policy.
    package let standard: ProcessorFeatures
    /// A guest that arrives may have these: Xen's max policy. An update of Xen can take a feature from `standard` and leave it here.
    package let maximum: ProcessorFeatures

    package init(standard: ProcessorFeatures, maximum: ProcessorFeatures) {
        self.standard = standard
        self.maximum = maximum
    }
}

extension Server {
    /// The CPUs on which guests can run. Nil if they are unknown, or if the server is not for virtual machines.
    package var guestProcessors: ProcessorFacts? { roles.contains(.virtualMachine) ? facts?.processor : nil }
}
