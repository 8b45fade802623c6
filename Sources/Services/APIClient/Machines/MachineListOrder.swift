package import APIDocuments

/// The order of `ovm vm ls`. Amounts begin with the largest, as in `ovm vm top`. Equal machines are sorted by name.
package enum MachineListOrder: String, CaseIterable, Sendable {
    case name, status, server, memory, cpu

    package func isBefore(_ one: MachineDocument, _ other: MachineDocument) -> Bool { key(of: one) < key(of: other) }

    private func key(of machine: MachineDocument) -> (Int, String, String) {
        switch self {
        case .name: (0, "", machine.name)
        case .status: (0, machine.status, machine.name)
        case .server: (machine.server == nil ? 1 : 0, machine.server ?? "", machine.name)
        case .memory: (-machine.requirements.memoryMiB, "", machine.name)
        case .cpu: (-machine.requirements.virtualCPUs, "", machine.name)
        }
    }
}
