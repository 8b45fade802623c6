/// The program in the guest for which user data was written. The pool never parses user data: it only looks for these marks.
package enum UserDataFormat: Hashable, Sendable {
    case cloudInit, ignition, talos, cloudbaseInit

    private static let cloudInitBeginnings = [
        "#cloud-config", "#!", "#include", "#cloud-boothook", "#part-handler", "## template: jinja", "content-type:", "mime-version:",
    ]
    private static let cloudbaseBeginnings = ["#ps1", "rem cmd", "<powershell>", "<script>"]

    /// Nil if each of the programs would ignore the text. An empty text is for cloud-init.
    package init?(_ bytes: [UInt8]) {
        let text = String(decoding: bytes, as: UTF8.self)
        let beginning = text.drop(while: \.isWhitespace).prefix(32).lowercased()
        if text.isEmpty || Self.cloudInitBeginnings.contains(where: { beginning.hasPrefix($0) }) {
            self = .cloudInit
        } else if Self.cloudbaseBeginnings.contains(where: { text.hasPrefix($0) }) {
            self = .cloudbaseInit
        } else if beginning.hasPrefix("{"), text.split(whereSeparator: { $0 == "\"" }).contains(where: { $0 == "ignition" }) {
            self = .ignition
        } else if text.split(whereSeparator: \.isNewline).contains(where: Self.isTalosVersion) {
            self = .talos
        } else {
            return nil
        }
    }

    /// Tools sort the keys of a configuration, and put them in quotes.
    private static func isTalosVersion(_ line: Substring) -> Bool {
        let plain = String(line.prefix(32)).filter { $0 != "\"" && $0 != "'" }
        return plain.hasPrefix("version: v1alpha1") || plain.hasPrefix("apiVersion: v1alpha1")
    }
}
