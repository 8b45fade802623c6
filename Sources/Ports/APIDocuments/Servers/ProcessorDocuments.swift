import PoolModel

package struct ProcessorDocument: APIObject {
    package var vendor: String
    package var model: String
    package var sockets: Int
    package var coresPerSocket: Int
    package var threadsPerCore: Int
    package var numaNodes: Int
    package var features: String
    package var liveDomainTypes: [String]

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
}

package struct ProcessorGapDocument: APIObject {
    package var server: String
    package var features: [String]
    package var vendor: String?

    package static let schema = SchemaNotes(
        "ProcessorGap", "A server to which virtual machines that started on this server cannot migrate live.",
        [
            Field("server", "The other server."),
            Field("features", "The missing CPU features, with the names of `xen-cpuid`."),
            Field("vendor", "The vendor of the other server's CPUs; absent if it is the same."),
        ])

    package init(server: String, features: [String], vendor: String?) {
        self.server = server
        self.features = features
        self.vendor = vendor
    }
}
