import PoolModel
import PoolStateMachine
import RaftCore

extension PoolEntry {
    /// An upper estimate of the entry's size in the log and on the network, in bytes. Raft's limits count it.
    package var approximateSize: Int { 256 + reason.utf8.count + command.textBytes }

    /// The reason why the entry is too large to propose. No frame could carry it to the other servers, and the log would stop there. Nil if
    /// the entry is small enough.
    var refusalOfSize: PoolRefusal? {
        guard approximateSize > PoolLimits.entryBytes else { return nil }
        return PoolRefusal(.invalidValue, "\(command.causeOfSize) \(excessOfSize) \(command.remedyOfSize)")
    }

    /// The size and its limit, as a sentence.
    var excessOfSize: String { "It has \((approximateSize + 1_023) / 1_024) KiB, but the limit is \(PoolLimits.entryBytes / 1_024) KiB." }
}

extension PoolCommand {
    /// The first sentence for a command that is too large. It introduces what the advice names.
    fileprivate var causeOfSize: String {
        switch self {
        case .machine(_, .putTag): "The request to set a tag is too large."
        case .changeSettings: "The request is too large, because it lists too many paths."
        default: "The request is too large."
        }
    }

    /// The advice for a command that is too large.
    fileprivate var remedyOfSize: String {
        switch self {
        case .createMachine, .createTemplate, .machine(_, .changeDevice): "Shorten the configuration."
        case .machine(_, .change(let change)) where change.configuration != nil: "Shorten the configuration."
        case .machine(_, .putTag): "Shorten the value of the tag."
        case .createRule, .rule: "Include fewer virtual machines or tags in one request."
        case .changeSettings: "Send fewer paths in one request."
        default: "Shorten the longest text or list in the request."
        }
    }

    /// An upper estimate of the size of the command's texts and lists, in bytes.
    fileprivate var textBytes: Int {
        switch self {
        case .machine(_, let request): request.textBytes + 128
        case .createMachine(let definition): definition.textBytes
        case .createRule(let rule): Self.bytes(of: rule.machines, rule.tags)
        case .rule(_, .change(let change)):
            Self.bytes(of: change.addedMachines, change.addedTags) + Self.bytes(of: change.removedMachines, change.removedTags)
        case .changeSettings(let change):
            80 * (change.voters?.count ?? 0)
                + Self.bytes(of: change.sharedPaths + change.unsharedPaths + change.allowedDiskPaths + change.disallowedDiskPaths) + 128
        case .hello(let hello):
            hello.facts.listedBytes + hello.agentVersion.utf8.count + 24 * hello.unmanagedDomains.count
                + (hello.addresses.map { $0.peer.utf8.count + $0.query.utf8.count + 8 } ?? 0)
        case .unmanagedDomains(_, _, let unmanagedDomains): 24 * unmanagedDomains.count
        case .serverFacts(_, _, let facts): facts.listedBytes
        case .sessionBlocked(_, _, let blockedReason): blockedReason.utf8.count
        case .createPool(let foundation):
            foundation.name.utf8.count + foundation.founder.textBytes + foundation.account.textBytes
        case .join(let request): request.server.textBytes
        case .recoverPool(let lost): 16 * lost.count
        case .setCertificate(let web): web.map { $0.chain.count + $0.privateKey.count + PoolCommand.bytes(of: $0.names) } ?? 0
        case .replaceAuthority(let authority, _): authority.certificate.count + authority.privateKey.count + 64
        case .createAccount(let definition): definition.textBytes
        case .account(_, let request): request.textBytes + 512
        case .createGroup, .group: 256
        case .addRepository(let definition): definition.place.location.utf8.count + 256
        case .createVolume(let definition): definition.textBytes
        case .createTemplate(let definition): definition.textBytes
        case .repository, .volume, .template: 512
        case .storageReported(_, _, _, _, let result): result.textBytes
        case .disksResolved(_, _, let claims): PoolCommand.bytes(of: claims.flatMap { [$0.path] + $0.parts.map(\.text) + $0.files }) + 64
        case .observed(_, _, _, _, let observation): observation.textBytes
        case .savedStateRemoved(_, _, _, _, let failure): (failure?.utf8.count ?? 0) + 64
        case .migrationReported(_, _, _, _, .failed(let cause)): cause.utf8.count + 64
        case .migrationReported(_, _, _, _, .received), .leftoverGone, .raiseFormat, .released, .reachability, .server, .rule(_, .delete),
            .rotateAuthority, .createToken, .revokeToken, .cancelTask:
            128
        }
    }

