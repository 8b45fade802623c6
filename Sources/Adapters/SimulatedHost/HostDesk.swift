import AgentCore
import AgentPorts
import FoundationEssentials
import NIOCore
import PoolModel

/// Runs a model in real time and answers the connections. All access happens on one event loop, so no lock is needed.
final class HostDesk {
    /// The number of bytes that a client may leave unread.
    static let unreadBytes = 4 << 20

    /// The listening channel. It is closed when the host can no longer be served.
    var listener: (any Channel)?
    /// The reason why the host can no longer be served.
    private(set) var failure: SimulatedHostError?

    /// Whether the watchdog or a reboot has ended this boot.
    private(set) var isReset = false

    private let folder: SimulatedHostFolder
    /// The connection that has asked for a reboot.
    private var rebooter: HostConnection?
    private var model: SimulatedHostModel
    private let hardware: UniqueIdentifier
    private let journal: HostJournal
    private let savedStates: HostSavedStates
    private let eventLoop: any EventLoop
    private let consoles: SimulatedConsoles
    private var connections: [ObjectIdentifier: HostConnection] = [:]
    /// The connection and the request that wait for each operation.
    private var waiting: [DomainOperationID: (connection: HostConnection, request: UInt64)] = [:]
    /// The domains of finished sends that are not answered yet.
    private var travelling: [DomainOperationID: TravellingDomain] = [:]
    private var nextOperation: UInt64 = 1
    private var timer: Scheduled<Void>?
    private var hasEnded = false

    init(
        model: SimulatedHostModel, folder: SimulatedHostFolder, journal: HostJournal, savedStates: HostSavedStates, eventLoop: any EventLoop
    ) {
        self.model = model
        self.folder = folder
        hardware = folder.hardware
        self.journal = journal
        self.savedStates = savedStates
        self.eventLoop = eventLoop
        consoles = SimulatedConsoles(eventLoop: eventLoop)
        consoles.makeTestGuest = { [weak self] number in
            SimulatedTestGuest(in: folder, eventLoop: eventLoop) { [weak self] in self?.model.domains[number] }
        }
    }

    // MARK: Connections

    /// Accepts a connection.
    ///
    /// - Returns: false if there are too many connections.
    func admit(_ connection: HostConnection) -> Bool {
        guard !hasEnded, connections.count < SimulatedHostLimits.connections else { return false }
        connections[ObjectIdentifier(connection)] = connection
        return true
    }

    /// Removes a closed connection. Its operations continue, as on Xen. Only migrations are cancelled, because they need the agent.
    func forget(_ connection: HostConnection) {
        connections[ObjectIdentifier(connection)] = nil
        if rebooter === connection { endBoot() }
        consoles.forget(connection)
        cancelMoves(of: connection)
        waiting = waiting.filter { $0.value.connection !== connection }
        // Settle later: the connection may have closed while others are being answered.
        let desk = NIOLoopBound(self, eventLoop: eventLoop)
        eventLoop.execute { desk.value.settle() }
    }

    private func operations(of connection: HostConnection) -> [DomainOperationID] {
        waiting.filter { $0.value.connection === connection }.keys.sorted { $0.number < $1.number }
    }

    private func cancelMoves(of connection: HostConnection) {
        guard failure == nil, !hasEnded else { return }
        for id in operations(of: connection) { model.cancel(id, now: HostClock.now()) }
    }

    /// Closes the listener, so that the server returns.
    private func endBoot() {
        guard !hasEnded else { return }
        (isReset, hasEnded) = (true, true)
        listener?.close(promise: nil)
    }

    /// Stops the host. Its domains end with the process or, in a test, with this object.
    ///
    /// - Returns: the reason if the host failed, or nil if it was stopped on request.
    func end() -> SimulatedHostError? {
        hasEnded = true
        timer?.cancel()
        timer = nil
        consoles.stopTestGuests()
        for connection in connections.values { connection.close() }
        (listener, rebooter) = (nil, nil)
        return failure
    }

    // MARK: Requests

