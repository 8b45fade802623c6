import PoolModel
import SimulatedHost

/// Gives the hosts different CPUs, and checks that no guest loses a feature while it runs. It looks only at the hosts.
struct MixedProcessors {
    /// The features of the guest in each saved state.
    private var saved: [SavedStateLocation: ProcessorFeatures] = [:]
    /// The number of guests that have continued on a host with more features than their own.
    private(set) var maskedArrivals = 0

    /// Each of eight servers in a row lacks another feature. So no two are equal, and each join lowers the baseline.
    static func processor(of server: ServerID, like usual: ProcessorFacts) -> ProcessorFacts {
        let optional = Array(ProcessorFeature.capabilities.filter { usual.features.has($0) }.suffix(8))
        let missing = optional[Int(server.number % 8)]
        var words = usual.features.words
        words[missing.word] &= ~missing.mask
        return ProcessorFacts(
            vendor: usual.vendor, model: usual.model, sockets: usual.sockets, coresPerSocket: usual.coresPerSocket,
            threadsPerCore: usual.threadsPerCore, nodes: usual.nodes, features: ProcessorFeatures(words: words) ?? .unknown,
            liveDomainTypes: usual.liveDomainTypes) ?? usual
    }

    /// - Returns: a sentence if the operation resumes a guest without one of its features.
    mutating func follow(_ operation: DomainOperation, on host: SimulatedHostModel) -> String? {
        if case .suspend(let domain, let file) = operation, let features = host.features(of: domain) { saved[file] = features }
        guard case .createPaused(let specification) = operation, let file = specification.savedState, let features = saved[file] else {
            return nil
        }
        guard (specification.processorFeatures ?? features) == features else {
            return "The pool resumes \(specification.name) with other CPU features than the guest has."
        }
        return arrive(features, of: specification.name.text, on: host)
    }

    /// - Returns: a sentence if the host lacks a feature of the guest.
    mutating func arrive(_ features: ProcessorFeatures, of name: String, on host: SimulatedHostModel) -> String? {
        let own = host.capacity.processor.features
        if features != own { maskedArrivals += 1 }
        guard zip(features.words, own.words).contains(where: { $0.0 & ~$0.1 != 0 }) else { return nil }
        return "The guest of \(name) continues on a host that lacks one of its CPU features."
    }
}