    fileprivate static func bytes(of texts: [String]) -> Int { texts.reduce(0) { $0 + $1.utf8.count + 4 } }

    private static func bytes(of machines: [VirtualMachineName], _ tags: [TagSelector]) -> Int {
        tags.reduce(machines.reduce(0) { $0 + $1.text.utf8.count + 2 }) {
            $0 + $1.key.text.utf8.count + ($1.value?.utf8.count ?? 0) + 8
        }
    }
}

extension AccountDefinition {
    fileprivate var textBytes: Int {
        name.utf8.count + PoolCommand.bytes(of: groups) + (externalIdentity?.textBytes ?? 0) + 256
    }
}

extension AccountRequest {
    fileprivate var textBytes: Int {
        switch self {
        case .addToken(let token): token.label.utf8.count
        case .setGroups(let added, let removed): PoolCommand.bytes(of: added) + PoolCommand.bytes(of: removed)
        case .setExternalIdentity(let identity): identity?.textBytes ?? 0
        case .revoke, .replaceToken, .removeToken, .setPassword, .setLocked, .setRole, .setExpiry: 0
        }
    }
}

extension ExternalIdentity {
    fileprivate var textBytes: Int { issuer.utf8.count + subject.utf8.count }
}

extension PoolCommand {
    fileprivate static func bytes<Name: CustomStringConvertible, Number>(of references: [Reference<Name, Number>]) -> Int {
        references.reduce(0) { sum, reference in
            if case .named(let name) = reference { sum + name.description.utf8.count + 2 } else { sum + 24 }
        }
    }
}

extension MachineRequest {
    fileprivate var textBytes: Int {
        switch self {
        case .putTag(let key, let value): key.text.utf8.count + value.utf8.count
        case .changeDevice(let change): change.textBytes
        case .change(let change):
            PoolCommand.bytes(of: change.preferredServers ?? []) + PoolCommand.bytes(of: change.addedRules + change.removedRules)
                + (change.configuration?.textBytes ?? 0)
        case .assign: 256
        default: 0
        }
    }
}

extension MachineDefinition {
    fileprivate var textBytes: Int {
        let texts = configuration.utf8.count + (configuredName?.utf8.count ?? 0) + PoolCommand.bytes(of: hostSettings ?? [])
        let volumes = volumes.reduce(0) { $0 + $1.textBytes }
        return texts + requirements.textBytes + PoolCommand.bytes(of: preferredServers) + volumes + 320
    }
}

extension TemplateDefinition {
    fileprivate var textBytes: Int {
        let texts = configuration.utf8.count + description.utf8.count + PoolCommand.bytes(of: hostSettings ?? [])
        return texts + requirements.textBytes + volumes.reduce(0) { $0 + $1.textBytes } + 320
    }
}

extension ConfigurationChange {
    fileprivate var textBytes: Int {
        configuration.utf8.count + PoolCommand.bytes(of: hostSettings ?? []) + requirements.textBytes + 128
    }
}

extension MachineRequirements {
    fileprivate var textBytes: Int {
        let paths = disks.reduce(0) { $0 + $1.path.utf8.count + 8 }
        return interfaces.reduce(paths) { $0 + $1.bridge.utf8.count + 24 }
    }
}

extension DeviceChange {
    fileprivate var textBytes: Int {
        let texts =
            configuration.utf8.count + operation.element.utf8.count + operation.device.utf8.count
            + PoolCommand.bytes(of: hostSettings ?? [])
        let paths = disks.reduce(texts) { $0 + $1.path.utf8.count + 8 }
        return interfaces.reduce(paths) { $0 + $1.bridge.utf8.count + 24 } + 128
    }
}

extension NewServer {
    fileprivate var textBytes: Int { name.text.utf8.count + peerAddress.utf8.count + apiAddress.utf8.count + 256 }
}

extension MachineObservation {
    fileprivate var textBytes: Int {
        switch self {
        case .running, .paused, .ended, .suspended, .resized, .deviceChanged: 64
        case .failed(_, let cause), .waiting(_, let cause), .stopped(_, let cause): cause.utf8.count + 64
        case .dumped(.made(let text)), .dumped(.failed(let text)): text.utf8.count + 64
        }
    }
}
