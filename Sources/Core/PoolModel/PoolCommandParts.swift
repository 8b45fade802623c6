/// The data for creating a pool.
package struct PoolFoundation: Hashable, Sendable {
    package let pool: PoolID
    /// 1 to 63 of `[A-Za-z0-9._-]`.
    package let name: String
    /// SHA-256 of the pool authority's public key.
    package let authority: SHA256Digest
    /// The first server. It gets server identifier 1.
    package let founder: NewServer
    /// The first administrator.
    package let account: AccountDefinition

    package init(pool: PoolID, name: String, authority: SHA256Digest, founder: NewServer, account: AccountDefinition) {
        self.pool = pool
        self.name = name
        self.authority = authority
        self.founder = founder
        self.account = account
    }
}

/// The description that a server gives of itself at bootstrap and join.
package struct NewServer: Hashable, Sendable {
    package let name: ServerName
    /// `HOST:PORT` of the peer network.
    package let peerAddress: String
    /// `HOST:PORT` of the query port.
    package let apiAddress: String
    /// In a join, the token decides the roles, unless these are empty: then the server joins as a witness.
    package let roles: ServerRoles
    /// SHA-256 of the server's public key.
    package let key: SHA256Digest
    /// Identifies the data directory, and is created with it. A known server with a new identifier has lost its disk and is refused.
    package let storage: UniqueIdentifier
    /// The SMBIOS UUID of the server's mainboard. The server's identity is bound to it. Nil while it is unknown.
    package let hardware: UniqueIdentifier?

    package init(
        name: ServerName, peerAddress: String, apiAddress: String, roles: ServerRoles, key: SHA256Digest, storage: UniqueIdentifier,
        hardware: UniqueIdentifier? = nil
    ) {
        self.name = name
        self.peerAddress = peerAddress
        self.apiAddress = apiAddress
        self.roles = roles
        self.key = key
        self.storage = storage
        self.hardware = hardware
    }
}

/// The addresses at which a server listens, as `HOST:PORT`.
package struct ServerAddresses: Hashable, Sendable {
    package let peer: String
    package let query: String

    package init(peer: String, query: String) {
        self.peer = peer
        self.query = query
    }
}

/// The request to open a session.
package struct ServerHello: Hashable, Sendable {
    package let server: ServerID
    /// The number of the session to open: the current one plus 1.
    package let session: SessionNumber
    /// Identifies the boot of the server (`/proc/sys/kernel/random/boot_id`). On a simulated host it identifies the process.
    package let boot: UniqueIdentifier
    /// A random identifier from the start of the agent's process. The agent recognizes its own HELLO by it.
    package let run: UniqueIdentifier
    package let storage: UniqueIdentifier
    /// The SMBIOS UUID of the mainboard on which the agent runs. Nil if the firmware reports none.
    package let hardware: UniqueIdentifier?
    /// The highest format version that this agent can apply. It can apply all versions from 1.
    package let formatVersion: Int
    /// The agent's version, for display.
    package let agentVersion: String
    package let facts: ServerFacts
    /// The server's unmanaged domains of the pool's machines, sorted by machine.
    package let unmanagedDomains: [UnmanagedDomain]
    /// The present addresses of the server. Nil keeps those that the pool has.
    package let addresses: ServerAddresses?

    package init(
        server: ServerID, session: SessionNumber, boot: UniqueIdentifier, run: UniqueIdentifier, storage: UniqueIdentifier,
        hardware: UniqueIdentifier? = nil, formatVersion: Int, agentVersion: String, facts: ServerFacts,
        unmanagedDomains: [UnmanagedDomain] = [],
        addresses: ServerAddresses? = nil
    ) {
        self.server = server
        self.session = session
        self.boot = boot
        self.run = run
        self.storage = storage
        self.hardware = hardware
        self.formatVersion = formatVersion
        self.agentVersion = agentVersion
        self.facts = facts
        self.unmanagedDomains = unmanagedDomains
        self.addresses = addresses
    }
}

/// An unmanaged domain: it belongs to a virtual machine of the pool, but no placement on its server requests it. Somebody started it
/// without the pool, or it is a leftover.
package struct UnmanagedDomain: Hashable, Sendable {
    package let machine: VirtualMachineID
    /// Xen's number for the domain. It is valid until the server reboots.
    package let domain: UInt32
    /// The placement for which the pool created the domain. Nil if the pool did not create it.
    package let epoch: PlacementEpoch?

    package init(machine: VirtualMachineID, domain: UInt32, epoch: PlacementEpoch? = nil) {
        self.machine = machine
        self.domain = domain
        self.epoch = epoch
    }
}

