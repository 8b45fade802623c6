import PoolModel
import SystemBasics

/// Public SSH keys from files such as `id_ed25519.pub` and `authorized_keys`.
package enum PublicKeys {
    /// Reads one key from each line. Lines that are empty or begin with `#` have none.
    ///
    /// - Throws: `.badRequest` if the text has something else. A private key must not reach the pool, whose log stores these settings.
    package static func read(_ text: String, file: String) throws(ClientError) -> [String] {
        guard !text.contains("PRIVATE KEY"), !text.contains("PuTTY-User-Key-File") else {
            throw .badRequest(
                cause: "\(file) is a private key, which you must not share. Use the public key file, whose name ends in .pub.")
        }
        guard !text.contains("BEGIN SSH2 PUBLIC KEY") else {
            throw .badRequest(
                cause: "\(file) has the form of PuTTY, and guests need that of OpenSSH. Convert it with `ssh-keygen -i -f FILE`.")
        }
        let keys: [String] = SavedText.trimmedLines(of: text).filter { !$0.isEmpty && !$0.hasPrefix("#") }.map {
            $0.replacing("\t", with: " ")
        }
        guard !keys.contains(where: { $0.unicodeScalars.first.map { (0x2018...0x201F).contains($0.value) } == true }) else {
            throw .badRequest(cause: "\(file) has a key in curly quotes. Remove the quotes.")
        }
        guard !keys.isEmpty, keys.allSatisfy(CloudInit.isPublicKey) else {
            throw .badRequest(
                cause: "\(file) does not contain a whole public SSH key in each line. Choose a file such as ~/.ssh/id_ed25519.pub.")
        }
        guard keys.allSatisfy(CloudInit.beginsLikeAuthorizedKey) else {
            throw .badRequest(
                cause: """
                    \(file) has a key after words that are no options of sshd, as in a line of known_hosts. Choose a file such as \
                    ~/.ssh/id_ed25519.pub.
                    """)
        }
        return keys
    }
}
