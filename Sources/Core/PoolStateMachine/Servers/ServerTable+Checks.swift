import MachineLifecycle
package import PoolModel

// Finds servers, and checks what they report.
extension ServerTable {
    // MARK: Looking

    /// The servers that were not removed, by number.
    var active: [Server] {
        // Sorting the numbers is faster than sorting the servers, which are large.
        all.keys.sorted().compactMap { id in all[id].flatMap { $0.isRemoved ? nil : $0 } }
    }

    /// The server with this name that was not removed.
    func server(named name: ServerName) -> Server? { all.values.first { $0.name == name && !$0.isRemoved } }

    func number(of reference: MemberReference) throws(Refused) -> ServerID {
        switch reference {
        case .numbered(let id): return id
        case .named(let name):
            guard let server = server(named: name) else {
                throw Refused(.serverNotFound, .noSuchServer(server: name))
            }
            return server.id
        }
    }

    /// The server that a request names. Nil if it does not exist or was removed.
    func member(_ reference: MemberReference) -> Server? {
        switch reference {
        case .numbered(let id): all[id].flatMap { $0.isRemoved ? nil : $0 }
        case .named(let name): server(named: name)
        }
    }

    func activeServer(_ id: ServerID) throws(Refused) -> Server {
        guard let server = all[id], !server.isRemoved else {
            throw Refused(.serverNotFound, .serverIsGone)
        }
        return server
    }

    /// Returns the server if `session` is its current session and open. Reports from any other session are refused.
    func server(_ id: ServerID, in session: SessionNumber) throws(Refused) -> Server {
        let server = try activeServer(id)
        guard server.session == session, server.isSessionOpen else {
            throw Refused(.staleSession, .reportOfEarlierSession(server: server.name))
        }
        return server
    }

    /// The servers that see a repository, by number. It also counts what unreachable servers saw last.
    func servers(seeing repository: Repository) -> [Server] {
        active.filter { $0.sees(repository.place.identity) }
    }

    /// The declaration that names this boot. Nil if there is none.
    ///
    /// It also finds the declaration of a removed server, which may have joined again under another number without a reboot.
    func death(ofBoot boot: UniqueIdentifier) -> DeathDeclaration? {
        all.values.first { $0.death?.boot == boot }?.death
    }

    /// The unmanaged domains of a machine, as last reported, by server number.
    func sightings(of machine: VirtualMachineID) -> [MachineSighting] {
        (unmanagedDomainServers[machine] ?? []).compactMap { id in
            guard let server = all[id], let unmanagedDomain = server.unmanagedDomains.first(where: { $0.machine == machine }) else {
                return nil
            }
            return MachineSighting(server: id, name: server.name, domain: unmanagedDomain.domain)
        }
    }

    /// The servers that a request prefers: sorted, without duplicates.
    func preferred(_ preferred: [MemberReference]) throws(Refused) -> [ServerID] {
        guard preferred.count <= PoolLimits.servers else {
            throw Refused(.invalidValue, .tooManyPreferredServers(limit: PoolLimits.servers))
        }
        var found: Set<ServerID> = []
        for reference in preferred {
            let id = try number(of: reference)
            if let server = all[id], server.isRemoved {
                throw Refused(.serverNotFound, .preferredServerRemoved(server: server.name))
            }
            found.insert(try host(.numbered(try activeServer(id).id)).id)
        }
        return found.sorted()
    }

    /// The server that a request names as a place for a virtual machine.
    func host(_ reference: MemberReference) throws(Refused) -> Server {
        let server = try existing(reference)
        guard !server.isWitness else { throw Refused(.invalidValue, .serverIsWitness(server: server.name)) }
        return server
    }

    /// The server that a request names. It was not removed.
    func existing(_ reference: MemberReference) throws(Refused) -> Server { try activeServer(try number(of: reference)) }

    // MARK: Checks

    /// Checks the HELLO of an agent.
    ///
    /// - Returns: the server as it is now. Nil if the HELLO was applied before.
    func admit(_ hello: ServerHello, formatVersion: Int) throws(Refused) -> Server? {
        let server = try activeServer(hello.server)
        guard server.storage == hello.storage, !server.mustJoinAgain else {
            throw Refused(.serverStorageChanged, .dataDirectoryChanged(server: server.name))
        }
        guard server.mayRun(on: hello.hardware) else {
            throw Refused(.serverHardwareChanged, server.refusal(ofHardware: hello.hardware))
        }
        if server.run == hello.run, server.session == hello.session, server.isSessionOpen { return nil }
        guard death(ofBoot: hello.boot) == nil else { throw Refused(.serverDeclaredDead, server.refusalOfDeadBoot) }
        // The agent was replaced by an older one while the format was raised. It ends when it applies that entry.
        guard hello.formatVersion >= formatVersion else { throw Refused.unsupported(format: formatVersion, by: [server]) }
        guard hello.session == server.session.next else {
            throw Refused(.staleSession, .helloOutdated(server: server.name))
        }
        try checkFacts(hello.facts, agentVersion: hello.agentVersion)
        try checkUnmanagedDomains(hello.unmanagedDomains)
        if let addresses = hello.addresses { try check(addresses) }
        return server
    }