/// An unmanaged domain of a virtual machine, and the server that reported it.
package struct MachineSighting: Hashable, Sendable {
    package let server: ServerID
    package let name: ServerName
    /// Xen's number for the domain on that server.
    package let domain: UInt32

    package init(server: ServerID, name: ServerName, domain: UInt32) {
        self.server = server
        self.name = name
        self.domain = domain
    }

    /// The fact as a part of a sentence.
    package var message: Message { .unmanagedInstance(domain: domain, server: name) }
}

/// A join token as the pool stores it. The secret is stored only as a digest.
package struct JoinToken: Hashable, Sendable {
    package let secret: SHA256Digest
    package let roles: ServerRoles
    /// The lifetime of the token in milliseconds, from the pool time at which the command was applied. 1 minute to 30 days.
    package let lifetimeMilliseconds: Int64

    package init(secret: SHA256Digest, roles: ServerRoles, lifetimeMilliseconds: Int64) {
        self.secret = secret
        self.roles = roles
        self.lifetimeMilliseconds = lifetimeMilliseconds
    }
}

/// The request of a joiner. The member that answered the joiner proposes it.
package struct JoinRequest: Hashable, Sendable {
    package let token: TokenID
    /// The digest of the secret that the joiner presented.
    package let secret: SHA256Digest
    package let server: NewServer

    package init(token: TokenID, secret: SHA256Digest, server: NewServer) {
        self.token = token
        self.secret = secret
        self.server = server
    }
}

/// The definition of a new virtual machine.
package struct MachineDefinition: Hashable, Sendable {
    package static let mostTags = 128

    package let name: VirtualMachineName
    package let uuid: UniqueIdentifier
    /// The vm.cfg text as given, at most 64 KiB.
    package var configuration: String
    package var requirements: MachineRequirements
    /// The servers on which the machine may run, at most 64. An empty list allows every server of the pool.
    package var preferredServers: [MemberReference]
    /// The name in the configuration if it differs from `name`, at most 255 bytes. A domain that somebody creates from the text by hand has
    /// this name.
    package let configuredName: String?
    package var autostart: AutostartSettings
    package var protection: ProtectionWish
    /// The group that shares the machine. Nil chooses the creator's only group.
    package let group: GroupReference?
    /// The settings in the configuration that can reach the server itself, as words for people. Only an administrator may choose them. Nil
    /// if nobody has looked for them, which is the same as having some.
    package let hostSettings: [HostSetting]?
    /// New volumes, which are created together with the machine, all or none. The configuration names their paths. At most 64.
    package let volumes: [VolumeDefinition]
    /// Whether the pool starts the machine by itself as soon as its disks are complete.
    package let startsWhenReady: Bool
    package var cloudInit: CloudInit?
    package var firewall: [FirewallRule] = []
    /// At most `mostTags`.
    package var tags: [TagKey: String] = [:]
    /// A plan that must back up the machine. If it does not select the machine yet, it names the machine from now on.
    package var backupPlan: BackupName?
    /// Only in a restore: the authors that the machine had. With nil, the requester is the author of all its values.
    package var authors: SettingAuthors?

    package var tagBytes: Int { tags.reduce(0) { $0 + $1.key.text.utf8.count + $1.value.utf8.count } }

    package init(
        name: VirtualMachineName, uuid: UniqueIdentifier, configuration: String, requirements: MachineRequirements,
        preferredServers: [MemberReference], configuredName: String? = nil, autostart: AutostartSettings = AutostartSettings(),
        group: GroupReference? = nil, hostSettings: [HostSetting]? = nil, volumes: [VolumeDefinition] = [], startsWhenReady: Bool = false,
        protection: ProtectionWish = .auto
    ) {
        self.name = name
        self.uuid = uuid
        self.configuration = configuration
        self.requirements = requirements
        self.preferredServers = preferredServers
        self.configuredName = configuredName == name.text ? nil : configuredName
        self.autostart = autostart
        self.group = group
        self.hostSettings = hostSettings
        self.volumes = volumes
        self.startsWhenReady = startsWhenReady
        self.protection = protection
    }
}

