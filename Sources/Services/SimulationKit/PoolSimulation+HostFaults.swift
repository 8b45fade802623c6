import AgentCore
import PoolModel
import SimulatedHost

extension PoolSimulation {
    // MARK: Random faults

    /// Draws a random fault for the next operation of the host.
    func prepareFaults(for operation: DomainOperation, on server: SimulatedServer) {
        switch operation {
        case .shutdown(let domain), .reboot(let domain): prepareGuest(domain, on: server)
        case .createPaused, .unpause, .pause, .resize, .changeDevice, .destroy, .dumpCore, .suspend, .unsuspend, .removeSavedState,
            .sendDomain,
            .receiveDomain:
            break
        }
        if plantedBug == .resumesBySelf, case .sendDomain = operation {
            // The source waits for an answer from the target, then acts on its own timeout.
            return control(.inject(.send, .answersLate(by: .seconds(3))), server)
        }
        guard !isHealing, let fault = drawnFault(on: server) else { return }
        report.counts.hostFaults += 1
        control(.inject(operation.kind, fault), server)
    }

    private func drawnFault(on server: SimulatedServer) -> SimulatedFault? {
        let faults = settings.faults
        if random.happens(faults.operationFailureMillionths) {
            let cause = "The hypervisor failed."
            return random.happens(300_000) ? .doneButReportsFailure(cause: cause) : .fails(cause: cause)
        }
        if random.happens(faults.operationHangMillionths) {
            let longest = Int64(max(1, faults.operationHangMilliseconds)) * 1_000_000
            queue.add(.hostReleases(server.id, boot: server.host.boot), at: now + random.nanoseconds(1...longest))
            return .hangs
        }
        guard random.happens(faults.operationSlownessMillionths) else { return nil }
        let length = Duration.nanoseconds(random.nanoseconds(400_000_000...4_000_000_000))
        return random.happens(500_000) ? .takes(length) : .answersLate(by: length)
    }

    /// Decides whether the guest will ignore the next shutdown request.
    private func prepareGuest(_ number: UInt32, on server: SimulatedServer) {
        // Without this random fault, a scenario may have made the guest stubborn. That setting stays.
        guard settings.faults.stubbornGuestMillionths > 0 else { return }
        guard let domain = server.host.domainReports.first(where: { $0.domain == number }) else { return }
        let isStubborn = !isHealing && random.happens(settings.faults.stubbornGuestMillionths)
        if isStubborn {
            server.requests.stubborn.insert(number)
            server.requests.stubbornNames.insert(domain.name)
        } else {
            server.requests.stubborn.remove(number)
            server.requests.stubbornNames.remove(domain.name)
        }
        control(.ignoreShutdown(name: domain.name, isStubborn), server)
    }

    func endGuest(of domain: UInt32, on server: SimulatedServer, _ end: DomainEnd) {
        guard server.runningDomains.contains(where: { $0.domain == domain }) else { return }
        let guestEnd: SimulatedGuestEnd =
            switch end {
            case .powerOff: .powerOff
            case .reboot: .reboot
            case .crash: .crash
            case .watchdog: .watchdog
            }
        control(.endGuest(domain: domain, guestEnd), server)
    }

    /// Releases all operations that hang, and shuts down stubborn guests.
    func healHost(of server: SimulatedServer) {
        // The names are cleared first. Guests then obey requests that hung until now, and so do new domains with the same name.
        for name in server.requests.stubbornNames.sorted() { control(.ignoreShutdown(name: name, false), server) }
        server.requests.stubbornNames = []
        control(.release, server)
        for domain in server.requests.stubborn.sorted() { endGuest(of: domain, on: server, .powerOff) }
    }

    // MARK: Planted bugs

    /// Gives a cold start the saved state of the machine's last resume.
    func withFormerSavedState(_ operation: DomainOperation, on server: SimulatedServer) -> DomainOperation {
        guard plantedBug == .reusesSavedStates, case .createPaused(let specification) = operation else { return operation }
        if let savedState = specification.savedState {
            formerSavedStates[specification.ownership.machine] = savedState
            return operation
        }
        guard let savedState = formerSavedStates[specification.ownership.machine] else { return operation }
        server.host.setSavedState(savedState.path(own: server.host.savedStateFolder), isThere: true)
        return .createPaused(
            DomainSpecification(
                ownership: specification.ownership, name: specification.name, uuid: specification.uuid,
                configuration: specification.configuration, requirements: specification.requirements, savedState: savedState))
    }

    /// Keeps a domain running that should be destroyed, and hides it from the list of domains.
    func hides(_ operation: DomainOperation, on server: SimulatedServer) -> Bool {
        guard plantedBug == .forgetsToDestroy, case .destroy(let domain) = operation else { return false }
        guard server.runningDomains.contains(where: { $0.domain == domain }) else { return false }
        server.requests.hidden.insert(domain)
        return true
    }

    /// Repeats all starts of former runs of the agent.
    func replayStarts(_ server: SimulatedServer) {
        guard plantedBug == .replaysStarts else { return }
        for specification in server.requests.startsToReplay {
            server.requests.replayed.insert(specification.ownership)
            begin(.createPaused(specification), on: server, for: nil)
        }
    }
}
