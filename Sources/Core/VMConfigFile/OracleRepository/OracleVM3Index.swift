/// The vm.cfg files of all repositories of Oracle VM 3 that a server sees, and the files that they name.
struct OracleVM3Index {
    /// A file or folder. The repository that is being adopted has the number 0.
    struct Spot: Hashable {
        let store: Int
        let path: String
    }

    /// The place that a path in a vm.cfg means.
    enum Place {
        /// The file may be missing.
        case inside(Spot)
        /// No repository has this identifier, or several have it.
        case unknown(identifier: String, copies: [String])
        /// A physical disk, or a file that Oracle VM Manager does not manage.
        case outside
    }

    /// The folder of a machine or a template.
    struct Source {
        let spot: Spot
        /// Nil if the vm.cfg cannot be read.
        let configuration: Result<DomainSettings, DomainConfigurationError>?

        var isTemplate: Bool { OracleStore.Folder(of: spot.path) == .templates }
        var file: String { "\(spot.path)/vm.cfg" }
        var settings: DomainSettings? { if case .success(let settings) = configuration { settings } else { nil } }
    }

    private static let mounts = "/OVS/Repositories/"

    let stores: [OracleStore]
    private(set) var sources: [Source] = []
    /// The numbers of the sources that have a file as a disk.
    private(set) var users: [Spot: [Int]] = [:]

    init(_ stores: [OracleStore]) {
        self.stores = stores
        for (number, store) in stores.enumerated() {
            for folder in store.folders(in: .machines) + store.folders(in: .templates) { add(Spot(store: number, path: folder)) }
        }
    }

    private mutating func add(_ folder: Spot) {
        let file = "\(folder.path)/vm.cfg"
        let text = stores[folder.store].texts[file]
        let configuration = text.map { text in
            Result { () throws(DomainConfigurationError) in try DomainConfigurationText.parse(text, file: file).settings }
        }
        let source = Source(spot: folder, configuration: configuration)
        // The disks of a damaged vm.cfg must not look unused.
        let paths =
            source.settings?.disks.filter { !$0.isCDROM }.compactMap(\.hostPath)
            ?? (text ?? "").split { ",:'\"\n".contains($0) }.map(String.init).filter { $0.hasPrefix(Self.mounts) }
        for case .inside(let spot) in paths.map({ place(of: $0, in: folder.store) }) { users[spot, default: []].append(sources.count) }
        sources.append(source)
    }

    /// - Parameter home: the repository of the vm.cfg. It comes before its copies, which have the same identifier.
    func place(of path: String, in home: Int) -> Place {
        let path = OracleRepositoryReader.plain(path)
        let parts = path.hasPrefix(Self.mounts) ? path.dropFirst(Self.mounts.count).split(separator: "/", maxSplits: 1) : []
        if parts.count == 2, let identifier = OracleStore.identifier(parts[0]) {
            let found = stores[home].identifier == identifier ? [home] : stores.indices.filter { stores[$0].identifier == identifier }
            guard found.count == 1 else { return .unknown(identifier: identifier, copies: found.map { stores[$0].name }) }
            return .inside(Spot(store: found[0], path: String(parts[1])))
        }
        guard let store = ([home] + stores.indices).first(where: { path.hasPrefix("\(stores[$0].location)/") }) else { return .outside }
        return .inside(Spot(store: store, path: String(path.dropFirst(stores[store].location.count + 1))))
    }

    func file(at spot: Spot) -> OracleRepository.File? { stores[spot.store].fileByPath[spot.path] }

    func uuid(of source: Source) -> String {
        source.settings?.uuid ?? OracleNames.uuid(of: source.spot.path, in: stores[source.spot.store].identifier ?? "")
    }

    /// The name of a machine or template that the pool has already.
    func presentName(of source: Source) -> String? {
        guard source.isTemplate else { return stores[0].present.machines[uuid(of: source)] }
        let places = (source.settings?.disks ?? []).compactMap(\.hostPath).map { place(of: $0, in: source.spot.store) }
        for case .inside(let spot) in places {
            if let name = stores[spot.store].present.templates[spot.path] { return name }
        }
        return nil
    }
}
