package import PoolModel

// After the failure of several servers, most refusals only repeat that failure. The operator needs those of the servers that are left.
extension PlacementDecision {
    private static let namedRefusals: Int = 3
    private static let namedPreferredServers: Int = 8

    /// The same decision with the refusals that tell most at the front. Each kind of obstacle comes once before any comes again.
    /// Servers that are out of service come last.
    package var mostTellingFirst: PlacementDecision {
        var counts: [PlacementRefusalType: Int] = [:]
        var ranked: [(key: [Int], verdict: PlacementVerdict)] = []
        for (place, verdict) in verdicts.enumerated().sorted(by: { $0.element.shortage < $1.element.shortage }) {
            guard let refusal: PlacementRefusal = verdict.refusal else {
                ranked.append((key: [-1, place], verdict: verdict))
                continue
            }
            let repeats: Int = counts[refusal.type] ?? 0
            counts[refusal.type] = repeats + 1
            ranked.append((key: [refusal.isOutOfService ? 1 : 0, repeats, refusal.rank, place], verdict: verdict))
        }
        return PlacementDecision(chosen: chosen, verdicts: ranked.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.verdict))
    }

    /// Explains why the pool finds no server for a machine that it should start by itself. The advice follows, if there is a sure one.
    ///
    /// - Parameter unpinned: the decision for the same machine without its preferred servers. Nil if it has none.
    package func obstacles(to machine: VirtualMachineName, unpinned: PlacementDecision?) -> Message {
        let allowed: [PlacementVerdict] = mostTellingFirst.verdicts.filter { $0.refusal != .notPreferred }
        guard let unpinned, allowed.count < verdicts.count else { return obstaclesOfServersInService(to: machine) }
        let names: [ServerName] = allowed.map(\.name).sorted()
        let isCause: Bool = unpinned.chosen != nil
        let advice: Message? = Self.advice(for: machine, among: allowed)
        return .machineIsPinned(
            servers: Array(names.prefix(Self.namedPreferredServers)), rest: max(0, names.count - Self.namedPreferredServers),
            refusals: Self.sentences(allowed), advice: advice, vm: machine,
            others: isCause ? nil : unpinned.obstaclesOfServersInService(to: machine),
            further: isCause || advice != nil ? nil : Self.advice(for: machine, among: unpinned.verdicts))
    }

    private func obstaclesOfServersInService(to machine: VirtualMachineName) -> Message {
        let inService: [PlacementVerdict] = mostTellingFirst.verdicts.filter { $0.refusal?.isOutOfService == false }
        guard !inService.isEmpty else { return .noServerInService }
        return .serversInServiceRefuse(
            refusals: Self.sentences(inService), rest: max(0, inService.count - Self.namedRefusals),
            advice: Self.advice(for: machine, among: inService))
    }

    private static func sentences(_ verdicts: [PlacementVerdict]) -> [Message] {
        verdicts.prefix(namedRefusals).map { Message.serverRefuses(server: $0.name, reason: $0.refusal?.message) }
    }

    /// Only the advice about maintenance, room and rules. Other advice could bind the machine to a copy of a disk whose server is just off.
    private static func advice(for machine: VirtualMachineName, among verdicts: [PlacementVerdict]) -> Message? {
        let curable: [PlacementVerdict] = verdicts.filter { verdict in
            switch verdict.refusal?.type {
            case .inMaintenance?, .notEnoughMemory?, .notEnoughProcessors?, .notEnoughNetwork?, .affinityRule?, .antiAffinityRule?: true
            default: false
            }
        }
        return curable.isEmpty ? nil : PlacementDecision(chosen: nil, verdicts: curable).remedy(for: machine)
    }
}

extension PlacementVerdict {
    fileprivate var refusal: PlacementRefusal? { if case .refused(let refusal) = finding { refusal } else { nil } }
    fileprivate var shortage: Int { refusal?.shortage ?? 0 }
}

extension PlacementRefusal {
    /// Whether the server takes no machine at all, and no setting of the machine or of the pool can change that.
    fileprivate var isOutOfService: Bool {
        switch self {
        case .lost, .stopped, .joining, .dead, .leftOut, .withoutRole: true
        default: false
        }
    }
}
