import PoolModel

/// Public SSH keys from files such as `id_ed25519.pub` and `authorized_keys`.
package enum PublicKeys {
    /// Reads one key from each line. Lines that are empty or begin with `#` have none.
    ///
    /// - Throws: `.badRequest` if the text has something else. A private key must not reach the pool, whose log stores these settings.
    package static func read(_ text: String, file: String) throws(ClientError) -> [String] {
        guard !text.contains("PRIVATE KEY") else {
            throw .badRequest(
                cause: "\(file) is a private key, which you must not share. Use the public key file, whose name ends in .pub.")
        }
        let lines = text.split(whereSeparator: \.isNewline).map { $0.trimmingPrefix { $0 == " " } }
        let keys = lines.filter { !$0.isEmpty && !$0.hasPrefix("#") }.map { String($0).replacing("\t", with: " ") }
        guard !keys.isEmpty, keys.allSatisfy(CloudInit.isPublicKey) else {
            throw .badRequest(
                cause: "\(file) does not contain a whole public SSH key in each line. Choose a file such as ~/.ssh/id_ed25519.pub.")
        }
        return keys
    }
}
