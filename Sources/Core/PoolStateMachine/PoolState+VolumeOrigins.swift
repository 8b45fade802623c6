import PoolModel

/// The content of a new volume, as the pool accepts it.
struct PlannedContent {
    let origin: VolumeOrigin
    /// 0 if it is unknown yet.
    let size: Mebibytes
    /// The space that its data takes at once, as far as the pool knows. The server refuses a copy whose data does not fit.
    let space: Mebibytes
}

// Checks where the content of a new volume comes from. A hostile user chooses these values.
extension PoolState {
    func content(of definition: VolumeDefinition, in repository: Repository, _ entry: PoolEntry) throws(Refused) -> PlannedContent {
        let (name, kind) = (definition.name, definition.kind)
        switch definition.origin {
        case .empty(let size):
            try require(kind, among: [.disk], of: name, "created empty")
            try check(size, of: name)
            return PlannedContent(origin: definition.origin, size: size, space: Mebibytes(1))
        case .copy(let original, let size): return try copy(of: original, size: size, definition, in: repository, entry)
        case .upload(let bytes, _):
            try require(kind, among: [.disk, .iso, .package], of: name, "created from an upload")
            let size = Mebibytes(Int(clamping: max(0, bytes) / (1 << 20) + (max(0, bytes) % (1 << 20) > 0 ? 1 : 0)))
            try check(size, of: name)
            return PlannedContent(origin: definition.origin, size: size, space: size)
        case .download(let url, _):
            try require(kind, among: [.disk, .iso, .package], of: name, "created from a URL")
            try check(url, entry)
            return PlannedContent(origin: definition.origin, size: .zero, space: .zero)
        case .imported(let package, let member): return try imported(from: package, member, definition, entry)
        case .firstBoot(let settings):
            try require(kind, among: [.iso], of: name, "used for first-boot settings")
            try settings.check()
            return PlannedContent(origin: definition.origin, size: Mebibytes(1), space: Mebibytes(1))
        case .adopted(let file):
            try checkAdoption(of: file, in: repository, entry)
            return PlannedContent(origin: definition.origin, size: .zero, space: .zero)
        case .restored(let binned, let size):
            // The bin has the disks of all groups.
            guard role(of: entry.principal) ?? .user >= .manager else { throw Self.notAllowed(entry, without: .manager) }
            guard binned.utf8.count <= PoolLimits.factBytes else {
                throw Refused(.invalidValue, "The name of the deleted disk is too long. `ovm disk ls --deleted` lists the deleted disks.")
            }
            try check(size, of: name)
            // Two restored disks would be one file.
            let rivals = jobs(on: repository.id).filter {
                $0.subjects.contains { if case .make(_, .restored(binned, _)) = $0 { true } else { false } }
            }
            if let task = rivals.first?.id {
                throw Refused(.volumeInUse, "Task \(task) is restoring this disk. Wait for it: `ovm task watch \(task)`.")
            }
            return PlannedContent(origin: definition.origin, size: size, space: .zero)
        }
    }

    private func require(_ kind: VolumeKind, among kinds: [VolumeKind], of name: VolumeName, _ deed: String) throws(Refused) {
        guard !kinds.contains(kind) else { return }
        let other = kinds.map(\.nounWithArticle).joined(separator: " or ")
        throw Refused(
            .invalidValue,
            """
            The request has `kind` set to `\(kind.rawValue)`, so "\(name)" cannot be \(deed). Only \(other) can be \(deed). Set `kind` to \
            \(kinds.map { "`\($0.rawValue)`" }.joined(separator: " or ")).
            """)
    }

    /// The volume from which a request copies. The requester must be allowed to use it.
    private func original(_ reference: VolumeReference, _ entry: PoolEntry) throws(Refused) -> Volume {
        guard let volume = volume(reference), visibility(of: entry.principal).sees(volume) else { throw Self.notFound(reference) }
        guard mayUse(volume, isWritten: false, entry) else { throw Self.notAllowed(entry, without: .manager) }
        try requireReady(volume)
        return volume
    }

