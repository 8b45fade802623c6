import Glibc
import PoolModel
import ServerEnvironment

/// Mounts the exports of NFS and the shares of SMB.
struct MountConnector: StorageConnector {
    private static let mountTime = Duration.seconds(120)
    private static let searchTime = Duration.seconds(120)
    /// A firewall before a filer with NFS 4 often drops this question.
    private static let listTime = Duration.seconds(15)
    private static let mostOffers = 256

    let pool: PoolID
    let settings: VolumeStorageSettings

    /// `FolderEngine` needs no source.
    func remember(_ connection: StorageConnection) {}

    func connect(_ connection: StorageConnection) throws(ConnectionFailure) -> ConnectionReport {
        let client = FilerClient(connection.source, settings, within: Self.mountTime)
        let point = MountPoint(connection.location)
        if let present = settings.mountTable.entry(at: point.path) {
            try requireUsable(present, at: point, by: client)
        } else {
            try point.requireFree(settings)
            try point.make()
            try client.mount(at: point.path, version: soundVersion(for: client))
        }
        // No cache answers this call, so it waits as long as the filer is silent.
        var space = statvfs()
        guard statvfs(point.path, &space) != 0 else {
            guard connection.source.kind == .smb else { return ConnectionReport(location: connection.location) }
            let isSealed: Bool = settings.mountTable.entry(at: point.path)?.options.contains("seal") == true
            return ConnectionReport(location: connection.location, encryption: isSealed ? .encrypted : .unencrypted)
        }
        let code = errno
        guard [ESTALE, ENOENT, EACCES].contains(code) else { throw ConnectionFailure(fault: .unreachable, detail: SystemText.error(code)) }
        do throws(ConnectionFailure) { try client.unmount(point.path) } catch {
            // Only a new mount finds an export that was made again. That has to wait until no guest uses the old one.
        }
        throw ConnectionFailure(fault: code == EACCES ? .denied : .notFound, detail: SystemText.error(code))
    }

    func disconnect(_ connection: StorageConnection) throws(ConnectionFailure) {
        let client = FilerClient(connection.source, settings, within: Self.mountTime)
        let point = MountPoint(connection.location)
        if let present = settings.mountTable.entry(at: point.path) {
            guard client.isSource(of: present) else { return }
            try client.unmount(point.path)
        }
        if !HostFolders.isOfSystem(point.path, besides: settings.dataFolder) { try point.remove() }
    }

    func trial(of source: StorageSource, at folder: String?) throws(ConnectionFailure) -> StorageOffer {
        let client = FilerClient(source, settings, within: Self.searchTime)
        if let folder {
            let future = MountPoint(folder)
            if let present = settings.mountTable.entry(at: future.path) {
                // A mount of the agent gives way to a new source.
                let own = ConnectionRecord.all(settings).first { $0.location == folder }
                try requireUsable(present, at: future, by: FilerClient(own?.source ?? source, settings, within: .zero))
                guard own != nil || source.version.isEmpty || present.options.contains("vers=\(source.version)") else {
                    throw ConnectionFailure(fault: .occupied, detail: "\(folder) is mounted with another version of NFS")
                }
            } else {
                try future.requireFree(settings)
            }
        }
        let point = try temporaryPoint(for: client)
        defer { client.discardMount(point) }
        let version = try client.mount(at: point, version: soundVersion(for: client))
        // NFS 4 follows links. `connect` would not recognise such a mount.
        if let made = settings.mountTable.entry(at: point), !client.isSource(of: made) {
            throw ConnectionFailure(fault: .notFound, detail: "the filer calls it \(made.device)")
        }
        var offer = try FilerTrial(source: source, pool: pool).examine(point)
        // The pool will use the mount that exists, and that can have another version.
        if let folder, settings.mountTable.entry(at: folder)?.options.contains("vers=4.2") == true, version != "4.2",
            !FilerTrial.readsOwnData(in: folder)
        {
            throw ConnectionFailure(fault: .occupied, detail: "\(folder) is mounted with NFS 4.2, which does not return what was written")
        }
        offer.location = folder ?? ""
        offer.version = version
        return offer
    }

