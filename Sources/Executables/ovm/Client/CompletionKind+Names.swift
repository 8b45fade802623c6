import APIClient
import ArgumentParser
import FoundationEssentials
import NIOPosix

extension CompletionKind {
    static let machineNames = names(of: .machine)
    static let serverNames = names(of: .server)
    static let tagKeys = names(of: .tag)
    static let taskNumbers = names(of: .task)
    static let openTaskNumbers = names(of: .openTask)
    static let tokenNumbers = names(of: .token)
    static let networkNames = names(of: .network)
    static let deviceNames = names(of: .device)
    static let ruleNames = names(of: .rule)
    static let accountNames = names(of: .account)
    static let groupNames = names(of: .group)
    static let repositoryNames = names(of: .repository)
    static let diskNames = names(of: .disk)
    static let isoNames = names(of: .iso)
    static let backupIDs = names(of: .backup)
    static let targetNames = names(of: .backupTarget)
    static let planNames = names(of: .backupPlan)
    static let thresholdNames = names(of: .threshold)
    static let snapshotNames = names(of: .snapshot)
    static let accessTokenNumbers = names(of: .accessToken)
    static let keyNumbers = names(of: .sshKey)
    static let deletedDiskNames = names(of: .deletedDisk)
    static let listedAlerts = names(of: .listedAlert)
    static let volumeNames = names(of: .volume)
    static let templateNames = names(of: .template)

    /// Server names, separated by commas.
    static let serverLists = CompletionKind.custom { (words: [String], cursor: Int, typed: String) async -> [String] in
        await completion(words, cursor).list(of: .server, typed: typed)
    }

    /// Names of virtual machines, separated by commas.
    static let machineLists = CompletionKind.custom { (words: [String], cursor: Int, typed: String) async -> [String] in
        await completion(words, cursor).list(of: .machine, typed: typed)
    }

    /// Names of groups, separated by commas.
    static let groupLists = CompletionKind.custom { (words: [String], cursor: Int, typed: String) async -> [String] in
        await completion(words, cursor).list(of: .group, typed: typed)
    }

    /// Names of backup targets, separated by commas.
    static let targetLists = CompletionKind.custom { (words: [String], cursor: Int, typed: String) async -> [String] in
        await completion(words, cursor).list(of: .backupTarget, typed: typed)
    }

    /// Names of rules, separated by commas.
    static let ruleLists = CompletionKind.custom { (words: [String], cursor: Int, typed: String) async -> [String] in
        await completion(words, cursor).list(of: .rule, typed: typed)
    }

    private static func names(of noun: NameCompletion.Noun) -> CompletionKind {
        .custom { (words: [String], cursor: Int, _: String) async -> [String] in await completion(words, cursor).names(of: noun) }
    }

    private static func completion(_ words: [String], _ cursor: Int) -> NameCompletion {
        NameCompletion(
            words: words, cursor: cursor, environment: ProcessInfo.processInfo.environment,
            eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
    }
}
