import PoolModel
import ServerEnvironment

/// The note that `ovm agent stop-guests` leaves for the next agent. No epoch runs twice, so an old note does no harm.
struct StoppedGuests {
    let directory: DataDirectory
    private var file: String { "\(directory.path)/stopped-guests" }

    func write(_ placements: some Sequence<DomainOwnership>) throws(EnvironmentError) {
        let lines = placements.map { "\($0.pool) \($0.machine.number) \($0.epoch.number)\n" }
        try directory.write(Array(lines.sorted().joined().utf8), to: file)
    }

    /// Empty if there is no note, or if it cannot be read.
    func read() -> Set<DomainOwnership> {
        let bytes: [UInt8]
        do { bytes = try directory.read(file, limit: 1 << 20) } catch { return [] }
        var placements: Set<DomainOwnership> = []
        for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n") {
            let words = line.split(separator: " ").map(String.init)
            guard words.count == 3, let pool = UniqueIdentifier(words[0]), let machine = UInt64(words[1]), let epoch = UInt64(words[2])
            else { continue }
            placements.insert(DomainOwnership(pool: pool, machine: VirtualMachineID(machine), epoch: PlacementEpoch(epoch)))
        }
        return placements
    }
}
