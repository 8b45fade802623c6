import PoolModel
import SwiftProtobuf

extension WireField {
    /// Reads the stable word of an enum.
    static func choice<Value: RawRepresentable<String>>(_ word: String, _ what: String) throws(WireError) -> Value {
        guard let value = Value(rawValue: word) else { throw .unknown(what) }
        return value
    }
}

extension WireAvailability {
    init(_ settings: AvailabilitySettings) {
        self.init()
        isOn = settings.isOn
        leaseMilliseconds = Int64(settings.leaseMilliseconds)
        slotChoice = settings.slotChoice.rawValue
        termsChangedAt = settings.termsChangedAt.number
        switch settings.slots {
        case .repository(let place)?: repository = WireRepositoryPlace(place)
        case .device(let path, let identity)?: device = .with { ($0.path, $0.identity) = (path, identity) }
        case nil: break
        }
    }

    func model() throws(WireError) -> AvailabilitySettings {
        var settings = AvailabilitySettings()
        (settings.isOn, settings.termsChangedAt) = (isOn, LogIndex(termsChangedAt))
        settings.leaseMilliseconds = try WireField.amount(leaseMilliseconds, "availability.lease_milliseconds")
        guard LeaseProfile.range.contains(settings.leaseMilliseconds) else { throw .outOfRange("availability.lease_milliseconds") }
        settings.slotChoice = try WireField.choice(slotChoice, "availability.slot_choice")
        switch slots {
        case .repository(let place)?: settings.slots = .repository(try place.model())
        case .device(let device)?: settings.slots = .device(path: device.path, identity: device.identity)
        case nil: break
        }
        return settings
    }
}

extension WireAvailabilityChange {
    init(_ change: AvailabilityChange) {
        self.init()
        if let wanted = change.isOn { isOn = wanted }
        if let length = change.leaseMilliseconds { leaseMilliseconds = Int64(length) }
        switch change.slots {
        case .automatic?: automatic = true
        case .repository(let reference)?: repository = WireField.text(reference)
        case .device(let path)?: device = path
        case .withoutSlots?: withoutSlots = true
        case nil: break
        }
    }

    func model() throws(WireError) -> AvailabilityChange {
        let place: AvailabilityChange.Slots? =
            switch slots {
            case .automatic?: .automatic
            case .repository(let text)?: .repository(try WireField.repository(text))
            case .device(let path)?: .device(path)
            case .withoutSlots?: .withoutSlots
            case nil: nil
            }
        return AvailabilityChange(
            isOn: hasIsOn ? isOn : nil,
            leaseMilliseconds: hasLeaseMilliseconds ? try WireField.amount(leaseMilliseconds, "availability.lease_milliseconds") : nil,
            slots: place)
    }
}

extension WireHolderReport {
    init(_ report: HolderReport) {
        self.init()
        state = report.state.rawValue
        seesSlots = report.seesSlots
        asOf = report.asOf.number
        isFrozen = report.isFrozen
        freezeCount = report.freezeCount
    }

    func model() throws(WireError) -> HolderReport {
        HolderReport(
            state: try WireField.choice(state, "holder.state"), seesSlots: seesSlots, asOf: LogIndex(asOf), isFrozen: isFrozen,
            freezeCount: freezeCount)
    }
}

extension WireLeaseReported {
    init(_ server: ServerID, _ session: SessionNumber, _ report: LeaseReport) {
        self.init()
        (self.server, self.session) = (server.number, session.number)
        switch report {
        case .holder(let found): holder = WireHolderReport(found)
        case .renewal(let way): renewal = way.rawValue
        case .ordered(let cause): ordered = cause.rawValue
        case .fenced(let cause): fenced = cause.rawValue
        }
    }

    func model() throws(WireError) -> PoolCommand {
        let found: LeaseReport
        switch report {
        case .holder(let holder)?: found = .holder(try holder.model())
        case .renewal(let word)?: found = .renewal(try WireField.choice(word, "lease.renewal"))
        case .ordered(let word)?: found = .ordered(try WireField.choice(word, "lease.ordered"))
        case .fenced(let word)?: found = .fenced(try WireField.choice(word, "lease.fenced"))
        case nil: throw .unknown("lease.report")
        }
        return .lease(server: try WireField.server(server, "lease.server"), session: SessionNumber(session), found)
    }
}

extension WireServerLease {
    init(_ lease: ServerLease) {
        self.init()
        if let number = lease.slot { slot = Int64(number) }
        holder = WireHolderReport(lease.holder)
        if let way = lease.renewal { renewal = way.rawValue }
        if let cause = lease.order { order = cause.rawValue }
        guard let known = lease.fence else { return }
        fence = .with {
            $0.boot = WireUuid(known.boot)
            $0.session = known.session.number
            $0.cause = known.cause.rawValue
            $0.ended = known.ended.map { WireEndedPlacement($0) }
        }
    }

    func model() throws(WireError) -> ServerLease {
        var lease = ServerLease()
        guard (0..<Int64(PoolLimits.servers)).contains(slot) else { throw .outOfRange("lease.slot") }
        if hasSlot { lease.slot = Int(slot) }
        lease.holder = try holder.model()
        if hasRenewal { lease.renewal = try WireField.choice(renewal, "lease.renewal") as LeaseRenewal }
        if hasOrder { lease.order = try WireField.choice(order, "lease.order") as FenceCause }
        guard hasFence else { return lease }
        lease.fence = ServerFence(
            boot: fence.boot.model, session: SessionNumber(fence.session), cause: try WireField.choice(fence.cause, "lease.fence.cause"),
            ended: fence.ended.map(\.model))
        return lease
    }
}
