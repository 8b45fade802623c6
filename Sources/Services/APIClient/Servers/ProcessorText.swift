import APIDocuments

/// A server's CPUs as text for people.
enum ProcessorText {
    /// The layout: `1 socket of 8 cores of 2 threads, 1 NUMA node`.
    static func layout(of processor: ProcessorDocument) -> String {
        let sockets = QuantityText.count(processor.sockets, "socket")
        let cores = QuantityText.count(processor.coresPerSocket, "core")
        let threads = QuantityText.count(processor.threadsPerCore, "thread")
        return "\(sockets) of \(cores) of \(threads), \(QuantityText.count(processor.numaNodes, "NUMA node"))"
    }

    static func add(_ processor: ProcessorDocument, to list: inout PropertyList) {
        if !processor.model.isEmpty || !processor.vendor.isEmpty {
            list.add("CPU", processor.model + (processor.vendor.isEmpty ? "" : " (\(processor.vendor))"))
        }
        if !processor.features.isEmpty { list.add("CPU features", processor.features) }
        list.add("live migration", processor.liveDomainTypes.isEmpty ? "not supported" : processor.liveDomainTypes.joined(separator: ", "))
    }

    /// The reason why live migration to another server is not possible.
    static func line(of gap: ProcessorGapDocument) -> String {
        let maker = gap.vendor.map { ["the CPUs of \(gap.server) are from another vendor (\($0))"] } ?? []
        let lack = gap.features.isEmpty ? [] : ["the CPUs of \(gap.server) lack \(gap.features.joined(separator: ", "))"]
        return "to \(gap.server): " + (maker + lack).joined(separator: "; ")
    }
}
