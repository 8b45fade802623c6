package import PoolModel

package struct ProcessorDocument: APIObject {
    package var vendor: String
    package var model: String
    package var sockets: Int
    package var coresPerSocket: Int
    package var threadsPerCore: Int
    package var numaNodes: Int
    package var features: String
    package var liveDomainTypes: [String]
    package var pvOffer: FeatureOfferDocument?
    package var hvmOffer: FeatureOfferDocument?

    package static let schema = SchemaNotes(
        "Processor", "The CPUs of a server.",
        [
            Field("vendor", .processorVendor, "The vendor, such as `GenuineIntel`; empty if unknown."),
            Field("model", .processorModel, "The model name that the CPU reports."),
            Field("sockets", .whole(ProcessorFacts.counts), "The number of sockets."),
            Field("coresPerSocket", .whole(ProcessorFacts.counts), "The number of cores in each socket."),
            Field("threadsPerCore", .whole(ProcessorFacts.counts), "The number of hardware threads of each core."),
            Field("numaNodes", .whole(ProcessorFacts.counts), "The number of NUMA nodes."),
            Field(
                "features", .processorFeatures,
                """
                Xen's feature set in the format of hw_caps in `xl info`: words of eight hexadecimal digits, separated by colons. Empty if \
                unknown.
                """),
            Field(
                "liveDomainTypes", .domainType, count: 0...DomainType.allCases.count,
                "The domain types that can migrate live from this server (log-dirty mode): `pv`, `pvh`, `hvm`."),
            Field("pvOffer", "The features for pv guests. If it is absent, `features` counts."),
            Field("hvmOffer", "The features for pvh and hvm guests. If it is absent, `features` counts."),
        ])

    package init(
        vendor: String, model: String, sockets: Int, coresPerSocket: Int, threadsPerCore: Int, numaNodes: Int, features: String,
        liveDomainTypes: [String]
    ) {
        self.vendor = vendor
        self.model = model
        self.sockets = sockets
        self.coresPerSocket = coresPerSocket
        self.threadsPerCore = threadsPerCore
        self.numaNodes = numaNodes
        self.features = features
        self.liveDomainTypes = liveDomainTypes
    }

    package init(_ facts: ProcessorFacts) {
        self.init(
            vendor: facts.vendor, model: facts.model, sockets: facts.sockets, coresPerSocket: facts.coresPerSocket,
            threadsPerCore: facts.threadsPerCore, numaNodes: facts.nodes, features: facts.features.text,
            liveDomainTypes: facts.liveDomainTypes.map(\.rawValue))
        pvOffer = facts.pvOffer.map { FeatureOfferDocument(standard: $0.standard.text, maximum: $0.maximum.text) }
        hvmOffer = facts.hvmOffer.map { FeatureOfferDocument(standard: $0.standard.text, maximum: $0.maximum.text) }
    }
}

package struct FeatureOfferDocument: APIObject {
    package var standard: String
    package var maximum: String

    package static let schema = SchemaNotes(
        "FeatureOffer", "The CPU features that Xen offers to one kind of guest, as `xen-cpuid` prints them. Empty without such guests.",
        [
            Field("standard", .processorFeatures, "The features of a guest that boots without the baseline: Xen's default policy."),
            Field("maximum", .processorFeatures, "The features that an arriving guest may have: Xen's max policy."),
        ])
}

package struct MigrationTargetsDocument: APIObject {
    package var server: String
    package var targets: [String]

    package static let schema = SchemaNotes(
        "MigrationTargets", "The servers whose CPUs can take a guest that has all CPU features of one server.",
        [
            Field("server", "The server on which the guest boots."),
            Field("targets", "The other servers, ordered by name."),
        ])

    package init(server: String, targets: [String]) {
        self.server = server
        self.targets = targets
    }
}

package struct ProcessorGapDocument: APIObject {
    package var server: String
    package var features: [String]
    package var vendor: String?

    package static let schema = SchemaNotes(
        "ProcessorGap", "A server whose CPUs cannot take a guest.",
        [
            Field("server", "The other server."),
            Field("features", "The missing CPU features, with their names for `cpuid` in a vm.cfg. Empty if the vendor differs."),
            Field("vendor", "The vendor of the other server's CPUs; absent if it is the same."),
        ])

    package init(server: String, features: [String], vendor: String?) {
        self.server = server
        self.features = features
        self.vendor = vendor
    }
}
