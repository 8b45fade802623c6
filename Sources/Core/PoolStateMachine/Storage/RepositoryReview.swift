import PoolModel

/// Checks the place of a new repository.
struct RepositoryReview {
    /// Folders that have the server's own system. A volume must not be able to change it.
    private static let systemFolders = [
        "/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/proc", "/root", "/run", "/sbin", "/sys", "/usr",
    ]

    private let storage: PoolStorage
    private let table: ServerTable

    init(_ storage: PoolStorage, _ servers: ServerTable) { (self.storage, table) = (storage, servers) }

    /// - Parameter server: the server that the request names.
    func check(_ place: RepositoryPlace, on server: Server?) throws(Refused) {
        try checkSpelling(of: place)
        guard !storage.repositories.values.contains(where: { $0.place.identity == place.identity }) else {
            throw Refused(.invalidValue, .repositoryIdentityTaken(identity: place.identity))
        }
        for known in storage.repositories.values.sorted(by: { $0.id < $1.id }) where known.place.location == place.location {
            try checkIsOther(than: known, on: server)
        }
    }

    /// The mount point of a repository is an empty folder while its storage is not mounted. Two repositories can have one path only if
    /// each is the storage of one server.
    private func checkIsOther(than known: Repository, on server: Server?) throws(Refused) {
        let seers = table.servers(seeing: known)
        let roots = seers.flatMap { $0.facts?.storageRoots ?? [] }
        let isLocal = seers.count == 1 && !roots.contains { $0.isShared && StoragePath.isAt(known.place.location, orBelow: $0.path) }
        if isLocal, let server, server.id != seers.first?.id { return }
        throw Refused(
            .repositoryNameTaken, .repositoryLocationTaken(repository: known.name, location: known.place.location, local: isLocal))
    }

    private func checkSpelling(of place: RepositoryPlace) throws(Refused) {
        let location = place.location
        switch place.kind {
        case .folder:
            guard StoragePath.isAbsolute(location), !StoragePath.climbs(location), location == StoragePath.normalized(location),
                location.utf8.count <= PoolLimits.pathBytes / 2, !location.utf8.contains(where: { $0 < 0x20 || $0 == 0x7F })
            else {
                throw Refused(.invalidValue, .repositoryPathInvalid)
            }
            guard location != "/", location != "/var", !Self.systemFolders.contains(where: { StoragePath.isAt(location, orBelow: $0) })
            else {
                throw Refused(.invalidValue, .repositoryInSystemFolder(location: location))
            }
        case .san, .ceph:
            let names = location.split(separator: "/", omittingEmptySubsequences: false)
            guard names.count == (place.kind == .san ? 1 : 2), names.allSatisfy({ NameRule.accepts(String($0), longest: 100) }) else {
                throw Refused(.invalidValue, .sourceAddressInvalid)
            }
        case .thinPool:
            let names = location.split(separator: "/", omittingEmptySubsequences: false)
            guard names.count == 2, names.allSatisfy({ NameRule.accepts(String($0), longest: 100) }) else {
                throw Refused(.invalidValue, .thinPoolNameInvalid)
            }
        }
    }
}
