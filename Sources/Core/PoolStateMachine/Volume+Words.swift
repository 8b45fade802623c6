import PoolModel

// Texts name the kind of a volume, because operators know disks and ISO files, and "volume" could be any of them.
extension VolumeKind {
    var noun: String {
        switch self {
        case .disk: "disk"
        case .templateDisk: "template disk"
        case .iso: "ISO file"
        case .package: "uploaded file"
        }
    }

    var nounWithArticle: String { self == .iso || self == .package ? "an \(noun)" : "a \(noun)" }

    /// The subcommand of `ovm` that shows and deletes such volumes.
    var command: String { self == .iso ? "iso" : "disk" }

    /// A volume of this kind at the beginning of a sentence: `Disk "data"`.
    func subject(_ name: VolumeName) -> String { "\(noun.prefix(1).uppercased())\(noun.dropFirst()) \"\(name)\"" }
}

extension Volume {
    static let keptFile = "The file was kept, because the pool did not make it. `ovm storage check` lists such files."

    /// The volume at the beginning of a sentence: `Disk "data"`.
    var subject: String { kind.subject(name) }

    /// The volume within a sentence: `disk "data"`.
    var mention: String { "\(kind.noun) \"\(name)\"" }

    /// Follows the sentence about a deletion. Every import ends with the deletion of its source, which must not look like a loss of data.
    var reassurance: String { kind == .package ? " Disks and templates that were imported from this file are kept." : "" }
}