    func receive(_ request: HostRequest, from connection: HostConnection) throws(DocumentFault) {
        settle()
        guard failure == nil, !hasEnded else { throw DocumentFault("the host has ended") }
        switch request.call {
        case .subscribe:
            connection.isSubscribed = true
            connection.answer(request.id, .subscribed)
        case .list:
            let documents = model.domainReports.map { DomainDocument($0, hasPassthrough: model.hasPassthrough($0.domain)) }
            connection.answer(request.id, .domains(documents))
        case .facts: connection.answer(request.id, .facts(FactsDocument(model.facts)))
        case .usage:
            let now: MonotonicInstant = HostClock.now()
            connection.answer(request.id, .usage(model.usageDocuments(at: now), domain0: model.domain0.advanced(to: now)))
        case .boot: connection.answer(request.id, .boot(model.boot.description))
        case .hardware: connection.answer(request.id, .hardware(hardware.description))
        case .attachText(let domain):
            attach(request.id, connection, domain, consoles.attachText(of: domain, to: connection))
        case .attachDisplay(let domain):
            attach(request.id, connection, domain, consoles.attachDisplay(of: domain, to: connection))
        case .consoleLog(let machine):
            let log = consoles.log(of: VirtualMachineID(machine))
            connection.answer(request.id, .consoleLog(log.map { Data($0.suffix(ConsoleLimits.logBytes)) }))
        case .deleteLogs(let machines):
            consoles.deleteLogs(of: Set(machines.map { VirtualMachineID($0) }))
            connection.answer(request.id, .logsDeleted)
        case .perform(let document): begin(try document.operation(), request.id, connection)
        case .deliver(let document):
            let domain = try document.domain()
            consoles.arriving[domain.uuid] = document.testGuest
            for id in operations(of: connection) { model.deliver(domain, to: id, now: HostClock.now()) }
            connection.answer(request.id, .moved)
            settle()
        case .cancelMove:
            cancelMoves(of: connection)
            connection.answer(request.id, .moved)
            settle(mayHaveChanged: true)
        case .hold(let call):
            let isDone = model.perform(call, now: HostClock.now())
            settle()
            connection.answer(request.id, .held(isDone: isDone))
        case .reboot:
            rebooter = connection
            let desk = NIOLoopBound(self, eventLoop: eventLoop)
            eventLoop.scheduleTask(in: .seconds(10)) { desk.value.endBoot() }
            connection.answer(request.id, .rebooting)
        case .control(let control):
            let refusal = model.control(control, now: HostClock.now())
            settle(mayHaveChanged: refusal == nil)
            connection.answer(request.id, .controlled(refusal: refusal))
        }
    }

    private func attach(_ request: UInt64, _ connection: HostConnection, _ domain: UInt32, _ isAttached: Bool) {
        connection.answer(request, .attached(refusal: isAttached ? nil : "The simulated host has no domain \(domain)."))
        consoles.greet(connection)
    }

    private func begin(_ operation: DomainOperation, _ request: UInt64, _ connection: HostConnection) {
        let id = DomainOperationID(nextOperation)
        nextOperation += 1
        waiting[id] = (connection, request)
        savedStates.look(at: operation, &model)
        HostDisks.look(at: operation, &model)
        model.begin(operation, id: id, now: HostClock.now())
        settle(mayHaveChanged: true)
    }

    // MARK: Time

    /// Updates the model to the current time and reports the changes: first to the journal, then to the waiting clients.
    func settle(mayHaveChanged: Bool = false) {
        guard failure == nil, !hasEnded else { return }
        savedStates.lookAtConsumed(&model)
        let changes = model.advance(to: HostClock.now())
        do throws(SimulatedHostError) {
            for case .event(let event) in changes {
                try journal.append(event)
                if case .dumped(let path) = event.kind { try DumpMarker.write(event, to: path) }
                try savedStates.carryOut(event)
                try folder.noteBar(after: event.kind)
                consoles.note(event)
            }
        } catch {
            failure = error
            listener?.close(promise: nil)
            return
        }
        for case .event(let event) in changes where event.kind == .reset { return endBoot() }
        for case .sent(let id, let domain) in changes { travelling[id] = domain }
        for case .completed(let id, let result) in changes { answer(id, result) }
        if mayHaveChanged || !changes.isEmpty {
            for connection in connections.values { connection.tellChange() }
        }
        setTimer()
    }

    private func answer(_ id: DomainOperationID, _ result: DomainOperationResult) {
        let domain = travelling.removeValue(forKey: id)
        guard let waiter = waiting.removeValue(forKey: id) else { return }
        switch result {
        case .done where domain != nil: domain.map { waiter.connection.answer(waiter.request, .sent(document(of: $0))) }
        case .done: waiter.connection.answer(waiter.request, .performed(failure: nil))
        case .dumped(let path): waiter.connection.answer(waiter.request, .dumped(path: path))
        case .failed(let cause): waiter.connection.answer(waiter.request, .performed(failure: cause))
        }
    }

    private func document(of domain: TravellingDomain) -> TravellingDocument {
        var document: TravellingDocument = TravellingDocument(domain)
        document.testGuest = model.domains.values.first { $0.uuid == domain.uuid }.flatMap { consoles.memory(of: $0.number) }
        return document
    }

    private func setTimer() {
        timer?.cancel()
        timer = nil
        guard let deadline = model.nextDeadline else { return }
        let delay = max(0, (deadline - HostClock.now()).wholeNanoseconds)
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        timer = eventLoop.scheduleTask(in: .nanoseconds(delay)) { bound.value.settle() }
    }
}
