import PoolModel

/// The machines of one alert, by number. It copies none of them.
struct MachineGroup {
    private let members: [StoredMachine]

    init(_ members: [StoredMachine]) { self.members = members.sorted { $0.machine.id < $1.machine.id } }

    var count: Int { members.count }
    var isEmpty: Bool { members.isEmpty }
    var first: VirtualMachine? { members.first?.machine }
    var numbers: [VirtualMachineID] { members.map { $0.machine.id } }
    var names: Message { .naming(members.lazy.map { $0.machine.name.text }) }
    var soleObject: AlertObject? { count == 1 ? AlertObject(.machine, members[0].machine.name.text) : nil }

    func contains(where isWanted: (StoredMachine) -> Bool) -> Bool { members.contains(where: isWanted) }

    /// Nil for an empty group.
    func finding(_ subject: String, _ severity: AlertSeverity, _ message: Message, hold: Duration?) -> AlertFinding? {
        isEmpty ? nil : AlertFinding(subject, severity, message, extent: count, object: soleObject, machines: numbers, hold: hold)
    }
}

extension Message {
    private static let mostNames = 8

    /// The first names, and the number of the others. Empty without names.
    static func naming(_ all: some Collection<String>) -> Message {
        all.isEmpty ? .empty : .alertNames(names: Array(all.prefix(mostNames)), rest: max(0, all.count - mostNames))
    }
}
