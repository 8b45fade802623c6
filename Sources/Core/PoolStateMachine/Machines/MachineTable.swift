import Placement
package import PoolModel

/// The pool's virtual machines, with indexes of their names and places, and the reservations on each server.
///
/// Machines change only through this table. It compares each machine before and after a change, and updates its indexes. No other code has
/// to do that.
package struct MachineTable: Sendable {
    private var machines: [VirtualMachineID: StoredMachine] = [:]

    private var byName: [VirtualMachineName: VirtualMachineID] = [:]
    private var byKeptName: [VirtualMachineName: VirtualMachineID] = [:]
    private var byUUID: [UniqueIdentifier: VirtualMachineID] = [:]
    /// Only machines that have another name in their configuration than in the pool.
    private var byConfiguredName: [String: Set<VirtualMachineID>] = [:]
    private var byServer: [ServerID: Set<VirtualMachineID>] = [:]
    /// The machines that are migrating to a server, by that server.
    private var byTarget: [ServerID: Set<VirtualMachineID>] = [:]
    private var byGroup: [GroupID: Set<VirtualMachineID>] = [:]
    private var byLeftover: [ServerID: Set<VirtualMachineID>] = [:]
    /// Machines without a domain whose memory is in a saved state.
    private var withSavedStates: Set<VirtualMachineID> = []
    /// The machines that wait for an automatic start, and those whose automatic start is under way, by their start order.
    private(set) var awaited: [Int: Set<VirtualMachineID>] = [:]
    /// Those of them that are off.
    package private(set) var startQueues: [Int: StartQueue] = [:]
    /// The machines whose automatic start is under way, by server.
    private var starting: [ServerID: Set<VirtualMachineID>] = [:]
    private var disks = DiskIndex()
    /// By the MAC addresses in the configurations.
    private var byAddress: [UInt64: Set<VirtualMachineID>] = [:]
    private var reserved: [ServerID: ServerReservations] = [:]
    /// The size of all tags, in bytes of keys and values.
    var tagBytes = 0
    private(set) var tagCount = 0
    private(set) var addresses = AddressIndex()
    /// The size of all vm.cfg texts and cloud-init settings, in bytes.
    private(set) var configurationBytes = 0
    var ruleIndex = RuleIndex()
    private var byTenant: [Tenant: Usage] = [:]
    private(set) var claims = DiskClaimTable()
    private(set) var nextNumber: UInt64 = 1
    /// The counter of the MAC address that the pool gave out last (`AddressCounter`).
    var lastAddress: UInt64 = 0
    /// The machines with a saved change that the present entry has stored. Empty between two entries (`NextStartKeeper`).
    var touchedWithNextStart: Set<VirtualMachineID> = []
    /// Empty between two entries.
    var releasedDisks: [ReleasedDisk] = []
    /// Empty between two entries.
    var generationIDs = GenerationIDs()
    /// Empty between two entries.
    var openings: [WriteRecords.Opening] = []

    /// The parts of the pool's limits that the machines of one tenant use.
    struct Usage: Equatable {
        var machines = 0
        var configurationBytes = 0
        var tagBytes = 0
    }

    init() {}

    init(restoring parts: PoolStateParts, _ servers: ServerTable) throws(PoolStateRestoringError) {
        (nextNumber, lastAddress) = (parts.nextMachine, parts.lastAddress)
        addresses = AddressIndex(released: parts.releasedAddresses)
        // The rules come first, because each placed machine is added to the members of its rules.
        for rule in parts.rules { ruleIndex.add(rule, placed: []) }
        for var machine in parts.machines {
            guard machines[machine.id] == nil, named(machine.name) == nil, withUUID(machine.uuid) == nil, machine.id.number < nextNumber
            else {
                throw PoolStateRestoringError(message: "The record of virtual machine \(machine.name) is invalid or appears twice.")
            }
            machine.tagDigest = machine.tags.reduce(0) { $0 &+ Self.digest(of: $1.key, $1.value) }
            try checkServers(of: machine, servers)
            insert(machine)
            addresses.replace([], by: machine.reserved.heldAddresses, of: machine.id)
        }
        for (machine, known) in parts.storage.claims { claims.set(known, of: machine) }
    }

    // MARK: Looking

    package var count: Int { machines.count }
    package var isEmpty: Bool { machines.isEmpty }
    package var keys: Dictionary<VirtualMachineID, StoredMachine>.Keys { machines.keys }
    package var stored: Dictionary<VirtualMachineID, StoredMachine>.Values { machines.values }
    /// Copies of all machines, in the order of `keys`.
    package var values: [VirtualMachine] { stored.map(\.machine) }

    func stored(_ id: VirtualMachineID) -> StoredMachine? { machines[id] }
    func named(_ name: VirtualMachineName) -> VirtualMachineID? { byName[name] }
    func keeping(_ name: VirtualMachineName) -> VirtualMachineID? { byKeptName[name] }
    func withUUID(_ uuid: UniqueIdentifier) -> VirtualMachineID? { byUUID[uuid] }
    func configured(as name: String) -> [VirtualMachineID] { (byConfiguredName[name] ?? []).sorted() }
    func on(_ server: ServerID) -> [VirtualMachineID] { (byServer[server] ?? []).sorted() }
    func coming(to server: ServerID) -> [VirtualMachineID] { (byTarget[server] ?? []).sorted() }
    func of(_ group: GroupID) -> [VirtualMachineID] { (byGroup[group] ?? []).sorted() }
    func leavingLeftovers(on server: ServerID) -> [VirtualMachineID] { (byLeftover[server] ?? []).sorted() }
    /// The machines that are migrating to each server, in no order.
    var targets: [ServerID: Set<VirtualMachineID>] { byTarget }
    var withSavedState: [VirtualMachineID] { withSavedStates.sorted() }
    /// The automatic starts that are under way on a server: those within their time limit, by number, and whether there are others.
    package func automaticStarts(on server: ServerID) -> (timely: [VirtualMachineID], hasOverdue: Bool) {
        let all = starting[server] ?? []
        let timely = all.filter { machines[$0]?.machine.awaitedStart?.isOverdue == false }.sorted()
        return (timely, timely.count < all.count)
    }
    /// Whether a machine passes the test whose automatic start is under way in this start order.
    package func isStarting(in order: Int, where test: (VirtualMachine) -> Bool) -> Bool {
        starting.values.joined().contains { id in self[id].map { $0.awaitedOrder == order && test($0) } ?? false }
    }
    /// The machines, running or not, whose access to a disk with this path excludes `disk`, by number.
    package func conflicting(with disk: MachineDisk) -> [VirtualMachineID] { disks.machines(excluding: disk) }
    package func withAddress(_ address: UInt64) -> [VirtualMachineID] { (byAddress[address] ?? []).sorted() }
    func reservations(on server: ServerID) -> ServerReservations { reserved[server] ?? ServerReservations() }

    func usage(of tenant: Tenant?) -> Usage { tenant.flatMap { byTenant[$0] } ?? Usage() }

    // MARK: Changing

    package subscript(id: VirtualMachineID) -> VirtualMachine? { machines[id]?.machine }

    /// Stores a changed machine, and updates every index.
    ///
    /// - Precondition: the machine exists. Its name, UUID and tags have not changed.
    mutating func replace(_ machine: VirtualMachine) {
        var machine = machine
        if case .off = machine.phase, let kept = machine.keptName {
            byKeptName[kept] = nil
            machine.keptName = nil
        }
        guard let former = machines.updateValue(StoredMachine(machine), forKey: machine.id)?.machine else {
            preconditionFailure("virtual machine \(machine.id) does not exist")
        }
        if machine.nextStart != nil { touchedWithNextStart.insert(machine.id) }
        releasedDisks += ReleasedDisk.all(of: former, keeping: machine.requirements.disks)
        generationIDs.note(machine, after: former)
        openings += WriteRecords.openings(of: machine, after: former, claims)
        configurationBytes += machine.textBytes - former.textBytes
        if former.owner != machine.owner || former.group != machine.group {
            account(for: former, -1)
            account(for: machine, 1)
        } else if let tenant = Tenant(owner: machine.owner, group: machine.group) {
            byTenant[tenant]?.configurationBytes += machine.textBytes - former.textBytes
        }
        follow(machine, from: IndexedFields(former))
    }

    /// Stores a machine with a new version, if the machine has changed.
    mutating func store(_ machine: VirtualMachine, at index: LogIndex) {
        guard self[machine.id] != machine else { return }
        var changed = machine
        changed.changedAt = index
        replace(changed)
        claims.follow(changed)
    }

    /// - Precondition: the machine has the number `nextNumber`. No machine has its name or UUID.
    mutating func create(_ machine: VirtualMachine) {
        nextNumber += 1
        insert(machine)
        addresses.replace([], by: machine.reserved.heldAddresses, of: machine.id)
    }

    mutating func delete(_ id: VirtualMachineID) {
        if let machine = self[id] { releasedDisks += ReleasedDisk.all(of: machine, keeping: []) }
        addresses.replace(self[id]?.reserved.heldAddresses ?? [], by: [], of: id)
        remove(id)
        claims.set([], of: id)
    }

    mutating func merge(_ reported: [DiskClaim], of id: VirtualMachineID) { claims.merge(reported, of: id) }

    /// Gives a machine a new version.
    mutating func touch(_ id: VirtualMachineID, at index: LogIndex) { _ = inPlace(id) { $0.changedAt = index } }

    mutating func setGenerationID(_ generationID: UniqueIdentifier, of id: VirtualMachineID, at index: LogIndex) {
        _ = inPlace(id) { $0.generationID = generationID }
        touch(id, at: index)
    }

    /// Gives the machine a new version if the authors differ. No index depends on them.
    mutating func setAuthors(_ authors: SettingAuthors, of id: VirtualMachineID, at index: LogIndex) {
        guard machines[id]?.machine.authors != authors else { return }
        _ = inPlace(id) { $0.authors = authors }
        touch(id, at: index)
    }

    /// Changes the protection of a placed machine, and gives it a new version. No index depends on the protection.
    mutating func setProtection(_ protection: PlacementProtection, of id: VirtualMachineID, at index: LogIndex) {
        let hasNextStart = inPlace(id) { machine -> Bool in
            machine.placement?.protection = protection
            machine.changedAt = index
            return machine.nextStart != nil
        }
        if hasNextStart == true { touchedWithNextStart.insert(id) }
    }

    /// - Precondition: no machine has its number, name or UUID.
    private mutating func insert(_ machine: VirtualMachine) {
        precondition(machines[machine.id] == nil && byName[machine.name] == nil && byUUID[machine.uuid] == nil)
        byName[machine.name] = machine.id
        if let kept = machine.keptName { byKeptName[kept] = machine.id }
        byUUID[machine.uuid] = machine.id
        if let name = machine.configuredName { byConfiguredName[name, default: []].insert(machine.id) }
        tagCount += machine.tags.count
        tagBytes += Self.bytes(of: machine.tags)
        configurationBytes += machine.textBytes
        machines[machine.id] = StoredMachine(machine)
        account(for: machine, 1)
        follow(machine, from: nil)
    }

    private mutating func remove(_ id: VirtualMachineID) {
        guard let machine = self[id] else { return }
        release(IndexedFields(machine), machine)
        account(for: machine, -1)
        machines[id] = nil
        byName[machine.name] = nil
        if let kept = machine.keptName { byKeptName[kept] = nil }
        byUUID[machine.uuid] = nil
        if let name = machine.configuredName { byConfiguredName.remove(id, at: name) }
        tagCount -= machine.tags.count
        tagBytes -= Self.bytes(of: machine.tags)
        configurationBytes -= machine.textBytes
    }

    /// - Precondition: no machine has the new name.
    mutating func rename(_ id: VirtualMachineID, to name: VirtualMachineName) {
        guard var machine = self[id] else { return }
        remove(id)
        machine.rename(to: name)
        insert(machine)
    }

    /// Sets or deletes one tag in place, because a machine can have tens of thousands. The machine gets a new version.
    mutating func setTag(_ key: TagKey, to value: String?, of id: VirtualMachineID, at index: LogIndex) {
        let found = inPlace(id) { machine in
            machine.changedAt = index
            let former = machine.tags[key]
            machine.tags[key] = value
            if let former { machine.tagDigest &-= Self.digest(of: key, former) }
            if let value { machine.tagDigest &+= Self.digest(of: key, value) }
            return (former: former, server: machine.placement?.server, tenant: Tenant(owner: machine.owner, group: machine.group))
        }
        guard let found else { return }
        tagCount += (value == nil ? 0 : 1) - (found.former == nil ? 0 : 1)
        let size = { (text: String?) in text.map { key.text.utf8.count + $0.utf8.count } ?? 0 }
        let added = size(value) - size(found.former)
        tagBytes += added
        if let tenant = found.tenant { byTenant[tenant]?.tagBytes += added }
        if let server = found.server { ruleIndex.retag(id, key, from: found.former, to: value, of: found.tenant, on: server) }
    }

    /// A machine's name, the number of its tags, the value of one of them, and the subject of events about them. Nil without such a
    /// machine.
    func tag(
        _ key: TagKey, of id: VirtualMachineID
    ) -> (machine: VirtualMachineName, count: Int, value: String?, subject: EventSubject)? {
        machines[id].map { ($0.machine.name, $0.machine.tags.count, $0.machine.tags[key], EventSubject($0.machine)) }
    }

    /// Gives `body` the machine where it is stored. A copy of a machine costs more than a change of a tag.
    private mutating func inPlace<Value>(_ id: VirtualMachineID, _ body: (inout VirtualMachine) -> Value) -> Value? {
        machines.index(forKey: id).map { StoredMachine.change(&machines.values[$0], body) }
    }

    /// Adds a machine to the usage of its tenant (`sign` 1), or takes it away (-1).
    private mutating func account(for machine: VirtualMachine, _ sign: Int) {
        guard let tenant = Tenant(owner: machine.owner, group: machine.group) else { return }
        var usage = usage(of: tenant)
        usage.machines += sign
        usage.configurationBytes += sign * machine.textBytes
        usage.tagBytes += sign * Self.bytes(of: machine.tags)
        byTenant[tenant] = usage.machines > 0 ? usage : nil
    }

    static func bytes(of tags: [TagKey: String]) -> Int {
        tags.reduce(0) { $0 + $1.key.text.utf8.count + $1.value.utf8.count }
    }

    // MARK: Indexes

    /// The fields of a machine that the indexes depend on.
    private struct IndexedFields: Equatable {
        let server: ServerID?
        let target: ServerID?
        let group: GroupID?
        let tenant: Tenant?
        let leftovers: [MachineLeftover]
        let hasSavedState: Bool
        /// The start order, if the pool starts the machine automatically.
        let awaitedOrder: Int?
        let queued: StartQueue.Member?
        let reserved: MachineRequirements
        /// Including those that are being attached.
        let disks: [MachineDisk]

        init(_ machine: VirtualMachine) {
            server = machine.placement?.server
            target = machine.migration?.target
            group = machine.group
            tenant = Tenant(owner: machine.owner, group: machine.group)
            leftovers = machine.leftovers
            hasSavedState = machine.placement == nil && machine.savedState != nil
            awaitedOrder = machine.awaitedOrder
            queued = StartQueue.Member(machine)
            reserved = machine.reserved
            disks = machine.openDisks
        }
    }

    private mutating func follow(_ machine: VirtualMachine, from former: IndexedFields?) {
        let present = IndexedFields(machine)
        guard former != present else { return }
        if let former {
            release(former, machine)
            addresses.replace(former.reserved.heldAddresses, by: present.reserved.heldAddresses, of: machine.id)
        }
        reserve(present, machine)
    }

    private mutating func reserve(_ fields: IndexedFields, _ machine: VirtualMachine) {
        if let server = fields.server {
            byServer[server, default: []].insert(machine.id)
            ruleIndex.place(RuleIndex.PlacedMachine(id: machine.id, tags: machine.tags, tenant: fields.tenant, server: server))
            reserved[server, default: .init()].add(fields.reserved)
        }
        if let target = fields.target {
            byTarget[target, default: []].insert(machine.id)
            reserved[target, default: .init()].add(fields.reserved)
        }
        if let group = fields.group { byGroup[group, default: []].insert(machine.id) }
        for leftover in fields.leftovers {
            byLeftover[leftover.server, default: []].insert(machine.id)
            let before: ServerReservations = reservations(on: leftover.server)
            reserved[leftover.server, default: .init()].memory = before.memory + leftover.memory
            reserved[leftover.server, default: .init()].overhead = before.overhead + fields.reserved.overhead
        }
        if fields.hasSavedState { withSavedStates.insert(machine.id) }
        if let order = fields.awaitedOrder {
            awaited[order, default: []].insert(machine.id)
            if let member = fields.queued { startQueues[order, default: StartQueue()].add(member) }
            if let server = fields.server { starting[server, default: []].insert(machine.id) }
        }
        disks.add(machine.id, fields.disks)
        for address in fields.reserved.interfaces.compactMap(\.address) { byAddress[address, default: []].insert(machine.id) }
    }

    private mutating func release(_ fields: IndexedFields, _ machine: VirtualMachine) {
        if let server = fields.server {
            byServer.remove(machine.id, at: server)
            ruleIndex.remove(RuleIndex.PlacedMachine(id: machine.id, tags: machine.tags, tenant: fields.tenant, server: server))
            reserved[server]?.remove(fields.reserved)
        }
        if let target = fields.target {
            byTarget.remove(machine.id, at: target)
            reserved[target]?.remove(fields.reserved)
        }
        if let group = fields.group { byGroup.remove(machine.id, at: group) }
        for leftover in fields.leftovers {
            byLeftover.remove(machine.id, at: leftover.server)
            let before: ServerReservations = reservations(on: leftover.server)
            reserved[leftover.server, default: .init()].memory = before.memory - leftover.memory
            reserved[leftover.server, default: .init()].overhead = before.overhead - fields.reserved.overhead
        }
        withSavedStates.remove(machine.id)
        if let order = fields.awaitedOrder {
            awaited.remove(machine.id, at: order)
            if let member = fields.queued { startQueues[order]?.remove(member) }
            if startQueues[order]?.members.isEmpty == true { startQueues[order] = nil }
            if let server = fields.server { starting.remove(machine.id, at: server) }
        }
        disks.remove(machine.id, fields.disks)
        for address in fields.reserved.interfaces.compactMap(\.address) { byAddress.remove(machine.id, at: address) }
    }

    /// The first index that differs from the other table's, as a sentence. For tests and simulation.
    func difference(from other: MachineTable) -> String? {
        func mismatch(_ table: String) -> String { "The lookup table `MachineTable.\(table)` does not match the machines' records." }
        if byName != other.byName { return mismatch("byName") }
        if byKeptName != other.byKeptName { return mismatch("byKeptName") }
        if byUUID != other.byUUID { return mismatch("byUUID") }
        if byConfiguredName != other.byConfiguredName { return mismatch("byConfiguredName") }
        if byServer != other.byServer { return mismatch("byServer") }
        if byTarget != other.byTarget { return mismatch("byTarget") }
        if byGroup != other.byGroup { return mismatch("byGroup") }
        if byTenant != other.byTenant { return mismatch("byTenant") }
        if byLeftover != other.byLeftover { return mismatch("byLeftover") }
        if withSavedStates != other.withSavedStates { return mismatch("withSavedStates") }
        if awaited != other.awaited { return mismatch("awaited") }
        if startQueues != other.startQueues { return mismatch("startQueues") }
        if starting != other.starting { return mismatch("starting") }
        if disks != other.disks { return mismatch("disks") }
        if byAddress != other.byAddress { return mismatch("byAddress") }
        if addresses != other.addresses { return mismatch("addresses") }
        if ruleIndex != other.ruleIndex { return mismatch("ruleIndex") }
        if tagBytes != other.tagBytes { return "The recorded total size of the tags is wrong." }
        if configurationBytes != other.configurationBytes {
            return "The recorded total size of the vm.cfg texts is wrong."
        }
        return nil
    }
}

/// Tables with equal machines are equal, because everything else is derived from the machines.
extension MachineTable: Equatable {
    package static func == (left: MachineTable, right: MachineTable) -> Bool { left.machines == right.machines }
}

extension Dictionary where Value == Set<VirtualMachineID> {
    /// Removes a machine from the set at `key`. Removes the set too if it is empty then.
    fileprivate mutating func remove(_ id: VirtualMachineID, at key: Key) {
        self[key]?.remove(id)
        if self[key]?.isEmpty == true { self[key] = nil }
    }
}
