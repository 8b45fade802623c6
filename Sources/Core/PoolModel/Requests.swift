/// A reference to an object of the pool: by its name, as clients write it, or by its number.
///
/// The state machine finds the object when it applies the request. So no client has to read before it writes.
package enum Reference<Name: Hashable & Sendable, Number: Hashable & Sendable>: Hashable, Sendable {
    case named(Name)
    case numbered(Number)

    package var name: Name? { if case .named(let name) = self { name } else { nil } }
}

/// A name in the form of a UUID means the machine with that UUID.
package typealias MachineReference = Reference<VirtualMachineName, VirtualMachineID>
package typealias MemberReference = Reference<ServerName, ServerID>
package typealias RuleReference = Reference<RuleName, RuleID>
package typealias AccountReference = Reference<String, AccountID>
package typealias GroupReference = Reference<GroupName, GroupID>

/// A client's request about one virtual machine. A request that takes time starts a task.
package enum MachineRequest: Hashable, Sendable {
    /// The state machine chooses the server when it applies the request. So simultaneous starts never use an old state and never overcommit
    /// a server. A refusal contains the reason of every server.
    case start
    case stop(ShutdownMode)
    /// Stops the machine and starts it again on the same server.
    case reboot(ShutdownMode)
    /// The virtual CPUs stop. The memory is kept.
    case pause
    case unpause
    /// Writes the machine's memory to a saved state and ends its domain. The saved state goes to a shared storage root of the server if one
    /// has enough space, and to the server's own disk otherwise.
    case suspend
    /// Starts a suspended machine from its saved state, on a server that can read the saved state.
    case resume
    case migrate(MigrationRequest)
    case change(MachineChange)
    /// If the machine runs, this starts a task, and the configuration changes after the device. Otherwise the configuration changes at
    /// once.
    case changeDevice(DeviceChange)
    case snapshot(SnapshotRequest)
    case guest(GuestRequest)
    /// The value has at most 1,024 bytes of UTF-8.
    case putTag(TagKey, String)
    case deleteTag(TagKey)
    /// Records that somebody opens a console of this placement. Changes nothing else.
    case openConsole(PlacementEpoch, ConsoleKind)
    /// Starts a task that makes files of the disks, as they are now.
    case export(ExportRequest)
    /// Clears the status Error.
    case resetStatus
    /// Sets or removes the lock that protects the machine from stops, changes and its deletion.
    case lock(isOn: Bool)
    /// Gives the machine another owner or another group. Nil keeps the present one.
    case assign(owner: AccountReference?, group: GroupReference?)
    /// Deletes the machine. With its disks, this starts a task that deletes its snapshots, and those volumes that no other machine
    /// or template has.
    case delete(withDisks: Bool)
}

/// A client's request about one server.
package enum MemberRequest: Hashable, Sendable {
    /// Starts or ends maintenance. During maintenance no virtual machine is started on the server.
    case maintenance(isOn: Bool)
    /// Declares that the server is off. Its virtual machines may then start on other servers. The session is the server's last one, as the
    /// operator knows it. The request is refused if the server has opened another session since, or if it still reports to the pool.
    /// A master that hears the server's agent replaces the session with `none`, which is always refused.
    case declareDead(SessionNumber)
    /// Orders the server to give up its protected machines. They start elsewhere after FENCED. Refused unless the session is current.
    case fence(SessionNumber)
    /// Gives the server another name. Refused if another server of the pool has that name.
    case rename(ServerName)
    /// Takes the server out of the pool for good. Refused while virtual machines are placed there.
    case remove
}

/// A client's request about one placement rule.
package enum RuleRequest: Hashable, Sendable {
    /// Changes strength and members, from the next start on. Name and kind stay.
    case change(RuleChange)
    case delete
}

/// A client's request about one account.
package enum AccountRequest: Hashable, Sendable {
    case revoke
    /// Gives the account a new token, as a digest. All other tokens and the operator's certificate become invalid.
    case replaceToken(SHA256Digest)
    case addToken(NewAccountToken)
    case removeToken(LogIndex)
    /// Nil removes the password. A new password ends all sessions, but not the one that is used for the request. If
    /// somebody else replaces the password, all tokens end too.
    case setPassword(PasswordRecord?)
    case setLocked(Bool)
    case setRole(OperatorRole, seesWholePool: Bool)
    case setGroups(add: [GroupReference], remove: [GroupReference])
    /// Sets the lifetime from now on, in milliseconds. With nil the account does not expire.
    case setExpiry(lifetimeMilliseconds: Int64?)
    case setExternalIdentity(ExternalIdentity?)
    /// Changes the public SSH keys that the account's new machines get by default.
    case changeKeys(ListChange<String>)
    case secondFactor(SecondFactorRequest)
}

