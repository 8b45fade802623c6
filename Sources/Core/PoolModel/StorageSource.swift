/// The way in which a server reaches storage.
package enum StorageProtocol: String, Hashable, Sendable, CaseIterable {
    case nfs
    case smb
    /// iSCSI if the source has hosts. Otherwise Fibre Channel or SAS.
    case san
    case ceph

    package var repositoryKind: RepositoryKind {
        switch self {
        case .nfs, .smb: .folder
        case .san: .san
        case .ceph: .ceph
        }
    }

    /// Whether guests may write to it.
    package var takesDisks: Bool { self != .smb }
}

/// Storage that each agent connects by itself. Its description shows only the address.
package struct StorageSource: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    package var kind: StorageProtocol
    /// The filer, the portals or the monitors, each as `HOST[:PORT]`. An IPv6 address is in square brackets.
    package var hosts: [String]
    /// `/EXPORT`, `/SHARE[/FOLDER]`, the WWID of a LUN, or the name of Ceph's pool. Empty for a scan.
    package var path: String
    /// The user of SMB, CHAP or Ceph.
    package var user: String
    /// The password or the key of that user.
    package var secret: String
    /// The version of NFS that the trial has chosen.
    package var version: String

    package init(kind: StorageProtocol, hosts: [String], path: String, user: String = "", secret: String = "", version: String = "") {
        self.kind = kind
        self.hosts = hosts
        self.path = path
        self.user = user
        self.secret = secret
        self.version = version
    }

    /// The address as an operator writes it.
    package var description: String {
        switch kind {
        case .nfs, .smb: "\(kind.rawValue)://\(hosts.joined(separator: ","))\(path)"
        case .san: "san:\(path)"
        case .ceph: "ceph://\(hosts.joined(separator: ","))/\(path)"
        }
    }

    package var customMirror: Mirror { Mirror(self, children: ["address": description]) }

    package var withoutSecret: StorageSource {
        var shown = self
        shown.secret = ""
        return shown
    }
}
