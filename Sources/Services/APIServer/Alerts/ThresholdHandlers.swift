import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The requests about the thresholds of alerts.
struct ThresholdHandlers: Handlers {
    static let routes = [
        Route(AlertAPI.listThresholds, listThresholds),
        Route(AlertAPI.setThreshold, setThreshold),
        Route(AlertAPI.deleteThreshold, deleteThreshold),
    ]

    let api: PoolAPI

    func listThresholds(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<ThresholdDocument>> {
        let page = try ListPage<ThresholdName>(request, read: ThresholdName.init)
        let consistency = try RequestValues.consistency(of: request)
        let read = try await reads.look(request, consistency) { state, _ throws(APIRefusal) in state }
        let (thresholds, next) = page.cut(read.document.alertThresholds, by: \.name)
        let documents: [ThresholdDocument] = thresholds.map { ThresholdDocument($0, read.document) }
        return Reply(Page(documents, next: next?.text), read, consistency)
    }

    func setThreshold(_ request: APIRequest, _ wanted: SetThresholdRequest) async throws(APIRefusal) -> Reply<ThresholdDocument> {
        let name: ThresholdName = try Self.name(in: request)
        let present: PoolView = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in state }.document
        let threshold: AlertThreshold = try Self.threshold(name, wanted, present)
        return try await writes.write(.alerts(.putThreshold(threshold)), for: request) { state, _ throws(APIRefusal) in
            ThresholdDocument(threshold, state)
        }
    }

    func deleteThreshold(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.writeEnding(.alerts(.deleteThreshold(try Self.name(in: request))), for: request)
    }

    private static func name(in request: APIRequest) throws(APIRefusal) -> ThresholdName {
        let text: String = request.parameter("name")
        guard let name: ThresholdName = ThresholdName(text) else {
            throw .badValue("threshold name", text, expected: "1 to 63 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
        }
        return name
    }

    private static func threshold(
        _ name: ThresholdName, _ wanted: SetThresholdRequest, _ state: PoolView
    ) throws(APIRefusal) -> AlertThreshold {
        guard let figure: ThresholdFigure = ThresholdFigure(rawValue: wanted.figure) else {
            throw .badField("figure", wanted.figure, expected: ThresholdFigure.allCases.map(\.rawValue).joined(separator: ", "))
        }
        let lists: [[String]] = [wanted.tags ?? [], wanted.groups ?? [], wanted.machines ?? []]
        let longest: Int = lists.map(\.count).max() ?? 0
        try RequestValues.check(longest, "A list of a threshold can have", 0...AlertThreshold.mostInList, "entries")
        let usual: Int? = figure.isMeasured ? AlertThreshold.usualMinutes : nil
        var threshold: AlertThreshold = AlertThreshold(name: name, figure: figure, limit: wanted.above, minutes: wanted.minutes ?? usual)
        threshold.isForAll = wanted.all ?? false
        guard threshold.isForAll || longest > 0 else { throw APIRefusal(PoolRefusal(.invalidValue, .thresholdSelectionInvalid)) }
        threshold.tags = Set(try RequestValues.selectors(wanted.tags ?? [], most: .max)).sorted()
        for text in wanted.groups ?? [] { threshold.groups.insert(try state.group(atPath: text).id) }
        for text in wanted.machines ?? [] { threshold.machines.insert(try state.machine(atPath: text).uuid) }
        if let fault: Message = threshold.fault { throw APIRefusal(PoolRefusal(.invalidValue, fault)) }
        return threshold
    }
}

extension ThresholdDocument {
    fileprivate init(_ threshold: AlertThreshold, _ state: PoolView) {
        self.init(name: threshold.name.text, figure: threshold.figure.rawValue, above: threshold.limit)
        minutes = threshold.minutes
        all = threshold.isForAll
        tags = threshold.tags.map(\.description)
        groups = state.groups.values.filter { threshold.groups.contains($0.id) }.map(\.name.text).sorted()
        machines = threshold.machines.compactMap { state.machine(withUUID: $0)?.name.text }.sorted()
        machineCount = state.storedMachines.count { threshold.selects($0.machine) }
    }
}
