// Root passes the parts of a source to other programs. So no part may be an option or a separator of these.
extension StorageSource {
    private static let mostHosts = 16
    private static let textBytes = 255
    private static let versionMark: String = "?version="

    /// Reads an address as an operator writes it. `fault` checks the parts.
    ///
    /// The forms `nfs://HOST`, `smb://HOST` and `iscsi://PORTALS` are for a scan, and have no path. An address of NFS can end with
    /// `?version=3`, `4.1` or `4.2`.
    ///
    /// - Returns: nil for an unknown form, and for portals beside storage that is no SAN.
    package init?(address: String, portals: [String] = [], user: String = "", secret: String = "") {
        if address.hasPrefix("san:") {
            self.init(kind: .san, hosts: portals, path: Self.multipathName(of: address.dropFirst(4)), user: user, secret: secret)
            return
        }
        let schemes: [(text: String, kind: StorageProtocol)] = [("nfs://", .nfs), ("smb://", .smb), ("ceph://", .ceph), ("iscsi://", .san)]
        guard let scheme = schemes.first(where: { address.hasPrefix($0.text) }) else { return nil }
        // Any other question mark stays in the address, and `fault` refuses it.
        let chosen: String? = scheme.kind == .nfs ? ["3", "4.1", "4.2"].first(where: { address.hasSuffix(Self.versionMark + $0) }) : nil
        let rest = address.dropFirst(scheme.text.count).dropLast(chosen.map { Self.versionMark.count + $0.count } ?? 0)
        let list = rest.prefix { $0 != "/" }
        let tail = rest[list.endIndex...]
        var path = tail.split(separator: "/").joined(separator: "/")
        guard !list.isEmpty, scheme.kind == .san ? path.isEmpty : portals.isEmpty else { return nil }
        // NFS 4 can export its root.
        if scheme.kind == .nfs && !tail.isEmpty || scheme.kind == .smb && !path.isEmpty { path = "/" + path }
        let hosts = list.split(separator: ",", omittingEmptySubsequences: false).map { String($0) }
        // A key of Ceph is Base64, so a space around it is from copying. A password keeps its spaces.
        let words: [Substring] = secret.split(whereSeparator: \.isWhitespace)
        let meant: String = scheme.kind == .ceph && words.count == 1 ? String(words[0]) : secret
        self.init(kind: scheme.kind, hosts: hosts + portals, path: path, user: user, secret: meant, version: chosen ?? "")
    }

    /// The address with the version of NFS, if the source has one.
    package var addressWithVersion: String { version.isEmpty ? description : description + Self.versionMark + version }

    /// Multipath writes the type of the identifier before a WWN.
    private static func multipathName(of text: Substring) -> String {
        let lower = text.lowercased()
        let digits = lower.dropFirst(lower.hasPrefix("0x") ? 2 : lower.hasPrefix("naa.") ? 4 : 0)
        guard !digits.isEmpty, digits.allSatisfy(\.isHexDigit) else { return String(text) }
        return digits.count == 16 || digits.count == 32 ? "3\(digits)" : String(digits)
    }

    /// The reason why the pool refuses this source. It repeats no value, because a secret may have been typed in the wrong place.
    package var fault: Message? {
        let versions = kind == .nfs ? ["", "3", "4", "4.0", "4.1", "4.2"] : [""]
        guard hasValidHosts, path.isEmpty || hasValidPath, versions.contains(version) else { return .sourceAddressInvalid }
        return hasValidCredentials ? nil : Message.sourceCredentialsInvalid(kind: kind.rawValue, limit: Self.textBytes)
    }

    /// The reason why the pool does not store this source. Only a scan needs no path.
    package var faultOfConnection: Message? { path.isEmpty ? Message.sourceAddressInvalid : fault }

    private var hasValidHosts: Bool {
        let counts: ClosedRange<Int> =
            switch kind {
            case .nfs, .smb: 1...1
            case .san: 0...Self.mostHosts
            case .ceph: 1...Self.mostHosts
            }
        return counts.contains(hosts.count) && Set(hosts).count == hosts.count
            && hosts.allSatisfy { $0.utf8.count <= Self.textBytes && BackupAddress.server($0[...]) != nil }
    }

    private var hasValidPath: Bool {
        guard kind.repositoryKind.hasFiles else { return NameRule.accepts(path, longest: 100) }
        guard path.utf8.count <= Self.textBytes, StoragePath.isAbsolute(path), path == StoragePath.normalized(path),
            !StoragePath.climbs(path)
        else { return false }
        // mount.cifs writes the path into its list of options, and a backslash separates folders there.
        return (kind == .nfs || path != "/") && hasPrintablePath && !path.utf8.contains { ",?\\\"".utf8.contains($0) }
    }

    /// Whether the path has no control character.
    package var hasPrintablePath: Bool { path.unicodeScalars.allSatisfy { $0.value >= 0x20 && !(0x7F...0x9F).contains($0.value) } }

    /// An agent of format 1 accepts only ASCII letters, digits and a few signs in the path of an export or a share.
    var minimumFormat: Int {
        guard kind.repositoryKind.hasFiles, hasValidPath else { return 1 }
        return path.split(separator: "/").allSatisfy { BackupAddress.isWord($0, "._-+=@$ ") } ? 1 : 2
    }

    private var hasValidCredentials: Bool {
        guard user.utf8.count <= Self.textBytes, SealedSecret.plainCount(of: secret.utf8) <= Self.textBytes,
            secret.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F })
        else { return false }
        if user.isEmpty { return secret.isEmpty && kind != .ceph }
        switch kind {
        case .nfs: return false
        case .smb: return BackupAddress.isWord(user[...], "._-@$\\ ")
        case .san: return !hosts.isEmpty && !secret.isEmpty && BackupAddress.isWord(user[...], "._-@:")
        // The kernel takes the key within a list of options.
        case .ceph: return BackupAddress.isWord(user[...], "._-") && BackupAddress.isWord(secret[...], "+/=")
        }
    }
}
