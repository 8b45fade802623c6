/// Names for volumes and repositories, made from paths and addresses.
package enum StorageName {
    /// `OVS` for `/OVS/`, and `thin` for `vg0/thin`.
    package static func repository(at path: String) -> String {
        guard !path.hasPrefix("san:") else { return plain("san-" + path.dropFirst(4).suffix(6).lowercased()) }
        let place: Substring = path.hasPrefix("nfs://") ? path.prefix { $0 != "?" } : path[...]
        let last = place.split(separator: "/").last.map(String.init) ?? "root"
        return String(plain(last).prefix(63))
    }

    /// The name of a volume for a file or an address: `debian-12` for `/tmp/debian-12.iso`, or for `https://example.org/debian-12.iso?x=1`.
    ///
    /// - Parameter endings: the endings of file names that are left out, such as `.iso`.
    package static func volume(for source: String, without endings: [String]) -> String {
        let path = isAddress(source) ? source.prefix { $0 != "?" && $0 != "#" } : source[...]
        var name = path.split(separator: "/").last.map(String.init) ?? ""
        if let ending = endings.first(where: name.lowercased().hasSuffix), ending.count < name.count { name.removeLast(ending.count) }
        return String(plain(name).prefix(100))
    }

    /// Whether a server can fetch the file itself.
    package static func isAddress(_ source: String) -> Bool {
        ["http://", "https://"].contains { source.lowercased().hasPrefix($0) }
    }

    /// The endings of disk images and packages.
    package static let imageEndings =
        [".ova", ".ovf", ".vmx", ".xva", ".tgz", ".tar", ".qcow2", ".vmdk", ".vhdx", ".vhd", ".raw", ".img"]
        .flatMap { [$0, "\($0).gz", "\($0).zst"] }

    /// Replaces the characters that the pool does not accept, each group of them by one hyphen.
    private static func plain(_ text: String) -> String {
        let parts = text.split { !$0.isASCII || !($0.isLetter || $0.isNumber || "._-".contains($0)) }
        let begun = parts.joined(separator: "-").drop { !$0.isLetter && !$0.isNumber }
        return begun.isEmpty ? "unnamed" : String(begun)
    }
}
