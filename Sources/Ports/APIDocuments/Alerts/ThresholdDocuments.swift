import PoolModel

package struct ThresholdDocument: PageElement {
    package var name: String
    package var figure: String
    package var above: Int
    package var minutes: Int?
    package var all: Bool = false
    package var tags: [String] = []
    package var groups: [String] = []
    package var machines: [String] = []
    package var machineCount: Int = 0

    package static let listKey: String = "thresholds"
    package static let schema: SchemaNotes = SchemaNotes(
        "Threshold", "A limit for one figure of some virtual machines.",
        [
            Field("name", .ruleName, "The name."),
            Field("figure", .words(ThresholdFigure.allCases.map(\.rawValue)), "The figure, with its unit."),
            Field("above", "The limit, in the unit of the figure."),
            Field("minutes", "The time for which a machine must be above the limit. Absent for `snapshot-days`."),
            Field("all", "Whether it selects all machines."),
            Field("tags", .tagSelector, "It selects each machine with one of these tags."),
            Field("groups", .groupName, "It also selects the machines of these groups."),
            Field("machines", .machineName, "It also selects these machines."),
            Field("machineCount", "The number of the machines that it selects now."),
        ])

    package init(name: String, figure: String, above: Int) {
        self.name = name
        self.figure = figure
        self.above = above
    }
}

package struct SetThresholdRequest: APIObject {
    package var figure: String
    package var above: Int
    package var minutes: Int?
    package var all: Bool?
    package var tags: [String]?
    package var groups: [String]?
    package var machines: [String]?

    package static let schema: SchemaNotes = SchemaNotes(
        "SetThreshold", "All values of a threshold. It needs either `all`, or an entry in one of the lists.",
        [
            Field("figure", .words(ThresholdFigure.allCases.map(\.rawValue)), "The figure, with its unit."),
            Field("above", .whole(ThresholdFigure.diskLatency.limits), "The limit: at most 99 percent, 60,000 ms or 3,650 days."),
            Field(
                "minutes", .whole(AlertThreshold.minuteRange),
                "The time for which a machine must be above the limit. Default: 10. `snapshot-days` has none."),
            Field("all", "true selects all machines."),
            Field("tags", .tagSelector, count: 0...AlertThreshold.mostInList, "Selects each machine with one of these tags."),
            Field("groups", .groupName, count: 0...AlertThreshold.mostInList, "Also selects the machines of these groups."),
            Field("machines", .machineName, count: 0...AlertThreshold.mostInList, "Also selects these machines."),
        ])

    package init(figure: String, above: Int) {
        self.figure = figure
        self.above = above
    }
}
