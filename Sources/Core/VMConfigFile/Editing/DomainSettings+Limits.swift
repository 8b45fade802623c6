package import PoolModel

extension DomainSettings {
    package var limits: MachineLimits {
        var limits: MachineLimits = MachineLimits()
        for kind in LimitKind.allCases { limits[kind] = value(of: kind).flatMap(Self.number) }
        return limits
    }

    /// The first limit of disks or interfaces that has neither a valid value nor 0.
    package var invalidLimit: LimitKind? {
        LimitKind.allCases.first { kind in
            guard kind.isOfPool, let value: SettingValue = value(of: kind) else { return false }
            return Self.number(value).map { $0 != 0 && !kind.range.contains($0) } ?? true
        }
    }

    private func value(of kind: LimitKind) -> SettingValue? { others.last { $0.key == kind.rawValue }?.value }

    private static func number(_ value: SettingValue) -> Int? { if case .list = value { nil } else { Int(value.flatText) } }
}

extension DomainConfiguration {
    /// Returns the text with these limits as `wanted` has them. A limit without a value there loses its key.
    package func setting(_ kinds: [LimitKind], to wanted: MachineLimits) throws(DomainConfigurationError) -> String {
        let edits: [ValueEdit] = kinds.compactMap { kind in wanted[kind].map { ValueEdit(kind.rawValue, .number($0)) } }
        return try setting(edits, removing: Set(kinds.filter { wanted[$0] == nil }.map(\.rawValue)))
    }
}