    func scan(_ source: StorageSource) throws(ConnectionFailure) -> [StorageOffer] {
        var filer = source
        filer.path = ""
        let paths = try source.kind == .smb ? FilerClient(filer, settings, within: Self.searchTime).shares() : exports(of: filer)
        return Set(paths).sorted().prefix(Self.mostOffers).compactMap { path -> StorageOffer? in
            var found = source
            found.path = path
            // The list also has a path that the pool cannot mount. The refusal of its address then names the cause.
            guard !path.isEmpty, path.utf8.count <= PoolLimits.pathBytes, found.hasPrintablePath else { return nil }
            return StorageOffer(address: found.description, caveats: source.kind.takesDisks ? [] : [.noDisks])
        }
    }

    private func requireUsable(_ mount: MountTable.Entry, at point: MountPoint, by client: FilerClient) throws(ConnectionFailure) {
        guard client.isSource(of: mount) else {
            throw ConnectionFailure(fault: .occupied, detail: "\(mount.device) is mounted at \(point.path)")
        }
        // With `soft`, the takeover of a filer gives guests I/O errors. With `nocto`, servers miss each other's changes.
        let harmful = client.source.kind.takesDisks ? ["ro", "soft", "softerr", "nocto"] : ["ro"]
        if let option = harmful.first(where: { mount.options.contains($0) }) {
            throw ConnectionFailure(fault: .occupied, detail: "\(point.path) is mounted with the option `\(option)`")
        }
    }

    /// Linux 6.12 reads NFS 4.2 with READ_PLUS, and NFS-Ganesha 4.3 answers that with no data and no error. A server can get such a kernel
    /// after the pool has stored the version. So each mount of 4.2 is tried first, where nothing else can read it.
    private func soundVersion(for client: FilerClient) throws(ConnectionFailure) -> String {
        let stored = client.source.version
        guard client.source.kind == .nfs, stored.isEmpty || stored == "4.2" else { return stored }
        let point = try temporaryPoint(for: client)
        defer { client.discardMount(point) }
        let version = try client.mount(at: point, version: stored)
        return version == "4.2" && !FilerTrial.readsOwnData(in: point) ? "4.1" : version
    }

    private func temporaryPoint(for client: FilerClient) throws(ConnectionFailure) -> String {
        let scratch = MountScratch(settings)
        for path in scratch.leftovers {
            client.discardMount(path)
            unlink(path)
        }
        let point = try scratch.newPath()
        guard mkdir(point, 0o700) == 0 else { throw StorageStop.system("create the folder \(point)", errno).asConnectionFailure(.other) }
        return point
    }

    /// Only NFS 3 has a list. NFS 4 has a tree of folders that leads to the exports.
    private func exports(of filer: StorageSource) throws(ConnectionFailure) -> [String] {
        var listed: [String] = []
        do throws(ConnectionFailure) { listed = try FilerClient(filer, settings, within: Self.listTime).exports() } catch {
            // The mount below names the cause.
        }
        guard listed.isEmpty else { return listed }
        let client = FilerClient(filer, settings, within: Self.searchTime)
        let point = try temporaryPoint(for: client)
        defer { client.discardMount(point) }
        try client.mount(at: point, version: "4.1")
        var devices: Set<dev_t> = []
        var waiting = [""]
        var looks = 0
        while !waiting.isEmpty, looks < Self.mostOffers {
            let path = waiting.removeFirst()
            looks += 1
            var status = stat()
            guard lstat(point + path, &status) == 0, FileStatus(status).isFolder else { continue }
            // The dot makes the kernel enter an export. The folders that only lead to exports are read-only.
            let inside = point + path + "/."
            let isNew = lstat(inside, &status) == 0 && devices.insert(status.st_dev).inserted && !path.isEmpty
            let isWritable = access(inside, W_OK) == 0 && Self.hasSpace(inside)
            if isNew || isWritable { listed.append(path.isEmpty ? "/" : path) }
            if !isWritable { waiting += SystemFile.names(in: inside, limit: Self.mostOffers).map { "\(path)/\($0)" } }
        }
        return listed
    }

    private static func hasSpace(_ folder: String) -> Bool {
        var space = statvfs()
        return statvfs(folder, &space) == 0 && space.f_blocks > 0
    }
}
