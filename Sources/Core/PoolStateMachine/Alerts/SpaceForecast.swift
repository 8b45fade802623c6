import PoolModel

/// The repositories that will be full soon.
struct SpaceForecast {
    /// The days until a repository is full at which its alert begins, and above which it ends.
    private static let days: (begin: Int64, end: Int64) = (begin: 14, end: 21)
    private static let hold: Duration = .seconds(600)

    let state: PoolState

    var findings: [AlertFinding] { state.alerts.space.notes.keys.sorted().compactMap { state.repositories[$0].flatMap(finding(of:)) } }

    private func finding(of repository: Repository) -> AlertFinding? {
        let subject: String = "repository/\(repository.id)/growth"
        guard let growth: Int64 = state.alerts.space.growth(of: repository.id) else { return .unchanged(subject) }
        guard growth > 0 else { return nil }
        guard let space: RepositorySpace = state.presentSpace(of: repository) else { return .unchanged(subject) }
        let free: Int64 = Int64(space.free.count)
        let horizon: Int64 = state.alerts.listed(subject) == nil ? Self.days.begin : Self.days.end
        guard free <= growth * horizon else { return nil }
        let rounded: Int64 = growth < 1_024 ? growth : (growth + 512) / 1_024 * 1_024
        let message: Message = .alertRepositoryFillsUp(
            repository: repository.name, growth: Mebibytes(Int(rounded)), days: max(1, free / growth))
        return AlertFinding(subject, .warning, message, object: AlertObject(.repository, repository.name.text), hold: Self.hold)
    }
}
