extension ChangedDecision {
    /// The alert of a server tells what the pool will do with each machine. An agent of format 1 has no words for that message.
    static let alertTellsFateOfMachines: ChangedDecision = ChangedDecision(format: 2)

    /// A refused start names the obstacles of the servers in service first. Format 1 stores the first servers by name.
    static let refusalNamesObstaclesFirst: ChangedDecision = ChangedDecision(format: 2)
}
