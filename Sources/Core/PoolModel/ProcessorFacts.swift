/// The CPUs of a server: their model, their topology, and the features that decide whether a running virtual machine can migrate to other
/// CPUs.
package struct ProcessorFacts: Hashable, Sendable {
    /// The manufacturer, such as `GenuineIntel`. Printable ASCII. Empty if it is unknown.
    package let vendor: String
    /// The model, such as `Intel(R) Xeon(R) Gold 6130 CPU @ 2.10GHz`. Printable ASCII. Empty if it is unknown.
    package let model: String
    package let sockets: Int
    package let coresPerSocket: Int
    package let threadsPerCore: Int
    /// The number of NUMA nodes.
    package let nodes: Int
    /// The features of the hardware.
    package let features: ProcessorFeatures
    /// The features for pv guests, and those for pvh and hvm guests. Nil if the server does not report them. `features` counts then.
    package var pvOffer: FeatureOffer?
    package var hvmOffer: FeatureOffer?
    /// The domain types whose changed memory Xen can log (log-dirty) while they run, in the order of their declaration. Live migration is
    /// impossible without this log.
    package let liveDomainTypes: [DomainType]

    /// The maximum length of a vendor's name in bytes.
    package static let vendorBytes = 64
    /// The maximum length of a model's name in bytes. CPUID provides 48.
    package static let modelBytes = 128
    /// The allowed numbers of sockets, cores, threads and nodes.
    package static let counts = 1...65_536

    /// Nil if a value is out of bounds, or if a text is not printable ASCII.
    package init?(
        vendor: String, model: String, sockets: Int, coresPerSocket: Int, threadsPerCore: Int, nodes: Int, features: ProcessorFeatures,
        liveDomainTypes: [DomainType]
    ) {
        guard [sockets, coresPerSocket, threadsPerCore, nodes].allSatisfy(Self.counts.contains),
            Self.isPrintable(vendor, within: Self.vendorBytes), Self.isPrintable(model, within: Self.modelBytes)
        else { return nil }
        self.vendor = vendor
        self.model = model
        self.sockets = sockets
        self.coresPerSocket = coresPerSocket
        self.threadsPerCore = threadsPerCore
        self.nodes = nodes
        self.features = features
        self.liveDomainTypes = DomainType.allCases.filter { liveDomainTypes.contains($0) }
    }

    /// Returns a CPU's name from the firmware or the kernel in the form that can be stored: printable ASCII, single spaces, at most `bytes`
    /// bytes.
    package static func cleaned(_ text: some StringProtocol, bytes: Int) -> String {
        var result: [UInt8] = []
        for byte in text.utf8 {
            guard byte > UInt8(ascii: " "), byte < 127 else {
                if let last = result.last, last != UInt8(ascii: " ") { result.append(UInt8(ascii: " ")) }
                continue
            }
            result.append(byte)
        }
        result = Array(result.prefix(bytes))
        while result.last == UInt8(ascii: " ") { result.removeLast() }
        return String(decoding: result, as: UTF8.self)
    }

    /// Returns the domain types that can migrate live. Xen logs the memory changes of a paravirtualized domain with shadow page tables. For
    /// other types it uses these or hardware-assisted paging (`cap_shadow`, `cap_hap` of `xl info`).
    package static func liveDomainTypes(of types: [DomainType], hasShadow: Bool, hasHardwarePaging: Bool) -> [DomainType] {
        types.filter { type in
            switch type {
            case .pv: hasShadow
            case .pvh, .hvm: hasShadow || hasHardwarePaging
            }
        }
    }

    package func offer(to type: DomainType) -> FeatureOffer {
        (type == .pv ? pvOffer : hvmOffer) ?? FeatureOffer(standard: features, maximum: features)
    }

    /// The CPU of a guest that boots here without the baseline.
    package func guest(_ type: DomainType) -> GuestProcessor { GuestProcessor(vendor: vendor, features: offer(to: type).standard) }

    /// Returns the differences that keep a guest with all features of these CPUs from migrating to `other`. Nil if none is known.
    package func gap(to other: ProcessorFacts) -> ProcessorGap? {
        guest(.hvm).gap(to: other, as: .hvm) ?? guest(.pv).gap(to: other, as: .pv)
    }

    /// The maximum size in bytes, on a disk and on the wire.
    package var listedBytes: Int {
        let fixed = 64
        let offered = [pvOffer, hvmOffer].compactMap { $0 }.reduce(0) { $0 + $1.standard.words.count + $1.maximum.words.count + 2 }
        return fixed + vendor.utf8.count + model.utf8.count + (features.words.count + offered) * 5 + liveDomainTypes.count * 5
    }

    private static func isPrintable(_ text: String, within bytes: Int) -> Bool {
        text.utf8.count <= bytes && text.utf8.allSatisfy { $0 >= UInt8(ascii: " ") && $0 < 127 }
    }
}

/// The differences that keep a running virtual machine from migrating to the CPUs of another server.
package struct ProcessorGap: Hashable, Sendable {
    /// The names of the features that the other CPUs lack, in Xen's order.
    package let features: [String]
    /// The manufacturer of the other CPUs, if it differs.
    package let vendor: String?

    /// Whether only bits such as `mds-no` are missing. The guest would work, but would not protect itself against these flaws.
    package var isOnlyAboutFlaws: Bool { vendor == nil && features.allSatisfy { $0.hasSuffix("-no") } }

    package init(features: [String], vendor: String?) {
        self.features = features
        self.vendor = vendor
    }
}
