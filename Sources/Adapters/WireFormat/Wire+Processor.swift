import PoolModel
import SwiftProtobuf

extension WireProcessor {
    init(_ facts: ProcessorFacts) {
        self.init()
        vendor = facts.vendor
        modelName = facts.model
        sockets = Int64(facts.sockets)
        coresPerSocket = Int64(facts.coresPerSocket)
        threadsPerCore = Int64(facts.threadsPerCore)
        nodes = Int64(facts.nodes)
        features = facts.features.words
        if let offer = facts.pvOffer { pvOffer = WireFeatureOffer(offer) }
        if let offer = facts.hvmOffer { hvmOffer = WireFeatureOffer(offer) }
        liveDomainTypes = facts.liveDomainTypes.map(\.rawValue)
    }

    func model() throws(WireError) -> ProcessorFacts {
        guard let features = ProcessorFeatures(words: features) else { throw .outOfRange("processor.features") }
        let facts = ProcessorFacts(
            vendor: vendor, model: modelName, sockets: try WireField.amount(sockets, "processor.sockets"),
            coresPerSocket: try WireField.amount(coresPerSocket, "processor.cores_per_socket"),
            threadsPerCore: try WireField.amount(threadsPerCore, "processor.threads_per_core"),
            nodes: try WireField.amount(nodes, "processor.nodes"), features: features,
            liveDomainTypes: try WireField.domainTypes(liveDomainTypes, "processor.live_domain_types"))
        guard var facts else { throw .outOfRange("processor") }
        if hasPvOffer { facts.pvOffer = try pvOffer.model() }
        if hasHvmOffer { facts.hvmOffer = try hvmOffer.model() }
        return facts
    }
}

extension WireFeatureOffer {
    init(_ offer: FeatureOffer) {
        self.init()
        standard = offer.standard.words
        maximum = offer.maximum.words
    }

    func model() throws(WireError) -> FeatureOffer {
        guard let standard = ProcessorFeatures(words: standard), let maximum = ProcessorFeatures(words: maximum) else {
            throw .outOfRange("feature_offer")
        }
        return FeatureOffer(standard: standard, maximum: maximum)
    }
}

extension WireGuestProcessor {
    init(_ processor: GuestProcessor) {
        self.init()
        vendor = processor.vendor
        features = processor.features.words
    }

    func model() throws(WireError) -> GuestProcessor {
        guard let features = ProcessorFeatures(words: features), vendor.utf8.count <= ProcessorFacts.vendorBytes else {
            throw .outOfRange("guest_processor")
        }
        return GuestProcessor(vendor: vendor, features: features)
    }
}
