import PoolModel
import PoolStateMachine
import Testing

/// Sara takes as much of a limit as she gets. Leo is in another group, and must still find room.
@Suite("A group gets only its share of vm.cfg bytes, rules, templates and volumes")
struct ShareExhaustionTests {
    private let groups: TwoGroups
    private var pool: StorageScene

    init() throws {
        groups = try TwoGroups()
        pool = try StorageScene(in: groups.scene, free: 1_000_000)
    }

    /// - Parameters:
    ///   - most: the number of commands that would fill the whole limit.
    ///   - endsJobs: whether the servers finish each storage job at once.
    ///   - command: gets a new name, and the name of a machine of the sender.
    private mutating func exhaust(
        _ most: Int, until message: Message, endsJobs: Bool = false, _ command: (String, String) throws -> PoolCommand
    ) throws {
        var accepted = 0
        while accepted < most {
            let outcome = pool.scene.apply(try command("n\(accepted)", "till"), by: groups.sara)
            if case .refused(let refusal) = outcome {
                try #require(refusal.message.includes(message), "\(refusal)")
                break
            }
            if endsJobs { pool.scene.report(try pool.scene.task(outcome), .done(StorageFindings(size: Mebibytes(1)))) }
            accepted += 1
        }
        #expect((44...45).contains(accepted * 100 / most), "\(accepted) of \(most)")
        if case .refused(let refusal) = pool.scene.apply(try command("later", "probe"), by: groups.leo) { Issue.record("\(refusal)") }
    }

    @Test("bytes of vm.cfg")
    mutating func configurations() throws {
        let text = String(repeating: "#", count: PoolLimits.configurationBytes)
        try exhaust(PoolLimits.allConfigurationBytes / text.utf8.count, until: .shareOfConfigurationsUsed) { name, _ in
            .createMachine(try PoolScene.definition(name, configuration: text, disks: []))
        }
    }

    @Test("rules")
    mutating func rules() throws {
        _ = try pool.scene.createMachine("till2", by: groups.sara)
        _ = try pool.scene.createMachine("probe2", by: groups.leo)
        try exhaust(PoolLimits.rules, until: .shareOfRulesUsed) { name, machine in
            .createRule(try PoolScene.rule(name, .antiAffinity, .soft, machines: [machine, machine + "2"]))
        }
    }

    @Test("templates")
    mutating func templates() throws {
        try pool.makeVolume("till", .empty(Mebibytes(1)), size: 1, by: groups.sara)
        try pool.makeVolume("probe", .empty(Mebibytes(1)), size: 1, by: groups.leo)
        try exhaust(PoolLimits.templates, until: .shareOfTemplatesUsed, endsJobs: true) { name, own in
            let machine = try PoolScene.definition(name, disks: [])
            let disk = try StorageScene.volume(name, .copy(of: try StorageScene.reference(own), size: nil), kind: .templateDisk)
            return .createTemplate(
                TemplateDefinition(
                    name: machine.name, configuration: machine.configuration, requirements: machine.requirements, volumes: [disk],
                    hostSettings: []))
        }
    }

    @Test("volumes")
    mutating func volumes() throws {
        try exhaust(PoolLimits.volumes, until: .shareOfVolumesUsed, endsJobs: true) { name, _ in
            .createVolume(try StorageScene.volume(name, .empty(Mebibytes(1))))
        }
    }
}