    /// Limits the facts that a server reports. All servers store them, and must not run out of memory.
    func checkFacts(_ facts: ServerFacts, agentVersion: String = "") throws(Refused) {
        let names =
            facts.cards.map(\.name) + facts.bridges.flatMap { [$0.name] + $0.cards } + [facts.hypervisor, agentVersion]
            + facts.storageRoots.compactMap(\.identity)
        let paths = facts.storageRoots.map(\.path)
        guard
            facts.cards.count <= PoolLimits.cards, facts.bridges.count <= PoolLimits.bridges, paths.count <= PoolLimits.storageRoots,
            facts.bridges.allSatisfy({ $0.cards.count <= PoolLimits.cards }),
            names.allSatisfy({ $0.utf8.count <= PoolLimits.factBytes }), paths.allSatisfy({ $0.utf8.count <= PoolLimits.pathBytes }),
            facts.repositories.count <= PoolLimits.repositories
        else {
            throw Refused(
                .invalidValue,
                .tooManyServerDevices(
                    cards: PoolLimits.cards, bridges: PoolLimits.bridges, storageRoots: PoolLimits.storageRoots,
                    nameBytes: PoolLimits.factBytes))
        }
        guard facts.failedChecks.isWellFormed else {
            throw Refused(.invalidValue, .failedChecksInvalid)
        }
        guard facts.listedBytes <= PoolLimits.factsBytes else {
            throw Refused(.invalidValue, .factsTooLarge(bytes: facts.listedBytes, limit: PoolLimits.factsBytes))
        }
    }

    func checkJoiner(_ joiner: NewServer) throws(Refused) {
        let active = self.active
        guard !active.contains(where: { $0.name == joiner.name }) else {
            throw Refused(.serverNameTaken, .serverExists(server: joiner.name))
        }
        if let taken = active.first(where: { $0.peerAddress == joiner.peerAddress || $0.apiAddress == joiner.apiAddress }) {
            let (address, option) = taken.peerAddress == joiner.peerAddress ? (taken.peerAddress, "address") : (taken.apiAddress, "query")
            throw Refused(.serverNameTaken, .serverAddressTaken(server: taken.name, address: address, option: option))
        }
        if let known = active.first(where: { $0.storage == joiner.storage || $0.key == joiner.key }) {
            throw Refused(.serverNameTaken, .dataDirectoryTaken(server: known.name))
        }
        guard active.count < PoolLimits.servers else {
            throw Refused(.tooManyServers, .serverLimitReached(limit: PoolLimits.servers))
        }
        try check(ServerAddresses(peer: joiner.peerAddress, query: joiner.apiAddress))
    }

    func check(_ addresses: ServerAddresses) throws(Refused) {
        for address in [addresses.peer, addresses.query] {
            guard (3...PoolLimits.addressBytes).contains(address.utf8.count), address.utf8.allSatisfy({ $0 > 32 && $0 < 127 }) else {
                throw Refused(.invalidValue, .serverAddressInvalid(address: address.prefix(64)))
            }
        }
    }

    /// Refuses to remove a server that has machines or unmanaged domains.
    func requireNoDomains(on server: Server, _ machines: MachineTable) throws(Refused) {
        let view = directory[server.id]
        let bound = machines.on(server.id)
        guard bound.isEmpty else {
            let names = bound.prefix(5).compactMap { machines[$0]?.name.text }
            let first = names.first ?? "NAME"
            let advice = Message.migrateOrStopFirst(vm: first)
            throw Refused(
                .serverInUse,
                .serverHasMachines(
                    server: server.name, count: bound.count, vms: names, rest: max(0, bound.count - 5),
                    remedy: view.isHeard ? advice : view.silenceAndRemedy))
        }
        if let unmanagedDomain = server.unmanagedDomains.first {
            let advice =
                view.isHeard
                ? .shutDownUnmanagedDomain(domain: unmanagedDomain.domain) : view.silenceAndRemedyOfUnmanagedDomain
            throw Refused(
                .serverInUse,
                .serverHasUnmanagedDomain(
                    server: server.name, vm: machines[unmanagedDomain.machine]?.name.text ?? "?", domain: unmanagedDomain.domain,
                    remedy: advice))
        }
    }

    func checkUnmanagedDomains(_ unmanagedDomains: [UnmanagedDomain]) throws(Refused) {
        guard unmanagedDomains.count <= PoolLimits.machines, Self.areInOrder(unmanagedDomains) else {
            throw Refused(
                .invalidValue, .unmanagedDomainsInvalid(tooMany: unmanagedDomains.count > PoolLimits.machines, limit: PoolLimits.machines))
        }
    }

    /// Whether each machine is listed once, and the machines are in the order of their numbers.
    static func areInOrder(_ unmanagedDomains: [UnmanagedDomain]) -> Bool {
        zip(unmanagedDomains, unmanagedDomains.dropFirst()).allSatisfy { $0.machine < $1.machine }
    }

    /// Merges two reports. If both list a machine, the newer report counts.
    static func merged(_ former: [UnmanagedDomain], _ newer: [UnmanagedDomain]) -> [UnmanagedDomain] {
        let named = Set(newer.map(\.machine))
        return (newer + former.filter { !named.contains($0.machine) }).sorted { $0.machine < $1.machine }
    }
}

extension Server {
    /// The server's last report about a repository. Nil if it does not see the repository.
    package func sighting(of identity: UniqueIdentifier) -> RepositorySighting? {
        let sightings = facts?.repositories ?? []
        // They are sorted by identity, so a binary search works.
        var (low, high) = (0, sightings.count)
        while low < high {
            let middle = (low + high) / 2
            if sightings[middle].identity < identity { low = middle + 1 } else { high = middle }
        }
        return low < sightings.count && sightings[low].identity == identity ? sightings[low] : nil
    }

    /// An old copy does not count.
    package func sees(_ identity: UniqueIdentifier) -> Bool { sighting(of: identity) != nil && oldCopy(of: identity) == nil }
}
