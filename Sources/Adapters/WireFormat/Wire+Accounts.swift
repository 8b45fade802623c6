import PoolModel
import SwiftProtobuf

import struct FoundationEssentials.Data

extension WireField {
    /// The roles by their numbers in stored data. `manager` is newer than the others.
    private static let roles: [OperatorRole] = [.monitor, .viewer, .user, .administrator, .manager]

    static func number(of role: OperatorRole) -> Int32 { Int32(roles.firstIndex(of: role) ?? 0) }

    static func role(_ number: Int32) throws(WireError) -> OperatorRole {
        guard roles.indices.contains(Int(number)) else { throw .unknown("account.role") }
        return roles[Int(number)]
    }

    /// Reads a digest that can be missing.
    static func optionalDigest(_ data: Data, _ what: String) throws(WireError) -> SHA256Digest? {
        data.isEmpty ? nil : try digest(data, what)
    }
}

extension WireCredential {
    init(_ account: AccountDefinition) {
        self.init()
        name = account.name
        if let token = account.token { secret = Data(token.bytes) }
        role = WireField.number(of: account.role)
        if let key = account.certificateKey { certificateKey = Data(key.bytes) }
        if let lifetime = account.lifetimeMilliseconds { lifetimeMilliseconds = lifetime }
        seesOnlyGroups = !account.seesWholePool
        if let known = account.password { password = WirePassword(known) }
        groups = account.groups.map { WireField.text($0) }
        if let identity = account.externalIdentity { externalIdentity = WireExternalIdentity(identity) }
    }

    func model() throws(WireError) -> AccountDefinition {
        AccountDefinition(
            name: name, role: try WireField.role(role), seesWholePool: !seesOnlyGroups,
            token: try WireField.optionalDigest(secret, "credential.secret"), password: hasPassword ? try password.model() : nil,
            certificateKey: try WireField.optionalDigest(certificateKey, "credential.certificate_key"),
            groups: try groups.converted(WireField.group), externalIdentity: hasExternalIdentity ? externalIdentity.model : nil,
            lifetimeMilliseconds: hasLifetimeMilliseconds ? lifetimeMilliseconds : nil)
    }
}

extension WirePassword {
    init(_ password: PasswordRecord) {
        self.init()
        salt = Data(password.salt)
        hash = Data(password.hash)
        costLog2 = UInt32(password.costLog2)
        blockSize = UInt32(password.blockSize)
        parallelism = UInt32(password.parallelism)
    }

    func model() throws(WireError) -> PasswordRecord {
        let record = PasswordRecord(
            salt: Array(salt), hash: Array(hash), costLog2: Int(costLog2), blockSize: Int(blockSize), parallelism: Int(parallelism))
        guard let record else { throw .outOfRange("password") }
        return record
    }
}

extension WireExternalIdentity {
    init(_ identity: ExternalIdentity) {
        self.init()
        issuer = identity.issuer
        subject = identity.subject
    }

    var model: ExternalIdentity { ExternalIdentity(issuer: issuer, subject: subject) }
}

extension WireQuota {
    init(_ quota: GroupQuota) {
        self.init()
        if let memory = quota.memory { mebibytes = Int64(memory.count) }
        if let count = quota.virtualCPUs { virtualCpus = Int64(count) }
        if let disk = quota.disk { diskMebibytes = Int64(disk.count) }
    }

    func model() throws(WireError) -> GroupQuota {
        GroupQuota(
            memory: hasMebibytes ? Mebibytes(try WireField.amount(mebibytes, "quota.mebibytes")) : nil,
            virtualCPUs: hasVirtualCpus ? try WireField.amount(virtualCpus, "quota.virtual_cpus") : nil,
            disk: hasDiskMebibytes ? try WireField.size(diskMebibytes, "quota.disk_mebibytes") : nil)
    }
}

extension WireCreateGroup {
    init(_ definition: GroupDefinition) {
        self.init()
        name = definition.name.text
        quota = WireQuota(definition.quota)
    }

    func model() throws(WireError) -> GroupDefinition { GroupDefinition(name: try WireField.groupName(name), quota: try quota.model()) }
}

// MARK: Requests

extension WireAccountRequest {
    init(_ account: AccountReference, _ request: AccountRequest) {
        self.init()
        self.account = WireField.text(account)
        self.request = Self.kind(of: request)
    }

