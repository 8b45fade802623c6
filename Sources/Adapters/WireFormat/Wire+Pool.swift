import PoolModel
import SwiftProtobuf

import struct FoundationEssentials.Data

extension WireAuthority {
    init(_ authority: PoolAuthority) {
        self.init()
        key = Data(authority.key.bytes)
        certificate = Data(authority.certificate)
        privateKey = Data(authority.privateKey)
    }

    func model() throws(WireError) -> PoolAuthority {
        PoolAuthority(
            key: try WireField.digest(key, "authority.key"), certificate: Array(certificate), privateKey: Array(privateKey))
    }
}

extension WireWebCertificate {
    init(_ certificate: WebCertificate) {
        self.init()
        chain = Data(certificate.chain)
        privateKey = Data(certificate.privateKey)
        names = certificate.names
        expiresAtMilliseconds = certificate.expiresAt.milliseconds
    }

    func model() throws(WireError) -> WebCertificate {
        let end = try WireField.amount(expiresAtMilliseconds, "certificate.expires_at_milliseconds")
        return WebCertificate(
            chain: Array(chain), privateKey: Array(privateKey), names: names, expiresAt: PoolTime(milliseconds: Int64(end)))
    }
}

extension WireAddressReport {
    init(_ report: AddressReport) {
        self.init()
        server = report.server.number
        address = report.address.description
        isHeld = report.isHeld
        if let cause = report.fault { fault = WireMessage(cause) }
        if let shown = report.certificate { certificate = WireWebCertificate(shown) }
    }

    func model() throws(WireError) -> AddressReport {
        var report = AddressReport(
            server: try WireField.server(server, "address_report.server"),
            address: try WireField.present(PoolAddress(address), "address_report.address"))
        report.isHeld = isHeld
        if hasFault { report.fault = try fault.model() }
        if hasCertificate { report.certificate = try certificate.model() }
        return report
    }
}

extension WireCreatePool {
    init(_ foundation: PoolFoundation) {
        self.init()
        pool = WireUuid(foundation.pool)
        name = foundation.name
        authority = Data(foundation.authority.bytes)
        founder = WireNewServer(foundation.founder)
        credential = WireCredential(foundation.account)
    }

    func model() throws(WireError) -> PoolFoundation {
        PoolFoundation(
            pool: pool.model, name: name, authority: try WireField.digest(authority, "create_pool.authority"),
            founder: try founder.model(), account: try credential.model())
    }
}

extension WireChangeSettings {
    init(_ change: PoolSettingsChange) {
        self.init()
        if change.capacity != CapacityChange() { capacity = WireCapacity(change.capacity) }
        if let ratio = change.overcommitRatio { overcommitRatio = Int64(ratio) }
        if let limit = change.voterLimit { voterLimit = Int64(limit) }
        if let time = change.voterReplacement { voterReplacementNanoseconds = time.wholeNanoseconds }
        allowedDiskPaths = change.allowedDiskPaths
        disallowedDiskPaths = change.disallowedDiskPaths
        correctsTime = change.correctsTime
        if let isOn = change.requiresSecondFactor { requiresSecondFactor = isOn }
        if let text = change.address { address = text }
        if let text = change.addressName { addressName = text }
        if let text: String = change.migrationNetwork { migrationNetwork = text }
        if let wanted = change.availability { availability = WireAvailabilityChange(wanted) }
        if let chosen = change.voters { voters = .with { $0.servers = chosen.map { WireField.text($0) } } }
    }

    func model() throws(WireError) -> PoolSettingsChange {
        var change = PoolSettingsChange(
            overcommitRatio: hasOvercommitRatio ? try WireField.amount(overcommitRatio, "settings.overcommit_ratio") : nil,
            voterLimit: hasVoterLimit ? try WireField.amount(voterLimit, "settings.voter_limit") : nil,
            voterReplacement: hasVoterReplacementNanoseconds ? .nanoseconds(voterReplacementNanoseconds) : nil,
            allowedDiskPaths: allowedDiskPaths, disallowedDiskPaths: disallowedDiskPaths,
            correctsTime: correctsTime, voters: hasVoters ? try voters.servers.converted(WireField.member) : nil,
            availability: hasAvailability ? try availability.model() : nil)
        change.capacity = try capacity.model()
        if hasRequiresSecondFactor { change.requiresSecondFactor = requiresSecondFactor }
        if hasAddress { change.address = address }
        if hasAddressName { change.addressName = addressName }
        if hasMigrationNetwork { change.migrationNetwork = migrationNetwork }
        return change
    }
}
