package import APIDocuments
package import PoolModel
package import PoolRequests
package import PoolStateMachine

extension MachineProtectionDocument {
    package init(_ machine: VirtualMachine, waitsForDisks: Bool, _ state: PoolView) {
        let status =
            switch machine.placement?.protection {
            case .on?: waitsForDisks || state.awaitsSpare(machine) ? "unprotected" : "protected"
            case .wanted?: "pending"
            case .off?: "unprotected"
            case nil: "not-running"
            }
        self.init(setting: machine.protection.rawValue, status: status)
        if machine.isProtected, status == "unprotected" { keepsLease = true }
    }

    /// With the reason, which depends on other objects and takes time to find.
    package init(explaining machine: VirtualMachine, _ state: PoolView) {
        let lost = state.awaitedRepositories(of: machine).first.flatMap { state.repository($0) }
        self.init(machine, waitsForDisks: lost != nil, state)
        let obstacle = (lost.map { Message.machineWaitsForDisks(repository: $0.name) } ?? state.obstacleToProtection(of: machine))?.shown
        (reason, remedy) = (obstacle?.sentence, obstacle?.remedy)
    }
}

extension ServerLeaseDocument {
    init?(_ server: Server, _ state: PoolView) {
        let lease = server.lease
        guard !server.isWitness, state.leaseTerms != nil || lease.fence != nil else { return nil }
        self.init(holder: lease.holder.state.rawValue, protectedMachines: state.countProtected(on: server.id))
        renewal = lease.renewal?.rawValue
        order = lease.order?.rawValue
        fenced = lease.fence?.cause.rawValue
        let obstacle = state.faultOfProtection(on: server)?.shown
        (reason, remedy) = (obstacle?.sentence, obstacle?.remedy)
    }
}

extension PoolView {
    /// The reason why a working server cannot protect machines although the pool can.
    func faultOfProtection(on server: Server) -> Message? {
        guard server.roles.contains(.virtualMachine), server.isSessionOpen, server.isReachable, obstacleToProtection == nil else {
            return nil
        }
        return obstacleToProtection(on: server)
    }
}

extension AvailabilityDocument {
    init(_ state: PoolView) {
        let obstacle = (state.obstacleToProtection ?? state.obstacleToFencing)?.shown
        let servers = state.activeServers.map(\.id)
        let protected = servers.reduce(0) { $0 + state.countSafe(on: $1) }
        self.init(
            status: obstacle == nil ? "on" : state.settings.availability.isOn ? "unavailable" : "off", protectedMachines: protected,
            unprotectedMachines: state.storedMachines.count { $0.machine.placement != nil } - protected)
        (reason, remedy) = (obstacle?.sentence, obstacle?.remedy)
    }
}

extension AvailabilitySettingsDocument {
    init(_ state: PoolView) {
        let settings = state.settings.availability
        let choice =
            switch (settings.slotChoice, settings.slots) {
            case (.none, _): "none"
            case (.named, .repository(let place)?): state.repositories.first { $0.place == place }?.name.text ?? place.location
            case (.named, .device(let path, _)?): path
            case (.automatic, _), (.named, nil): "auto"
            }
        self.init(
            isEnabled: settings.isOn, leaseSeconds: settings.leaseMilliseconds / 1_000, slots: choice, slotsPath: settings.slots?.path)
    }
}

/// Checks the values of requests about protection.
package enum ProtectionReading {
    package static func wish(_ word: String?) throws(APIRefusal) -> ProtectionWish? {
        guard let word else { return nil }
        guard let wish = ProtectionWish(rawValue: word) else { throw .badField("protect", word, expected: "`on`, `off` or `auto`") }
        return wish
    }

    package static func change(_ wanted: ChangeAvailabilityRequest?) throws(APIRefusal) -> AvailabilityChange? {
        guard let wanted else { return nil }
        if let seconds = wanted.leaseSeconds {
            try RequestValues.check(
                seconds, "length of a lease", LeaseProfile.range.lowerBound / 1_000...LeaseProfile.range.upperBound / 1_000, unit: "s")
        }
        return AvailabilityChange(
            isOn: wanted.isEnabled, leaseMilliseconds: wanted.leaseSeconds.map { $0 * 1_000 }, slots: try slots(wanted.slots))
    }

    private static func slots(_ text: String?) throws(APIRefusal) -> AvailabilityChange.Slots? {
        guard let text else { return nil }
        if text == "auto" { return .automatic }
        if text == "none" { return .withoutSlots }
        if let name = RepositoryName(text) { return .repository(.named(name)) }
        guard StoragePath.isBelow(text, "/dev"), text.utf8.count <= PoolLimits.pathBytes else {
            throw .badField("slots", text, expected: "`auto`, `none`, the name of a repository, or the path of a device below /dev")
        }
        return .device(text)
    }
}
