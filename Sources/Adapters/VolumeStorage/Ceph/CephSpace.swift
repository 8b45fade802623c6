import PoolModel

/// The space of a pool for the data of disks, without Ceph's copies.
struct CephSpace: Sendable {
    /// The raw space of the whole cluster in KiB. It is cheap to ask for, and shows when the pool's space is worth a question.
    struct Totals: Decodable, Sendable {
        let total_space: Double
        let total_used: Double
    }

    private struct Report: Decodable {
        struct Pool: Decodable {
            let name: String
            let stats: Figures
        }

        struct Figures: Decodable {
            let stored: Int64
            let max_avail: Int64
            let quota_bytes: Int64?
        }

        let pools: [Pool]
    }

    /// Ceph reports zeros without a manager. That must not refuse all disks.
    private static let assumedBytes: Int64 = RepositorySighting.assumedSpace.bytes
    static let assumed = CephSpace(capacity: assumedBytes, free: assumedBytes, totals: nil, time: .zero)

    let capacity: Int64
    let free: Int64
    /// Nil if the space is assumed.
    private let totals: Totals?
    private let time: MonotonicInstant

    static func askTotals(_ client: CephClient) throws(ConnectionFailure) -> Totals? {
        let answer = client.run(.rados, ["--pool", client.login.pool, "df", "--format", "json"], within: .seconds(60))
        try answer.requireConnection()
        guard let totals = SmallDocument.decode(Totals.self, answer.output), totals.total_space > 0 else { return nil }
        return totals
    }

    static func measure(_ client: CephClient, after former: CephSpace?) throws(ConnectionFailure) -> CephSpace {
        let now = WorkWatch.now()
        let unknown = former ?? assumed
        guard let present = try askTotals(client) else { return unknown }
        if let former, let before = former.totals, now - former.time < .seconds(900), before.total_space == present.total_space,
            abs(before.total_used - present.total_used) * 1_024 < Double(former.free) / 64
        {
            return former
        }
        let answer = client.run(.ceph, ["df", "detail", "--format", "json"])
        try answer.requireConnection()
        let pools = SmallDocument.decode(Report.self, answer.output)?.pools ?? []
        guard let figures = pools.first(where: { $0.name == client.login.pool })?.stats, CephImages.sizes.contains(figures.stored),
            CephImages.sizes.contains(figures.max_avail)
        else { return unknown }
        var capacity = figures.stored + figures.max_avail
        if let quota = figures.quota_bytes, quota > 0 { capacity = min(capacity, quota) }
        let free = max(0, capacity - figures.stored)
        // Ceph's estimate changes with each write, and the facts of a server should not.
        if let former, abs(former.capacity - capacity) < capacity / 128 { capacity = former.capacity }
        return CephSpace(capacity: capacity, free: min(free, capacity), totals: present, time: now)
    }
}
