import PoolModel

/// Looks at the LUNs of a source, through sessions that end with the search.
struct LUNSearch {
    let source: StorageSource
    let pool: PoolID
    let settings: VolumeStorageSettings

    /// Returns the LUN that the source names, or all LUNs if it names none.
    func offers() throws(ConnectionFailure) -> [StorageOffer] {
        guard !source.hosts.isEmpty else {
            SCSIPath.scanAdapters(settings)
            // Without its portals, a LUN must not depend on the sessions of another repository.
            let own = ISCSISession.all(settings).filter { ISCSIInitiator.Interface(rawValue: $0.interface) != nil }.map(\.number)
            return describe(SCSIPath.all(settings).filter { isWanted($0) && !own.contains($0.session ?? -1) })
        }
        try SANProgram.iscsiadm.require()
        let lock = LockFile(folder: settings.runFolder, name: "iscsi-trial")
        return try lock.holding(within: .seconds(90), failing: ConnectionFailure.san) { (_) throws(ConnectionFailure) -> [StorageOffer] in
            try offersOfPortals()
        }
    }

    private func isWanted(_ path: SCSIPath) -> Bool { path.isRunning && (source.path.isEmpty || path.wwid == source.path) }

    private func offersOfPortals() throws(ConnectionFailure) -> [StorageOffer] {
        let initiator = ISCSIInitiator(source: source, interface: .trial, settings: settings)
        func logOut() {
            // The next search ends a session that stays.
            for session in initiator.sessions { do throws(ConnectionFailure) { try initiator.logOut(session) } catch { continue } }
        }
        logOut()
        defer { logOut() }
        var paths: [SCSIPath] = []
        for host in source.hosts {
            let portal = try ISCSIPortal(host).resolved()
            let refusal = try initiator.logIn(at: portal)
            let sessions = initiator.sessions.filter { $0.portal == portal }
            for session in sessions { session.scan(settings) }
            let numbers = sessions.map(\.number)
            let found = SCSIPath.all(settings).filter { isWanted($0) && numbers.contains($0.session ?? -1) }
            if found.isEmpty, let refusal { throw refusal }
            if found.isEmpty, !source.path.isEmpty { throw ConnectionFailure(fault: .notFound, detail: portal.text) }
            paths += found
        }
        return describe(paths)
    }

    private func describe(_ paths: [SCSIPath]) -> [StorageOffer] {
        Dictionary(grouping: paths, by: \.wwid).values.map { offer(through: $0) }.sorted { $0.address < $1.address }
    }

    /// Reads through the paths themselves, because a multipath device could wait for ever.
    private func offer(through paths: [SCSIPath]) -> StorageOffer {
        let first = paths[0]
        var offer = StorageOffer(
            address: "san:\(first.wwid)", location: first.wwid, detail: first.model, capacity: Mebibytes(Int(first.bytes >> 20)),
            paths: paths.count, caveats: [.fullCopies, .fullReads])
        if paths.count == 1 { offer.caveats.append(.onePath) }
        for path in paths where offer.content == .unknown {
            let metadata = LUNMetadata(device: "\(settings.devices)/\(path.block)", pool: pool, settings: settings)
            let content: LUNMetadata.Content
            // The path to a passive controller cannot be read.
            do throws(StorageStop) { content = try metadata.content() } catch { continue }
            switch content {
            case .blank: offer.content = path.isInUse(settings) ? .foreign : .free
            case .foreign(let signature):
                offer.content = .foreign
                offer.detail = signature
            case .repository(let group):
                offer.content = group.owner == pool ? .thisPool : .otherPool
                if group.owner != pool { offer.detail = group.owner.description }
            }
        }
        return offer
    }
}
