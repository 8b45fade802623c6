// A description in a repository has masks in the place of the secrets. Another copy of the vm.cfg can fill them.
extension DomainSettings {
    /// The virtual devices of the disks, and then the keys, that have a mask in the place of a secret.
    package var lostSecrets: (disks: [String], keys: [String]) {
        let fields: [String] = Self.fields.filter { SecretValue(setting($0)).isLost }.map(\.key)
        return (disks.filter { SecretValue($0).isLost }.map(\.virtualDevice), fields + others.filter { SecretValue($0).isLost }.map(\.key))
    }

    /// Fills the masks from `source`. A secret goes only into a disk or a key that is the same there, so it cannot reach another host.
    package func withSecrets(of source: DomainSettings) -> DomainSettings {
        var filled: DomainSettings = self
        for (index, disk) in disks.enumerated() where SecretValue(disk).isLost {
            guard let known = source.disks.first(where: { $0.virtualDevice == disk.virtualDevice }) else { continue }
            var candidate: DiskConfiguration = disk
            candidate.target = known.target
            if candidate == known, SecretValue(known).masked == SecretValue(disk).masked { filled.disks[index] = known }
        }
        for (index, other) in others.enumerated() where SecretValue(other).isLost {
            guard let known = source.others.first(where: { $0.key == other.key }) else { continue }
            if SecretValue(known).masked == SecretValue(other).masked { filled.others[index] = known }
        }
        for field in Self.fields where SecretValue(setting(field)).isLost {
            guard SecretValue(source.setting(field)).masked == SecretValue(setting(field)).masked else { continue }
            filled[keyPath: field.path] = source[keyPath: field.path]
        }
        return filled
    }

    /// Removes the disks and keys that have a mask, so that nobody takes the mask for the password. A command line loses only such words.
    package func withoutLostSecrets() -> DomainSettings {
        var rest: DomainSettings = self
        rest.disks.removeAll { SecretValue($0).isLost }
        rest.others.removeAll { SecretValue($0).isLost }
        for field in Self.fields where SecretValue(setting(field)).isLost {
            let words: [ArraySlice<UInt8>] = Array((self[keyPath: field.path] ?? "").utf8).split(separator: UInt8(ascii: " "))
            let kept: [ArraySlice<UInt8>] = words.filter { $0.firstRange(of: DomainConfigurationText.secretMask.utf8) == nil }
            rest[keyPath: field.path] = kept.map { String(decoding: $0, as: UTF8.self) }.joined(separator: " ")
        }
        return rest
    }

    private typealias Field = (key: String, path: WritableKeyPath<DomainSettings, String?>)

    /// The keys with free text that are not among `others`.
    private static var fields: [Field] {
        [("cmdline", \.wholeCommandLine), ("extra", \.extraArguments), ("root", \.rootDevice)]
    }

    private func setting(_ field: Field) -> ConfigurationSetting {
        ConfigurationSetting(key: field.key, value: .text(self[keyPath: field.path] ?? ""))
    }
}

/// A value, with the ranges of its secrets.
private struct SecretValue {
    private let bytes: [UInt8]
    private let ranges: [Range<Int>]

    init(_ disk: DiskConfiguration) {
        bytes = Array(disk.target.utf8)
        ranges = disk.isOnNetwork || disk.script != nil ? SecretPatterns.ranges(inTarget: bytes) : []
    }

    init(_ setting: ConfigurationSetting) {
        bytes = Self.elements(of: setting.value)
        ranges = SecretPatterns.ranges(in: bytes, ofKey: setting.key)
    }

    var isLost: Bool { ranges.contains { range in bytes[range].allSatisfy { DomainConfigurationText.secretMask.utf8.contains($0) } } }

    var masked: [UInt8] { bytes.masking(ranges) }

    private static func elements(of value: SettingValue) -> [UInt8] {
        guard case .list(let values) = value else { return Array(value.flatText.utf8) }
        return Array(values.map { elements(of: $0) }.joined(separator: [0]))
    }
}
