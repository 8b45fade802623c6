package struct RecentUsageDocument: APIObject {
    package var servers: [RecentServerDocument]
    package var machines: [RecentMachineDocument]
    package var repositories: [RecentRepositoryDocument]
    package var missing: [String]

    package static let schema: SchemaNotes = SchemaNotes(
        "RecentUsage", "The averages of the last minute. A figure is absent if it was not measured.",
        [
            Field("servers", "The servers that have measurements."),
            Field("machines", "The virtual machines that you see, and that have measurements."),
            Field("repositories", "The repositories that guests or jobs have used, by name."),
            Field("missing", "The names of the servers that did not answer. Their part is missing."),
        ])

    package init(
        servers: [RecentServerDocument] = [], machines: [RecentMachineDocument] = [], repositories: [RecentRepositoryDocument] = [],
        missing: [String] = []
    ) {
        self.servers = servers
        self.machines = machines
        self.repositories = repositories
        self.missing = missing
    }
}

package struct RecentServerDocument: APIObject {
    package var name: String
    package var processors: Double?
    package var waitingProcessors: Double?
    package var domain0Processors: Double?
    package var domain0Memory: Double?
    package var diskTraffic: Double?
    package var diskLatencyMs: Double?

    package static let schema: SchemaNotes = SchemaNotes(
        "RecentServer", "The load of a server in the last minute.",
        [
            Field("name", "The server's name."),
            Field("processors", "The part of its CPUs that its virtual machines and Domain-0 used, from 0 to 1."),
            Field("waitingProcessors", "The average number of virtual CPUs that had work and did not run."),
            Field("domain0Processors", "The used part of the CPUs of Domain-0, from 0 to 1."),
            Field("domain0Memory", "The used part of the memory of Domain-0, from 0 to 1."),
            Field("diskTraffic", "The bytes per second that its guests read and wrote."),
            Field("diskLatencyMs", "The average time of their requests, in milliseconds."),
        ])

    package init(name: String) {
        self.name = name
    }
}

package struct RecentMachineDocument: APIObject {
    package var id: UInt64
    package var name: String
    package var server: String
    package var virtualCPUs: Int
    package var runningProcessors: Double
    package var busiestProcessor: Double?
    package var waitingProcessors: Double?
    package var cap: Int?
    package var guestMemory: Double?
    package var packets: Double?
    package var droppedPackets: Double?
    package var busiestInterface: Double?
    package var limits: LimitsDocument?
    package var disks: [RecentDiskDocument]

    package static let schema: SchemaNotes = SchemaNotes(
        "RecentMachine", "The load of a virtual machine in the last minute.",
        [
            Field("id", "The virtual machine's number."),
            Field("name", "Its name."),
            Field("server", "The server that has measured it."),
            Field("virtualCPUs", "The number of its virtual CPUs."),
            Field("runningProcessors", "The average number of them that ran."),
            Field("busiestProcessor", "The part of the time in which the busiest of them ran, from 0 to 1; absent if it has only one."),
            Field("waitingProcessors", "The average number of them that had work and did not run."),
            Field("cap", "The limit of its CPU time in Xen, in hundredths of one CPU; absent without a limit."),
            Field("guestMemory", "The used part of its memory by the guest's own report, from 0 to 1."),
            Field("packets", "The packets per second that the guest received and sent."),
            Field("droppedPackets", "The packets per second that were dropped at its interfaces."),
            Field("busiestInterface", "The bytes per second of its busiest interface, in the busier direction."),
            Field("limits", "The limits in its vm.cfg; absent if there are none."),
            Field("disks", "The disks that the server counts."),
        ])

    package init(id: UInt64, name: String, server: String, virtualCPUs: Int, runningProcessors: Double, disks: [RecentDiskDocument] = []) {
        self.id = id
        self.name = name
        self.server = server
        self.virtualCPUs = virtualCPUs
        self.runningProcessors = runningProcessors
        self.disks = disks
    }
}

package struct RecentDiskDocument: APIObject {
    package var name: String
    package var repository: String?
    package var read: Double?
    package var written: Double?
    package var operations: Double?
    package var waitingRequests: Double?
    package var latencyMs: Double?
    package var isStalled: Bool
    package var isAtLimit: Bool?

    package static let schema: SchemaNotes = SchemaNotes(
        "RecentDisk", "The load of a disk in the last minute.",
        [
            Field("name", "The device, such as xvda."),
            Field("repository", "The repository's name; absent for a disk that is in none."),
            Field("read", "The bytes per second that the guest read."),
            Field("written", "The bytes per second that the guest wrote."),
            Field("operations", "The finished requests per second."),
            Field("waitingRequests", "The average number of requests that were in work."),
            Field("latencyMs", "The average time of a request, in milliseconds; absent without requests."),
            Field("isStalled", "Whether it had requests throughout the last 15 seconds, and finished none."),
            Field("isAtLimit", "True if its requests wait under the machine's limit; absent otherwise."),
        ])

    package init(name: String, isStalled: Bool) {
        self.name = name
        self.isStalled = isStalled
    }
}

package struct RecentRepositoryDocument: APIObject {
    package var name: String
    package var traffic: Double
    package var operations: Double?
    package var latencyMs: Double?
    package var users: [RepositoryUserDocument]

    package static let schema: SchemaNotes = SchemaNotes(
        "RecentRepository", "The load of a repository in the last minute.",
        [
            Field("name", "The repository's name."),
            Field("traffic", "The bytes per second that guests and jobs read and wrote."),
            Field("operations", "The requests per second of guests."),
            Field("latencyMs", "The average time of such a request, in milliseconds."),
            Field("users", "The sources of the traffic, the largest first."),
        ])

    package init(name: String, traffic: Double, users: [RepositoryUserDocument] = []) {
        self.name = name
        self.traffic = traffic
        self.users = users
    }
}

package struct RepositoryUserDocument: APIObject {
    package enum Kind: String, CaseIterable, Sendable {
        case machine, backup, copy, others
    }

    package var kind: String
    package var id: UInt64?
    package var name: String?
    package var traffic: Double
    package var operations: Double?

    package static let schema: SchemaNotes = SchemaNotes(
        "RepositoryUser", "A virtual machine or a job that loads a repository.",
        [
            Field("kind", .words(Kind.allCases.map(\.rawValue)), "`others` stands for all virtual machines that you do not see."),
            Field("id", "The number of the virtual machine, or of the job's task; absent if you do not see it."),
            Field("name", "The name of the virtual machine, or of the job's object; absent if you do not see it."),
            Field("traffic", "The bytes per second that it read and wrote."),
            Field("operations", "Its requests per second; absent for a job."),
        ])

    package init(kind: String, traffic: Double) {
        self.kind = kind
        self.traffic = traffic
    }
}
