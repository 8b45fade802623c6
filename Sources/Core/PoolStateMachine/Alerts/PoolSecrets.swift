package import PoolModel

/// The secrets in the pool's state. Every server has them on its disk, and keeps them after its removal.
///
/// The state stores their digests at a removal. A secret is exposed for as long as its value has one of these digests. So no command has to
/// report a replacement, and a secret that comes back is exposed again.
struct PoolSecrets {
    private var all: [(digest: UInt64, description: Message)] = []

    init(_ state: PoolState) {
        for target in state.backups.targets.values.sorted(by: { $0.name < $1.name }) {
            let access = target.access
            // A new password would only wrap the same key of the repository.
            add(target.definition.identity.utf8, .exposedTargetKey(name: target.name))
            add(
                (access.secretAccessKey + access.privateKey).utf8,
                .exposedTargetCredentials(name: target.name, sftp: !access.privateKey.isEmpty))
        }
        for use in state.storageUsers {
            guard let source = use.source else { continue }
            add(source.secret.utf8, .exposedSourceSecret(backups: use.repository == nil, name: use.name))
        }
        add(state.alerts.settings.mailPassword.utf8, .exposedMailPassword)
        add(state.alerts.settings.webhook.utf8, .exposedWebhook)
        add(state.authority.web?.privateKey ?? [], .exposedWebCertificate)
        for account in state.accounts.values.sorted(by: { $0.id < $1.id }) {
            add(account.secondFactor?.secret ?? [], .exposedSecondFactor(account: account.name))
            add(account.password?.hash ?? [], .exposedPassword(account: account.name))
        }
    }

    /// Sorted, without duplicates.
    var digests: [UInt64] { Set(all.map(\.digest)).sorted() }

    /// Names each secret with one of these digests, and says how to replace it.
    func descriptions(of digests: [UInt64]) -> [Message] {
        let wanted = Set(digests)
        return all.filter { wanted.contains($0.digest) }.map(\.description)
    }

    private mutating func add(_ value: some Collection<UInt8>, _ description: Message) {
        guard !value.isEmpty else { return }
        var digest = StateDigest()
        digest.add(Array(value))
        all.append((digest.result, description))
    }
}

extension PoolState {
    /// The secrets that a removed server has, and that the pool still uses. Each message has the remedy.
    package var exposedSecrets: [Message] {
        alerts.exposedSecrets.isEmpty ? [] : PoolSecrets(self).descriptions(of: alerts.exposedSecrets)
    }
}

extension PoolView {
    package var exposedSecrets: [Message] { isComplete ? state.exposedSecrets : [] }
}
