package struct UsageDocument: APIObject {
    package var times: [Int64]
    package var processors: [Double?]
    package var memory: [Double?]
    package var diskRead: [Double?]?
    package var diskWritten: [Double?]?
    package var networkReceived: [Double?]?
    package var networkSent: [Double?]?
    package var missing: [String]?

    package static let schema = SchemaNotes(
        "Usage", "The load over time. The lists have the same length, and a value is null if nothing was measured.",
        [
            Field("times", "The beginnings of the steps, in seconds since 1970."),
            Field("processors", "The used part of the CPUs, from 0 to 1."),
            Field("memory", "The used part of the memory, from 0 to 1."),
            Field("diskRead", "The bytes per second that guests read from their disks."),
            Field("diskWritten", "The bytes per second that guests wrote to their disks."),
            Field("networkReceived", "The bytes per second that guests received from the network."),
            Field("networkSent", "The bytes per second that guests sent to the network."),
            Field("missing", "The names of the servers that did not answer; absent if there are none. Their part is missing."),
        ])

    package init(
        times: [Int64], processors: [Double?], memory: [Double?], diskRead: [Double?]? = nil, diskWritten: [Double?]? = nil,
        networkReceived: [Double?]? = nil, networkSent: [Double?]? = nil, missing: [String]? = nil
    ) {
        self.times = times
        self.processors = processors
        self.memory = memory
        self.diskRead = diskRead
        self.diskWritten = diskWritten
        self.networkReceived = networkReceived
        self.networkSent = networkSent
        self.missing = missing
    }
}