/// A change to a virtual machine. Nil keeps the current value. Memory and virtual CPUs can change while the machine is powered off. While
/// it runs, they can change up to the maximum with which it was started.
package struct MachineChange: Hashable, Sendable {
    package let name: VirtualMachineName?
    package var memory: Mebibytes?
    package var virtualCPUs: Int?
    package let preferredServers: [MemberReference]?
    /// The rules to which the machine is added by name, and the rules from which it is removed.
    package let addedRules: [RuleReference]
    package let removedRules: [RuleReference]
    /// Whether a running machine may lose more than half of its memory.
    package let isForced: Bool
    package var renewsGenerationID = false
    package let autostart: AutostartChange
    package var configuration: ConfigurationChange?
    package let protection: ProtectionWish?
    package var nextStart: NextStartRequest?
    /// The limits that the requester has chosen, also if they keep their values. `configuration` has the values.
    package var limits: [LimitKind] = []

    package init(
        name: VirtualMachineName? = nil, memory: Mebibytes? = nil, virtualCPUs: Int? = nil, preferredServers: [MemberReference]? = nil,
        addedRules: [RuleReference] = [], removedRules: [RuleReference] = [], isForced: Bool = false,
        autostart: AutostartChange = AutostartChange(), configuration: ConfigurationChange? = nil, protection: ProtectionWish? = nil
    ) {
        self.name = name
        self.memory = memory
        self.virtualCPUs = virtualCPUs
        self.preferredServers = preferredServers
        self.addedRules = addedRules
        self.removedRules = removedRules
        self.isForced = isForced
        self.protection = protection
        self.autostart = autostart
        self.configuration = configuration
    }
}

/// A new configuration text for a virtual machine.
package struct ConfigurationChange: Hashable, Sendable {
    /// The digest of the configuration that the new text is based on. Of two changes of the same configuration, only one is applied.
    package let basis: UInt64
    /// At most 64 KiB. It has the same name and UUID as the former text.
    package var configuration: String
    /// The requirements that were read from the new text.
    package var requirements: MachineRequirements
    /// Whether a domain that runs needs no rebuild, because only the pool uses the changed settings.
    package var keepsDomain: Bool
    /// The new or changed settings that can reach the server itself. See `MachineDefinition.hostSettings`.
    package let hostSettings: [HostSetting]?

    package init(
        basis: UInt64, configuration: String, requirements: MachineRequirements, keepsDomain: Bool, hostSettings: [HostSetting]? = nil
    ) {
        self.basis = basis
        self.configuration = configuration
        self.requirements = requirements
        self.keepsDomain = keepsDomain
        self.hostSettings = hostSettings
    }
}

/// A change of pool-wide settings. The ranges are checked when the command is applied. Nil keeps the current value.
package struct PoolSettingsChange: Hashable, Sendable {
    /// Virtual CPUs per physical CPU, 1 to 64.
    package let overcommitRatio: Int?
    package var capacity = CapacityChange()
    /// The maximum number of voters: 1, 3, 5 or 7.
    package let voterLimit: Int?
    /// The time after which a caught-up server replaces a silent voter. Whole seconds, 10 s to 30 days.
    package let voterReplacement: Duration?
    /// Devices and folders that are released to users, and those that are withdrawn from them. Absolute paths.
    package let allowedDiskPaths: [String]
    package let disallowedDiskPaths: [String]
    /// Whether to set the pool's time back to the real time, after a wrong clock had put it ahead.
    package let correctsTime: Bool
    /// The servers that vote: 1, 3, 5 or 7. With an empty list, the pool chooses them.
    package let voters: [MemberReference]?
    package let availability: AvailabilityChange?
    package var requiresSecondFactor: Bool?
    /// The pool's address as `ADDRESS/PREFIX`. An empty text removes the address and its name.
    package var address: String?
    /// An empty text removes the name.
    package var addressName: String?
    /// The subnet for migrations as `ADDRESS/PREFIX`. An empty text removes it.
    package var migrationNetwork: String?

    package init(
        overcommitRatio: Int? = nil, voterLimit: Int? = nil, voterReplacement: Duration? = nil,
        allowedDiskPaths: [String] = [], disallowedDiskPaths: [String] = [], correctsTime: Bool = false,
        voters: [MemberReference]? = nil, availability: AvailabilityChange? = nil
    ) {
        self.overcommitRatio = overcommitRatio
        self.voterLimit = voterLimit
        self.voterReplacement = voterReplacement
        self.allowedDiskPaths = allowedDiskPaths
        self.disallowedDiskPaths = disallowedDiskPaths
        self.correctsTime = correctsTime
        self.voters = voters
        self.availability = availability
    }
}