    private func copy(
        of reference: VolumeReference, size: Mebibytes?, _ definition: VolumeDefinition, in repository: Repository, _ entry: PoolEntry
    ) throws(Refused) -> PlannedContent {
        let original = try original(reference, entry)
        let disks: [VolumeKind] = [.disk, .templateDisk]
        let isSameSort = disks.contains(original.kind) ? disks.contains(definition.kind) : original.kind == definition.kind
        if definition.kind == .package, original.kind != .package {
            try require(.package, among: [.disk, .iso], of: definition.name, "created as a copy")
        }
        guard isSameSort, original.kind != .package else {
            throw Refused(
                .invalidValue,
                original.kind == .package
                    ? "\(original.subject) is not a disk yet, so it cannot be copied. To make a disk from it, use `ovm disk import`."
                    : """
                    You cannot make \(definition.kind.nounWithArticle) by copying \(original.mention). Choose \
                    \(definition.kind == .iso ? "an ISO file (`ovm iso ls`)" : "a disk (`ovm disk ls`)") as the source.
                    """)
        }
        let wanted = size ?? original.size
        guard wanted == original.size || wanted > original.size && disks.contains(original.kind) else {
            throw Refused(
                .invalidValue,
                """
                \(original.subject) has a size of \(original.size), so its copy cannot have a size of \(wanted). Choose \
                \(original.size)\(disks.contains(original.kind) ? " or more" : ", because an ISO file cannot be resized").
                """)
        }
        try check(wanted, of: definition.name)
        // A clone takes no space before it is written to.
        let isClone = original.repository == repository.id && space(of: repository)?.canClone ?? false
        if !isClone { try requireUnwritten(original, entry) }
        return PlannedContent(
            origin: .copy(of: .numbered(original.id), size: wanted), size: wanted, space: isClone ? .zero : Mebibytes(1))
    }

    /// Refuses to copy a disk while a machine writes to it. The copy takes minutes, so it would have parts of different moments.
    private func requireUnwritten(_ volume: Volume, _ entry: PoolEntry) throws(Refused) {
        guard let machine = DiskUse(self).writer(of: volume.id) else { return }
        let name = visibility(of: entry.principal).sees(machine) ? "\(machine.name)" : nil
        let advice =
            name.map { "Stop the virtual machine first: `ovm vm stop \($0)`." }
            ?? "Ask someone with the role `manager` to stop that virtual machine."
        throw Refused(
            .volumeInUse,
            """
            \(name.map { "Virtual machine \($0)" } ?? "Another user's virtual machine") is using \(volume.mention), so the disk cannot be \
            copied now. \(advice)
            """)
    }

    private func imported(
        from reference: VolumeReference, _ name: String, _ definition: VolumeDefinition, _ entry: PoolEntry
    ) throws(Refused) -> PlannedContent {
        let package = try original(reference, entry)
        try require(definition.kind, among: [.disk, .templateDisk], of: definition.name, "imported")
        let members = package.contents?.members ?? []
        guard let member = members.first(where: { $0.name == name }) else {
            let names = members.prefix(8).map(\.name).joined(separator: ", ")
            let remedy = names.isEmpty ? "Upload a disk image or an OVA file." : "Choose one of these: \(names)."
            let image = names.isEmpty ? "any disk image" : "the requested disk image"
            throw Refused(.invalidValue, "\(package.subject) does not contain \(image). \(remedy)")
        }
        try check(member.size, of: definition.name)
        let data = Mebibytes(min(member.size.count, Int(clamping: max(0, member.length) >> 20) + 1))
        return PlannedContent(origin: .imported(from: .numbered(package.id), member: name), size: member.size, space: data)
    }

