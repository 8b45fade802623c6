package import PoolModel
import VMConfigFile

/// Gets the kind and the stored bytes of one secret, plain or sealed, and returns the bytes for its place.
package typealias SecretReplacement = (SecretKind, [UInt8]) -> [UInt8]

/// A value with secrets. Sealing, opening and listing all use this one walk.
package protocol SecretHolder {
    /// Calls `replace` for each secret that is not empty, always in the same order.
    mutating func replaceSecrets(_ replace: SecretReplacement)
}

extension SecretHolder {
    package func replacingSecrets(_ replace: SecretReplacement) -> Self {
        var copy: Self = self
        copy.replaceSecrets(replace)
        return copy
    }

    /// All secrets in their stored form.
    package var storedSecrets: [(kind: SecretKind, bytes: [UInt8])] {
        var found: [(kind: SecretKind, bytes: [UInt8])] = []
        _ = replacingSecrets { kind, bytes in
            found.append((kind: kind, bytes: bytes))
            return bytes
        }
        return found
    }

    package var plainSecrets: [(kind: SecretKind, bytes: [UInt8])] { storedSecrets.filter { SealedSecret(stored: $0.bytes) == nil } }
    package var sealedSecrets: [SealedSecret] { storedSecrets.compactMap { SealedSecret(stored: $0.bytes) } }
}

extension [UInt8] {
    mutating func replaceSecret(_ kind: SecretKind, _ replace: SecretReplacement) {
        if !isEmpty { self = replace(kind, self) }
    }
}

extension String {
    mutating func replaceSecret(_ kind: SecretKind, _ replace: SecretReplacement) {
        if !isEmpty { self = String(decoding: replace(kind, Array(utf8)), as: UTF8.self) }
    }

    mutating func replaceSecretsOfConfiguration(_ replace: SecretReplacement) {
        self = DomainConfigurationText.replacingSecretWords(in: self) { replace(.configuration, $0) }
    }

    /// Whether the text may have a sealed word. This is much faster than a search for its secrets.
    package var mayHaveSealedWords: Bool { contains(bytes: SealedSecret.marker) }

    /// The generic search of the standard library needs hundreds of instructions for each byte.
    func contains(bytes word: [UInt8]) -> Bool {
        let bytes: [UInt8] = Array(utf8)
        return bytes.indices.contains { bytes[$0] == word.first && bytes[$0...].starts(with: word) }
    }
}

/// The text of a vm.cfg.
package struct ConfigurationText: SecretHolder {
    package var text: String

    package init(_ text: String) { self.text = text }

    package mutating func replaceSecrets(_ replace: SecretReplacement) { text.replaceSecretsOfConfiguration(replace) }
}

extension Array: SecretHolder where Element: SecretHolder {
    package mutating func replaceSecrets(_ replace: SecretReplacement) {
        for position in indices { self[position].replaceSecrets(replace) }
    }
}