/// A client's request about one group.
package enum GroupRequest: Hashable, Sendable {
    case rename(GroupName)
    case setQuota(GroupQuota)
    /// Refused while the group has virtual machines or members.
    case delete
}

// An agent ends if the log has a command that it cannot read. So each command has a minimum format, and no agent proposes a command while
// the pool's format is lower.
extension PoolCommand {
    /// The newest data format of this program. The master raises the pool's format when all agents support a newer one.
    package static let newestFormat = 2

    /// The oldest data format that has this command, with all fields that it uses and all commands inside it.
    package var minimumFormat: Int {
        switch self {
        case .secrets: 2
        case .alerts(.putThreshold), .alerts(.deleteThreshold), .alerts(.noteSpace): 2
        case .alerts(.configure(let change)) where change.mailClient != nil: 2
        case .backup(.backUp(_, _, _, readsAll: true)), .backup(.begin(.verify, _)): 2
        case .backup(.begin(.backUp(_, _, _, readsAll: true), _)): 2
        case .createRule(let rule) where rule.scope != nil || rule.formerAuthor != nil: 2
        case .rule(_, .change(let change)) where change.scope != nil: 2
        case .createMachine(let machine) where machine.authors != nil: 2
        case .changeSettings(let change) where change.migrationNetwork != nil: 2
        case .serverFacts(_, _, let facts) where facts.migrationAddress != nil: 2
        case .hello(let hello) where hello.facts.migrationAddress != nil: 2
        case .serverFacts(_, _, let facts) where !facts.tunnelKey.isEmpty: 2
        case .hello(let hello) where !hello.facts.tunnelKey.isEmpty: 2
        case .serverFacts(_, _, let facts) where facts.chargesOverhead: 2
        case .hello(let hello) where hello.facts.chargesOverhead: 2
        case .serverFacts(_, _, let facts): facts.connections == facts.connections.inFormat1 ? 1 : 2
        case .hello(let hello): hello.facts.connections == hello.facts.connections.inFormat1 ? 1 : 2
        case .backup(.report(let report, _)): report == report.inFormat1 ? 1 : 2
        case .storageReported(_, _, _, _, .done(let findings)): findings.backup == findings.backup?.inFormat1 ? 1 : 2
        case .repository(_, .compared), .repository(_, .marked), .repository(_, .accept), .restore(.despiteLock): 2
        case .createMachine(let definition) where definition.requirements.interfaces.needLeases: 2
        case .restore(.replace(_, let change, _, _)) where change.requirements.interfaces.needLeases: 2
        case .machine(_, .guest(.changeInterface(let change))) where change.hasNoGateway != nil: 2
        case .machine(_, .changeDevice(let change)) where change.interfaces.omitGateways: 2
        case .createMachine(let definition) where definition.requirements.interfaces.omitGateways: 2
        case .restore(.test(_, let definition, _)) where definition.requirements.interfaces.omitGateways: 2
        case .restore(.replace(_, let change, _, _)) where change.requirements.interfaces.omitGateways: 2
        case .network(.report(_, let ports, _)) where ports.contains(where: { !$0.leased.isEmpty }): 2
        case .repository(_, .limitCopies): 2
        case .machine(_, .migrate(let wish)) where wish.pauseLimit != nil: 2
        case .observed(_, _, _, _, .arrived): 2
        case .machine(_, .change(let change)) where !change.limits.isEmpty: 2
        case .observed(_, _, _, _, .limited): 2
        case .addRepository(let definition): definition.source?.minimumFormat ?? 1
        case .repository(_, .source(let source)): source.minimumFormat
        case .backup(.putTarget(let target, _)): target.access.source?.minimumFormat ?? 1
        case .restore(.create(let creation, let details)): ([creation] + details).map(\.minimumFormat).max() ?? 1
        default: newVolumes.contains { $0.origin.lineage != nil } ? 2 : 1
        }
    }
}

