import APIDocuments

/// The bytes and the requests per second of some users of a repository. Either of them can use storage up.
struct StorageDemand {
    private let traffic: Double
    private let operations: Double
    let weight: Double

    init(of users: [RepositoryUserDocument]) {
        traffic = users.reduce(0) { $0 + $1.traffic }
        operations = users.reduce(0) { $0 + ($1.operations ?? 0) }
        weight = users.reduce(0) { $0 + $1.weight }
    }

    /// Whether it outweighs the rest, is half of the whole by one of the two measures, and is large enough to slow storage down.
    func dominates(_ whole: StorageDemand) -> Bool {
        guard weight > 0.5 * whole.weight else { return false }
        if traffic >= 1e6, traffic >= 0.5 * whole.traffic { return true }
        return operations >= 100 && operations >= 0.5 * whole.operations
    }

    /// Its part of the whole from 0 to 1, by the measure in which that part is larger.
    func largerShare(of whole: StorageDemand) -> (share: Double, measure: String) {
        let ofTraffic: Double = traffic > 0 ? traffic / whole.traffic : 0
        let ofRequests: Double = operations >= 100 ? operations / whole.operations : 0
        return ofRequests > ofTraffic ? (share: ofRequests, measure: "requests") : (share: ofTraffic, measure: "traffic")
    }
}

extension RepositoryUserDocument {
    /// Compares machines with jobs, which count no requests. A small request weighs as much as 64 KiB.
    var weight: Double { max(traffic, (operations ?? 0) * 65_536) }
}
