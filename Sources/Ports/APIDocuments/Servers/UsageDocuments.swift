package struct UsageDocument: APIObject {
    package var times: [Int64]
    package var processors: [Double?]
    package var memory: [Double?]
    package var diskRead: [Double?]?
    package var diskWritten: [Double?]?
    package var networkReceived: [Double?]?
    package var networkSent: [Double?]?
    package var waitingProcessors: [Double?]?
    package var guestMemoryMiB: [Double?]?
    package var diskOperations: [Double?]?
    package var diskLatencyMs: [Double?]?
    package var droppedPackets: [Double?]?
    package var jobTraffic: [Double?]?
    package var domain0Processors: [Double?]?
    package var domain0Memory: [Double?]?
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
            Field("waitingProcessors", "The average number of virtual CPUs that had work and did not run."),
            Field("guestMemoryMiB", "The memory that guests use, by their own reports."),
            Field("diskOperations", "The requests per second of guests to their disks."),
            Field("diskLatencyMs", "The average time of such a request, in milliseconds."),
            Field("droppedPackets", "The packets per second that were dropped at the interfaces of guests."),
            Field("jobTraffic", "For a repository: the bytes per second that the pool's backups and copies read and wrote."),
            Field("domain0Processors", "For a server: the used part of the CPUs of Domain-0, from 0 to 1."),
            Field("domain0Memory", "For a server: the used part of the memory of Domain-0, from 0 to 1."),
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