extension PoolCommand {
    /// The volumes that the command defines.
    package var newVolumes: [VolumeDefinition] {
        switch self {
        case .createVolume(let volume), .restore(.attach(_, _, let volume)): [volume]
        case .createMachine(let definition), .restore(.test(_, let definition, _)): definition.volumes
        case .createTemplate(let definition): definition.volumes
        case .restore(.replace(_, _, let volumes, _)): volumes
        case .restore(.create(let command, _)), .restore(.despiteLock(_, let command)): command.newVolumes
        default: []
        }
    }
}

extension VolumeOrigin {
    /// See `BackupSource.lineage`.
    package var lineage: UniqueIdentifier? { if case .backup(let source) = self { source.lineage } else { nil } }

    package var provenance: VolumeProvenance? {
        switch self {
        case .adopted: .adoption
        case .backup: .backup
        default: nil
        }
    }
}

extension VolumeDefinition {
    /// Whether it is an ISO file from a package.
    package var isImportedCD: Bool { if case .imported = origin { kind == .iso } else { false } }
}

// Requests by number, for callers that have looked the object up.
extension PoolCommand {
    package static func startMachine(_ id: VirtualMachineID) -> PoolCommand { .machine(.numbered(id), .start) }
    package static func stopMachine(_ id: VirtualMachineID, force: Bool, timeout: Duration? = nil) -> PoolCommand {
        .machine(.numbered(id), .stop(ShutdownMode(force: force, timeout: timeout)))
    }
    package static func rebootMachine(_ id: VirtualMachineID, force: Bool, timeout: Duration? = nil) -> PoolCommand {
        .machine(.numbered(id), .reboot(ShutdownMode(force: force, timeout: timeout)))
    }
    package static func pauseMachine(_ id: VirtualMachineID) -> PoolCommand { .machine(.numbered(id), .pause) }
    package static func unpauseMachine(_ id: VirtualMachineID) -> PoolCommand { .machine(.numbered(id), .unpause) }
    package static func suspendMachine(_ id: VirtualMachineID) -> PoolCommand { .machine(.numbered(id), .suspend) }
    package static func resumeMachine(_ id: VirtualMachineID) -> PoolCommand { .machine(.numbered(id), .resume) }
    package static func migrateMachine(_ id: VirtualMachineID, _ wish: MigrationRequest) -> PoolCommand {
        .machine(.numbered(id), .migrate(wish))
    }
    package static func changeMachine(_ id: VirtualMachineID, _ change: MachineChange) -> PoolCommand {
        .machine(.numbered(id), .change(change))
    }
    package static func changeDevice(_ id: VirtualMachineID, _ change: DeviceChange) -> PoolCommand {
        .machine(.numbered(id), .changeDevice(change))
    }
    package static func putTag(_ id: VirtualMachineID, key: TagKey, value: String) -> PoolCommand {
        .machine(.numbered(id), .putTag(key, value))
    }
    package static func deleteTag(_ id: VirtualMachineID, key: TagKey) -> PoolCommand { .machine(.numbered(id), .deleteTag(key)) }
    package static func openConsole(_ id: VirtualMachineID, epoch: PlacementEpoch, _ kind: ConsoleKind) -> PoolCommand {
        .machine(.numbered(id), .openConsole(epoch, kind))
    }
    package static func resetMachineStatus(_ id: VirtualMachineID) -> PoolCommand { .machine(.numbered(id), .resetStatus) }
    package static func lockMachine(_ id: VirtualMachineID, isOn: Bool) -> PoolCommand { .machine(.numbered(id), .lock(isOn: isOn)) }
    package static func deleteMachine(_ id: VirtualMachineID, withDisks: Bool = false) -> PoolCommand {
        .machine(.numbered(id), .delete(withDisks: withDisks))
    }
    package static func maintenance(server: ServerID, isOn: Bool) -> PoolCommand { .server(.numbered(server), .maintenance(isOn: isOn)) }
    package static func declareDead(server: ServerID, session: SessionNumber) -> PoolCommand {
        .server(.numbered(server), .declareDead(session))
    }
    package static func removeServer(_ id: ServerID) -> PoolCommand { .server(.numbered(id), .remove) }
    package static func changeRule(_ id: RuleID, _ change: RuleChange) -> PoolCommand { .rule(.numbered(id), .change(change)) }
    package static func deleteRule(_ id: RuleID) -> PoolCommand { .rule(.numbered(id), .delete) }
    package static func revokeAccount(_ id: AccountID) -> PoolCommand { .account(.numbered(id), .revoke) }
    package static func replaceToken(_ id: AccountID, _ digest: SHA256Digest) -> PoolCommand {
        .account(.numbered(id), .replaceToken(digest))
    }
}