    /// A server fetches the file, so a user could reach addresses that only servers reach.
    private func check(_ url: String, _ entry: PoolEntry) throws(Refused) {
        guard role(of: entry.principal).map({ $0 >= .manager }) ?? false else {
            throw Refused(
                .notAllowed,
                """
                You need the role `manager` to import a file from a URL. Without that role, you can download the file to your computer and \
                then upload it.
                """
            )
        }
        let rest = url.hasPrefix("https://") ? url.dropFirst(8) : url.hasPrefix("http://") ? url.dropFirst(7) : ""
        let host = rest.prefix { $0 != "/" && $0 != "?" && $0 != "#" }
        guard !host.isEmpty, url.utf8.count <= PoolLimits.urlBytes, url.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw Refused(
                .invalidValue,
                "The URL is invalid. Enter an http:// or https:// URL of at most \(PoolLimits.urlBytes) ASCII characters, without spaces.")
        }
        guard !host.contains("@") else {
            throw Refused(
                .invalidValue,
                "The URL contains a password, which would be stored in the pool's log. Download the file yourself, then upload it.")
        }
    }

    /// Any file of the server could become a disk of a machine, so only an administrator may name one.
    private func checkAdoption(of file: String, in repository: Repository, _ entry: PoolEntry) throws(Refused) {
        guard mayReachHosts(entry.principal) else {
            throw Refused(
                .administratorNeeded, "Only an administrator may adopt files that are already in a repository. Ask an administrator.")
        }
        let components = file.split(separator: "/", omittingEmptySubsequences: false)
        let isPlain = components.allSatisfy { !$0.isEmpty && $0.first != "." } && !file.utf8.contains { $0 < 0x20 || $0 == 0x7F }
        guard isPlain, file.utf8.count <= PoolLimits.pathBytes / 2, repository.place.kind == .folder || components.count == 1 else {
            throw Refused(
                .invalidValue,
                """
                A file cannot be adopted from repository "\(repository.name)", because its path is invalid. Rename the file: use a short \
                name without control characters or a leading dot. Then try again.
                """)
        }
    }
}

extension FirstBoot {
    fileprivate func check() throws(Refused) {
        let isHostName =
            (1...63).contains(hostName.utf8.count) && hostName.first != "-" && hostName.utf8.allSatisfy { $0.isInHostName }
        guard isHostName else {
            throw Refused(.invalidValue, "The guest's host name is invalid. Use 1 to 63 letters, digits and hyphens.")
        }
        let bytes = keys.reduce(0) { $0 + $1.utf8.count }
        guard keys.count <= PoolLimits.firstBootKeys, bytes <= PoolLimits.firstBootKeyBytes,
            keys.allSatisfy({ !$0.isEmpty && $0.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F } })
        else {
            throw Refused(
                .invalidValue,
                """
                The SSH keys for the first boot are invalid. Enter at most \(PoolLimits.firstBootKeys) public keys of one line each, with \
                at most \(PoolLimits.firstBootKeyBytes) bytes in total.
                """)
        }
        let addresses = [address, gateway].compactMap { $0 } + nameServers
        guard nameServers.count <= PoolLimits.nameServers else {
            throw Refused(.invalidValue, "You entered \(nameServers.count) name servers. Enter at most \(PoolLimits.nameServers).")
        }
        if let wrong = addresses.first(where: { !$0.isAddress }) {
            let what = wrong == address ? "The guest's address" : wrong == gateway ? "The gateway" : "The address of a DNS server"
            let example = wrong == address ? "10.0.0.7/24" : "10.0.0.1"
            throw Refused(.invalidValue, "\(what) is invalid. Enter an IP address such as \(example).")
        }
    }
}

extension String {
    /// Whether the text has only the characters of an IP address. The server that makes the ISO file checks the rest.
    fileprivate var isAddress: Bool {
        (2...64).contains(utf8.count) && utf8.allSatisfy { $0.isHexDigit || ".:/".utf8.contains($0) }
    }
}

extension UInt8 {
    fileprivate var isDigit: Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(self) }
    fileprivate var isLetter: Bool { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(self | 0x20) }
    fileprivate var isHexDigit: Bool { isDigit || (UInt8(ascii: "a")...UInt8(ascii: "f")).contains(self | 0x20) }
    fileprivate var isInHostName: Bool { isDigit || isLetter || self == UInt8(ascii: "-") }
}
