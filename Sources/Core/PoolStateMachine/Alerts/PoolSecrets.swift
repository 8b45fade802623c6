package import PoolModel

/// The secrets in the pool's state. Every server has them on its disk, and keeps them after its removal.
///
/// The state stores their digests at a removal. A secret is exposed for as long as its value has one of these digests. So no command has to
/// report a replacement, and a secret that comes back is exposed again.
struct PoolSecrets {
    private var all: [(digest: UInt64, description: Message)] = []

    init(_ state: PoolState, of isWanted: (SecretObject) -> Bool = { _ in true }) {
        for target in state.backups.targetsInOrder where isWanted(.target(target.name)) {
            let access = target.access
            // A new password would only wrap the same key of the repository.
            add(target.definition.identity.utf8, .exposedTargetKey(name: target.name))
            add(
                (access.secretAccessKey + access.privateKey).utf8,
                .exposedTargetCredentials(name: target.name, sftp: !access.privateKey.isEmpty))
        }
        for use in state.storageUsers {
            let object: SecretObject? = use.repository.map { .repository($0) } ?? BackupName(use.name).map { .target($0) }
            guard let source = use.source, let object, isWanted(object) else { continue }
            add(source.secret.utf8, .exposedSourceSecret(backups: use.repository == nil, name: use.name))
        }
        if isWanted(.pool) {
            let mail: AlertSettings = state.alerts.settings
            add(mail.mailPassword.utf8, mail.mailClient == nil ? .exposedMailPassword : .exposedMailClientSecret)
            add(state.alerts.settings.webhook.utf8, .exposedWebhook)
            add(state.authority.web?.privateKey ?? [], .exposedWebCertificate)
        }
        for account in state.accounts.values.filter({ isWanted(.account($0.id)) }).sorted(by: { $0.id < $1.id }) {
            add(account.secondFactor?.secret ?? [], .exposedSecondFactor(account: account.name))
            add(account.password?.hash ?? [], .exposedPassword(account: account.name))
        }
        for id in state.machines.keys.filter({ isWanted(.machine($0)) }).sorted() {
            if let machine = state.machines[id] { add(machine) }
        }
    }

    /// The authority has no entry among the others, because the pool replaces it by itself after a removal.
    static func digest(ofAuthority state: PoolState) -> UInt64? { state.pool.map { digest(of: $0.authority.bytes) } }

    func digests(of descriptions: [Message]) -> [UInt64] { all.filter { descriptions.contains($0.description) }.map(\.digest) }

    private mutating func add(_ machine: VirtualMachine) {
        for text in [machine.cloudInit?.userData ?? [], machine.cloudInit?.networkConfig ?? []] {
            // The tag at the beginning of a sealed text stands for all of it.
            add(text.first == 0xFF ? text.prefix(4 * SealedSecret.tagBytes) : text[...], .exposedUserData(vm: machine.name))
        }
        guard machine.configuration.mayHaveSealedWords else { return }
        for word in ConfigurationText(machine.configuration).sealedSecrets { add(word.body, .exposedConfiguration(vm: machine.name)) }
    }

    private static func digest(of value: [UInt8]) -> UInt64 {
        var digest: StateDigest = StateDigest()
        digest.add(value)
        return digest.result
    }

    /// Sorted, without duplicates.
    var digests: [UInt64] { Set(all.map(\.digest)).sorted() }

    /// Names each secret with one of these digests, and says how to replace it.
    func descriptions(of digests: [UInt64]) -> [Message] {
        let wanted = Set(digests)
        var named: Set<Message> = []
        return all.filter { wanted.contains($0.digest) && named.insert($0.description).inserted }.map(\.description)
    }

    private mutating func add(_ value: some Collection<UInt8>, _ description: Message) {
        guard !value.isEmpty else { return }
        all.append((Self.digest(of: Array(value)), description))
    }
}

extension PoolState {
    /// The secrets that a removed server has or a witness had, and that the pool still uses. Each message has the remedy.
    package var exposedSecrets: [Message] {
        guard !alerts.exposedSecrets.isEmpty else { return [] }
        let hasAuthority: Bool = PoolSecrets.digest(ofAuthority: self).map(alerts.exposedSecrets.contains) ?? false
        return (hasAuthority ? [.exposedAuthority] : []) + PoolSecrets(self).descriptions(of: alerts.exposedSecrets)
    }
}

extension PoolView {
    package var exposedSecrets: [Message] { isComplete ? state.exposedSecrets : [] }
}
