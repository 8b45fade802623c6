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

    /// Adds nothing for a machine with the baseline among equal servers.
    static func add(featuresOf machine: MachineDocument, to list: inout PropertyList) {
        if machine.cpu == "host" || machine.hiddenFeatures != nil {
            let hidden = machine.hiddenFeatures.map { ", without \($0.joined(separator: ", "))" } ?? ""
            list.add("CPU features", (machine.cpu ?? "") + hidden)
        }
        list.add("cannot migrate", (machine.processorGaps ?? []).map(line))
        list.add("with --cpu host", reach(of: machine))
    }

    /// Sentences about the servers to which a machine with `--cpu host` can migrate after its next boot.
    static func reach(of machine: MachineDocument) -> [String] {
        guard let limits = machine.migrationTargets else { return [] }
        guard !limits.isEmpty else { return ["The CPUs of the present servers do not limit its migrations."] }
        return limits.map { limit in
            let result = limit.targets.isEmpty ? "cannot migrate" : "can migrate only to \(limit.targets.joined(separator: ", "))"
            return "After a start on \(limit.server), \(machine.name) \(result)."
        }
    }

    /// The reason why live migration to another server is not possible.
    static func line(of gap: ProcessorGapDocument) -> String {
        let maker = gap.vendor.map { ["the CPUs of \(gap.server) are from another vendor (\($0))"] } ?? []
        let lack = gap.features.isEmpty ? [] : ["the CPUs of \(gap.server) lack \(gap.features.joined(separator: ", "))"]
        return "to \(gap.server): " + (maker + lack).joined(separator: "; ")
    }
}
