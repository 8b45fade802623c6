import APIDocuments
import ArgumentParser

/// The options for the limits of a virtual machine.
struct LimitArguments: ParsableArguments {
    @Option(help: ArgumentHelp("Limit the time of all its CPUs together: 150 is one and a half CPUs. 0 removes it.", valueName: "percent"))
    var cpuCap: Int?
    @Option(help: ArgumentHelp("Its share of busy CPUs. 0 gives it the usual 256.", valueName: "weight"))
    var cpuWeight: Int?
    @Option(help: ArgumentHelp("Limit the reads of each disk per second, and also the writes. 0 removes it.", valueName: "count"))
    var diskIops: Int?
    @Option(help: ArgumentHelp("Limit each disk, in MiB per second for each direction. 0 removes it.", valueName: "rate"))
    var diskRate: Int?
    @Option(help: ArgumentHelp("Limit each interface, in megabits per second for each direction. 0 removes it.", valueName: "rate"))
    var nicRate: Int?

    /// Nil without any of the options.
    var document: LimitsDocument? {
        var limits: LimitsDocument = LimitsDocument()
        limits.cpuCap = cpuCap
        limits.cpuWeight = cpuWeight
        limits.diskIOPS = diskIops
        limits.diskMiBPerSecond = diskRate
        limits.interfaceMbps = nicRate
        return limits.kinds.isEmpty ? nil : limits
    }
}
