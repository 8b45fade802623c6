import PoolModel

/// The space of a pool for the data of disks, without Ceph's copies.
struct CephSpace: Sendable {
    private struct Report: Decodable {
        struct Totals: Decodable {
            let total_bytes: Double
        }

        struct Pool: Decodable {
            let name: String
            let stats: Figures
        }

        struct Figures: Decodable {
            let stored: Int64
            let max_avail: Int64
            let quota_bytes: Int64?
        }

        let stats: Totals
        let pools: [Pool]
    }

    /// Ceph reports zeros without a manager. That must not refuse all disks.
    private static let assumedBytes: Int64 = RepositorySighting.assumedSpace.bytes
    static let assumed = CephSpace(capacity: assumedBytes, free: assumedBytes)

    let capacity: Int64
    let free: Int64

    /// Nil if Ceph has no figures.
    private static func report(_ client: CephClient) throws(ConnectionFailure) -> Report? {
        let answer: CephAnswer = client.ask(.space, within: .seconds(60))
        try answer.requireConnection()
        guard let report = SmallDocument.decode(Report.self, answer.json), report.stats.total_bytes > 0 else { return nil }
        return report
    }

    static func isReported(_ client: CephClient) throws(ConnectionFailure) -> Bool { try report(client) != nil }

    static func measure(_ client: CephClient, after former: CephSpace?) throws(ConnectionFailure) -> CephSpace {
        let pools: [Report.Pool] = try report(client)?.pools ?? []
        guard let figures = pools.first(where: { $0.name == client.login.pool })?.stats, CephImages.sizes.contains(figures.stored),
            CephImages.sizes.contains(figures.max_avail)
        else { return former ?? assumed }
        var capacity = figures.stored + figures.max_avail
        if let quota = figures.quota_bytes, quota > 0 { capacity = min(capacity, quota) }
        let free = max(0, capacity - figures.stored)
        // Ceph's estimate changes with each write, and the facts of a server should not.
        if let former, abs(former.capacity - capacity) < capacity / 128 { capacity = former.capacity }
        return CephSpace(capacity: capacity, free: min(free, capacity))
    }
}
