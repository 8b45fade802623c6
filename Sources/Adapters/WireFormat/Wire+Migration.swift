import PoolModel

extension WireMigrateMachine {
    init(_ wish: MigrationRequest) {
        self.init()
        if let target = wish.target { self.target = WireField.text(target) }
        if let bandwidth = wish.bandwidth { self.bandwidth = Int64(bandwidth) }
        if let repository = wish.repository { self.repository = WireField.text(repository) }
        if let limit = wish.pauseLimit { pauseLimit = WirePauseLimit(limit) }
    }

    func model() throws(WireError) -> MigrationRequest {
        var wish: MigrationRequest = MigrationRequest(
            to: hasTarget ? try WireField.member(target) : nil,
            bandwidth: hasBandwidth ? try WireField.amount(bandwidth, "migrate_machine.bandwidth") : nil,
            repository: hasRepository ? try WireField.repository(repository) : nil)
        if hasPauseLimit { wish.pauseLimit = try pauseLimit.model() }
        return wish
    }
}

extension WirePauseLimit {
    init(_ limit: PauseLimit) {
        self.init()
        switch limit {
        case .requested(let milliseconds): requestedMilliseconds = Int64(milliseconds)
        case .automatic: automatic = true
        }
    }

    func model() throws(WireError) -> PauseLimit {
        switch limit {
        case .requestedMilliseconds(let milliseconds): .requested(milliseconds: try WireField.amount(milliseconds, "pause_limit"))
        case .automatic: .automatic
        case nil: throw .unknown("pause_limit.limit")
        }
    }
}

extension WireGuestPause {
    init(_ pause: GuestPause) {
        self.init()
        milliseconds = Int64(pause.milliseconds)
        slowedMilliseconds = Int64(pause.slowedMilliseconds)
        slowedToPercent = Int64(pause.slowedToPercent)
    }

    func model() throws(WireError) -> GuestPause {
        guard GuestPause.times.contains(Int(milliseconds)), GuestPause.times.contains(Int(slowedMilliseconds)),
            GuestPause.percentages.contains(Int(slowedToPercent))
        else { throw .outOfRange("guest_pause") }
        return GuestPause(.milliseconds(milliseconds), slowedFor: .milliseconds(slowedMilliseconds), toPercent: Int(slowedToPercent))
    }
}

extension WireMigrationReported {
    init(_ machine: VirtualMachineID, _ server: ServerID, _ session: SessionNumber, _ epoch: PlacementEpoch, _ word: MigrationReport) {
        self.init()
        self.machine = machine.number
        self.server = server.number
        self.session = session.number
        self.epoch = epoch.number
        switch word {
        case .received: received = true
        case .failed(let cause): failed = WireMessage(cause)
        }
    }

    func reportModel() throws(WireError) -> MigrationReport {
        switch word {
        case .received: .received
        case .failed(let cause): .failed(cause: try cause.model())
        case nil: throw .unknown("migration_reported.word")
        }
    }
}

extension WireLeftoverGone {
    init(_ machine: VirtualMachineID, _ server: ServerID, _ session: SessionNumber, _ epoch: PlacementEpoch) {
        self.init()
        self.machine = machine.number
        self.server = server.number
        self.session = session.number
        self.epoch = epoch.number
    }
}

extension WireMigration {
    init(_ migration: MachineMigration) {
        self.init()
        target = migration.target.number
        session = migration.session.number
        epoch = migration.epoch.number
        isLive = migration.isLive
        if let bandwidth = migration.bandwidth { self.bandwidth = Int64(bandwidth) }
        if let limit = migration.pauseLimit { pauseLimit = WirePauseLimit(limit) }
    }

    func model() throws(WireError) -> MachineMigration {
        MachineMigration(
            target: try WireField.server(target, "migration.target"), session: SessionNumber(session), epoch: PlacementEpoch(epoch),
            isLive: isLive, bandwidth: try knownBandwidth(), pauseLimit: hasPauseLimit ? try pauseLimit.model() : nil)
    }
}

extension WireMigration {
    private func knownBandwidth() throws(WireError) -> Int? {
        guard hasBandwidth else { return nil }
        guard (1...Int64(MigrationRequest.mostBandwidth)).contains(bandwidth) else { throw .outOfRange("migration.bandwidth") }
        return Int(bandwidth)
    }
}

extension WireLeftover {
    init(_ leftover: MachineLeftover) {
        self.init()
        server = leftover.server.number
        epoch = leftover.epoch.number
        memoryMebibytes = Int64(leftover.memory.count)
    }

    func model() throws(WireError) -> MachineLeftover {
        MachineLeftover(
            server: try WireField.server(server, "leftover.server"), epoch: PlacementEpoch(epoch),
            memory: Mebibytes(try WireField.amount(memoryMebibytes, "leftover.memory")))
    }
}