    private static func kind(of request: AccountRequest) -> OneOf_Request {
        switch request {
        case .revoke: .revoke(true)
        case .replaceToken(let digest): .secret(Data(digest.bytes))
        case .addToken(let token): .addToken(WireNewAccountToken(token))
        case .removeToken(let number): .removeToken(number.number)
        case .setPassword(let password?): .password(WirePassword(password))
        case .setPassword(nil): .removePassword(true)
        case .setLocked(let isLocked): .lock(isLocked)
        case .setRole(let role, let seesWholePool):
            .role(
                .with {
                    $0.role = WireField.number(of: role)
                    $0.seesOnlyGroups = !seesWholePool
                })
        case .setGroups(let added, let removed):
            .groups(
                .with {
                    $0.added = added.map { WireField.text($0) }
                    $0.removed = removed.map { WireField.text($0) }
                })
        case .setExpiry(let lifetime?): .lifetimeMilliseconds(lifetime)
        case .setExpiry(nil): .removeExpiry(true)
        case .setExternalIdentity(let identity?): .externalIdentity(WireExternalIdentity(identity))
        case .changeKeys(let change): .keys(WireListChange(change) { $0 })
        case .setExternalIdentity(nil): .removeExternalIdentity(true)
        case .secondFactor(.set(let factor)): .secondFactor(WireSecondFactor(factor))
        case .secondFactor(.use(.step(let step))): .usedStep(step)
        case .secondFactor(.use(.recoveryCode(let digest))): .usedRecoveryCode(Data(digest.bytes))
        case .secondFactor(.remove): .removeSecondFactor(true)
        }
    }

    func model() throws(WireError) -> AccountRequest {
        switch request {
        case .revoke: return .revoke
        case .secret(let digest): return .replaceToken(try WireField.digest(digest, "account.secret"))
        case .addToken(let token): return .addToken(try token.model())
        case .removeToken(let number): return .removeToken(LogIndex(number))
        case .password(let password): return .setPassword(try password.model())
        case .removePassword: return .setPassword(nil)
        case .lock(let isLocked): return .setLocked(isLocked)
        case .role(let wire): return .setRole(try WireField.role(wire.role), seesWholePool: !wire.seesOnlyGroups)
        case .groups(let wire):
            return .setGroups(add: try wire.added.converted(WireField.group), remove: try wire.removed.converted(WireField.group))
        case .lifetimeMilliseconds(let lifetime): return .setExpiry(lifetimeMilliseconds: lifetime)
        case .removeExpiry: return .setExpiry(lifetimeMilliseconds: nil)
        case .externalIdentity(let identity): return .setExternalIdentity(identity.model)
        case .keys(let wire): return .changeKeys(try wire.model { (key) throws(WireError) in key })
        case .removeExternalIdentity: return .setExternalIdentity(nil)
        case .secondFactor(let factor): return .secondFactor(.set(try factor.model()))
        case .usedStep(let step): return .secondFactor(.use(.step(step)))
        case .usedRecoveryCode(let digest): return .secondFactor(.use(.recoveryCode(try WireField.digest(digest, "account.recovery_code"))))
        case .removeSecondFactor: return .secondFactor(.remove)
        case nil: throw .unknown("account.request")
        }
    }
}

extension WireNewAccountToken {
    init(_ token: NewAccountToken) {
        self.init()
        digest = Data(token.digest.bytes)
        label = token.label
        scope = WireField.number(of: token.scope)
        if let lifetime = token.lifetimeMilliseconds { lifetimeMilliseconds = lifetime }
        isSession = token.isSession
    }

    func model() throws(WireError) -> NewAccountToken {
        NewAccountToken(
            digest: try WireField.digest(digest, "account_token.digest"), label: label, scope: try WireField.role(scope),
            lifetimeMilliseconds: hasLifetimeMilliseconds ? lifetimeMilliseconds : nil, isSession: isSession)
    }
}

extension WireGroupRequest {
    init(_ group: GroupReference, _ request: GroupRequest) {
        self.init()
        self.group = WireField.text(group)
        switch request {
        case .rename(let name): self.name = name.text
        case .setQuota(let quota): self.quota = WireQuota(quota)
        case .delete: delete = true
        }
    }

    func model() throws(WireError) -> GroupRequest {
        switch request {
        case .name(let name): return .rename(try WireField.groupName(name))
        case .quota(let quota): return .setQuota(try quota.model())
        case .delete: return .delete
        case nil: throw .unknown("group.request")
        }
    }
}
