package import AgentCore
package import AgentPorts
package import Logging
package import PoolModel
import ServerEnvironment
import Synchronization

/// The Xen hypervisor of this server, controlled through libxl.
///
/// Every call has its own thread and libxl context. A hanging call does not block others, and the log names it.
package final class XenHypervisor: HypervisorPort {
    let library: XenLibrary
    let log: Logger
    /// The data that this adapter keeps between calls.
    let memory = Mutex(HostMemory())
    let deviceClaims = DeviceClaims()
    let schedulingLock: DomainScheduling.Lock = DomainScheduling.Lock()
    private let storageRoots: [String]
    /// The threads for reading domains and server resources.
    private let lookers = CallThreads(most: 4, mostWaiting: 64)
    /// The thread for file systems. They can hang independently of Xen, so domain queries must not wait for them.
    private let rootLookers = CallThreads(most: 1, mostWaiting: 0)
    /// The thread for PCI and USB devices. A broken device can block its files in /sys.
    private let deviceLookers = CallThreads(most: 1, mostWaiting: 0)
    /// The threads for monitoring. Monitoring may send more requests while Xen hangs, so the agent's own queries must not wait for them.
    let usageLookers = CallThreads(most: 2, mostWaiting: 2)
    /// The first reading of the usage starts it, so a process that reads none has no thread for it.
    let schedulerWatch: Mutex<SchedulerWatch?> = Mutex(nil)
    /// The threads for limits. The first limit of a device waits for its requests, so it can hang with the storage.
    let processorLimiters = CallThreads(most: 1, mostWaiting: 1)
    let diskLimiters = CallThreads(most: 1, mostWaiting: 0)
    let diskThrottle: Mutex<DiskThrottle> = Mutex(DiskThrottle())
    let diskHolds: DiskHolds = DiskHolds()
    /// The threads for changes.
    private let performers = CallThreads(most: 16, mostWaiting: 1_024)
    /// The threads that build domains. They open disks on storage that may hang, so no stop or pause waits for them.
    private let builders = CallThreads(most: 16, mostWaiting: 1_024)
    private let builds = BuildQueue(processors: ProcessorTime.processors, observe: ProcessorTime.observeIdle)
    /// The thread that deletes outdated saved states on all shared storage.
    let cleaners = CallThreads(most: 1, mostWaiting: 1_024)
    /// The threads for memory dumps. A dump takes minutes, and its disk may hang, so nothing else waits for these threads. The same is true
    /// for saved states.
    private let dumpers = CallThreads(most: 2, mostWaiting: 1_024)
    private let imagers = CallThreads(most: 4, mostWaiting: 1_024)
    /// The threads for migrations, which take minutes. There are enough threads for all migrations that the network allows at a time.
    let movers = CallThreads(most: 2 * TransferLimits.sessions, mostWaiting: 16)
    /// The threads that sync the disks of ended domains. The storage may hang, so nothing else waits for these threads.
    let settlers = CallThreads(most: 16, mostWaiting: 1_024)
    /// The folder for memory dumps.
    let dumpFolder: String
    /// The folder for saved states that are not on shared storage.
    let savedStateFolder: String
    /// Whether unmanaged domains may be changed too. They would lose their power otherwise.
    let isServerGoingDown: Bool

    /// The timeout for queries.
    static let timeout = Duration.seconds(20)
    /// The timeout for the file systems of the storage roots.
    private static let storageTimeout = Duration.seconds(5)
    /// The time for which a list of the PCI and USB devices is used again. A large server needs a thousand system calls for it.
    private static let deviceListLife = Duration.seconds(10)
    /// The interval at which a call that is still running is logged.
    static let slowness = Duration.seconds(30)
    /// The advice after a query has failed or is stuck in libxl.
    fileprivate static let checkXen = "Check whether `xl list` works on the server."

    /// Loads Xen's libraries and checks that Xen answers. Blocks until then.
    ///
    /// - Parameters:
    ///   - storageRoots: the folders with the disk images of virtual machines. libxl does not know them.
    ///   - dumpFolder: the folder for memory dumps of ended guests.
    ///   - savedStateFolder: the folder for saved states of suspended guests that are not on shared storage.
    ///   - isServerGoingDown: true only for `ovm agent stop-guests`, which also ends unmanaged domains.
    package init(
        storageRoots: [String] = StorageRootReading.standard, dumpFolder: String = CoreDumpFolder.standard,
        savedStateFolder: String = SavedStateFile.standardFolder, isServerGoingDown: Bool = false, log: Logger = Logger(label: "ovm.xen")
    ) throws(XenUnavailable) {
        self.dumpFolder = dumpFolder
        self.savedStateFolder = savedStateFolder
        self.isServerGoingDown = isServerGoingDown
        library = try XenPresence.open()
        self.storageRoots = storageRoots
        self.log = log
        let version = try XenPresence.version(of: library)
        log.info("the hypervisor is Xen \(version), as configured in agent.json")
    }

    package func listDomains() async throws(HypervisorError) -> [DomainReport] {
        try await look("list the guests") { context throws(XenFailure) in
            // The agent builds nothing before its first list.
            if !self.memory.withLock({ $0.hasReleasedDisks }) {
                self.releaseDisksOfGoneDomains(try XenStore(self.library), context)
                self.memory.withLock { $0.hasReleasedDisks = true }
            }
            let domains: [DomainReport] = try self.list(context)
            self.endSlowdowns(among: domains, context)
            return domains
        }
    }

    package func facts() async throws(HypervisorError) -> ServerFacts {
        let roots = await currentRoots()
        var found = try await look("read the server's resources") { context throws(XenFailure) in try self.facts(context, roots) }
        found.devices = await currentDevices()
        return found
    }

    /// Returns the PCI and USB devices. While one of them does not answer, the last known list is returned.
    private func currentDevices() async -> [HostDevice] {
        let former = memory.withLock { $0.devices }
        if let time = memory.withLock({ $0.devicesReadAt }), ContinuousClock.now < time + Self.deviceListLife { return former }
        do throws(HypervisorError) {
            return try await look("list the devices", on: deviceLookers, timeout: Self.storageTimeout) { context throws(XenFailure) in
                try self.readDevices(context)
            }
        } catch { return former }
    }

    /// Returns the storage roots. While their file systems do not answer, the last known state is returned.
    private func currentRoots() async -> [StorageRoot] {
        let paths = storageRoots
        let former = memory.withLock { $0.storageRoots }
        do throws(CallEnd) {
            let roots = try await rootLookers.run(
                timeout: Self.storageTimeout, slowness: Self.slowness,
                onSlow: warn("check its storage folders (\(paths.joined(separator: ", ")))")
            ) { StorageRootReading.read(paths, former: former) + StorageDevices().read(below: paths) }
            memory.withLock {
                $0.storageRoots = roots
                $0.isStorageSilent = false
            }
            return roots
        } catch {
            let isNews = memory.withLock { memory in
                defer { memory.isStorageSilent = true }
                return !memory.isStorageSilent
            }
            if isNews {
                log.warning(
                    """
                    The agent cannot read the free space of its storage folders (\(paths.joined(separator: ", "))), because at least one \
                    of them does not respond. The agent reports the last known values.
                    """)
            }
            return former
        }
    }

    package func bootIdentifier() async throws(HypervisorError) -> UniqueIdentifier {
        // Domain-0 and Xen boot and end together, so one identifier is enough.
        do throws(EnvironmentError) { return try BootIdentifier.read() } catch { throw .unreachable(reason: error.withoutGeneralAdvice) }
    }

    package func domainRestorer() async -> DomainRestorer? { XendomainsService().restorer }

    package func hardwareIdentifier() async throws(HypervisorError) -> UniqueIdentifier? {
        // Domain-0 sees the SMBIOS tables of the real hardware.
        HardwareIdentifier.read()
    }

    package func perform(_ operation: DomainOperation) async -> DomainOperationResult {
        let what = operation.wordsWithDomain
        if case .createPaused(let specification) = operation {
            return await builds.run { await build(operation, on: specification.savedState == nil ? builders : imagers) }
        }
        let threads =
            switch operation {
            case .dumpCore: dumpers
            case .suspend, .removeSavedState: imagers
            default: performers
            }
        let result = await run(what, on: threads) { context throws(XenFailure) in try self.outcome(of: operation, context) }
        guard case .destroy(let domain) = operation, result == .done else { return result }
        return await run("flush the disks of domain \(domain)", on: settlers) { _ throws(XenFailure) in
            try self.settleDisks(of: domain)
            return .done
        }
    }

    private func build(_ operation: DomainOperation, on threads: CallThreads) async -> BuildQueue.Outcome {
        let hasTimedOut = Mutex(false)
        let result = await run(operation.wordsWithDomain, on: threads) { context throws(XenFailure) in
            defer { hasTimedOut.withLock { $0 = context.hasTimedOut } }
            return try self.outcome(of: operation, context)
        }
        let outcome = BuildQueue.Outcome(result: result, hasTimedOut: result != .done && hasTimedOut.withLock { $0 })
        if outcome.hasTimedOut { log.warning("libxl reached a time limit when it tried to \(operation.words).") }
        return outcome
    }

    /// Carries out an operation. If the pool's report names the failed operation, the agent's own failure gives only its reason.
    private func outcome(of operation: DomainOperation, _ context: XenContext) throws(XenFailure) -> DomainOperationResult {
        do throws(XenFailure) { return try carryOut(operation, context) } catch {
            guard error.code == nil, error.action == operation.words else { throw error }
            switch operation {
            case .createPaused, .unpause, .suspend, .dumpCore: return .failed(cause: error.reason)
            default: throw error
            }
        }
    }

    /// Runs an operation to its end on a separate thread with its own context.
    func run(
        _ what: String, on threads: CallThreads,
        _ work: @escaping @Sendable (XenContext) throws(XenFailure) -> DomainOperationResult
    ) async -> DomainOperationResult {
        do throws(CallEnd) {
            return try await threads.run(timeout: nil, slowness: Self.slowness, onSlow: warn(what)) {
                do throws(XenFailure) {
                    return try work(XenContext(self.library))
                } catch {
                    return .failed(cause: error.sentence)
                }
            }
        } catch {
            switch error {
            case .refused:
                return .failed(
                    cause:
                        """
                        Xen did not try to \(what), because too many Xen operations are stuck or queued. Read the agent's log on the \
                        server of the virtual machine: `journalctl -u ovm-agent`.
                        """)
            case .timedOut: return .failed(cause: "Xen did not \(what) in time. Xen may still be working on it.")
            case .cancelled:
                return .failed(
                    cause: "The agent was interrupted while it waited for Xen. Check the machine's status (`ovm vm ls`).")
            }
        }
    }

    /// Runs a query on a thread, with a timeout.
    ///
    /// - Parameter threads: nil means the threads for the agent's own queries.
    func look<Value: Sendable>(
        _ what: String, on threads: CallThreads? = nil, timeout: Duration = XenHypervisor.timeout,
        _ work: @escaping @Sendable (XenContext) throws(XenFailure) -> Value
    ) async throws(HypervisorError) -> Value {
        let result: Result<Value, XenFailure>
        do throws(CallEnd) {
            result = try await (threads ?? lookers).run(timeout: timeout, slowness: Self.slowness, onSlow: warn(what)) {
                do throws(XenFailure) { return .success(try work(XenContext(self.library))) } catch { return .failure(error) }
            }
        } catch {
            throw error.hypervisorError(what)
        }
        do throws(XenFailure) { return try result.get() } catch {
            let advice: String? = error.code == nil ? nil : Self.checkXen
            throw .unreachable(reason: "The agent could not \(error.action). \(error.reason)", advice: advice)
        }
    }

    private func warn(_ what: String) -> @Sendable (Duration) -> Void {
        let log = log
        return { passed in log.warning("After \(passed.components.seconds) s, the agent is still trying to \(what).") }
    }
}

extension CallEnd {
    fileprivate func hypervisorError(_ what: String) -> HypervisorError {
        switch self {
        case .refused: .unreachable(reason: "The agent's earlier calls to Xen are stuck.", advice: XenHypervisor.checkXen)
        case .timedOut: .unreachable(reason: "Xen took too long to \(what).", advice: XenHypervisor.checkXen)
        case .cancelled: .unreachable(reason: "The agent was interrupted while it tried to \(what).")
        }
    }
}

extension DomainOperation {
    /// For the agent's log, where nothing else identifies the virtual machine.
    var wordsWithDomain: String {
        if case .sendDomain(let number, _) = self { return "send the virtual machine (domain \(number)) to the target server" }
        if case .destroy(let number) = self { return "destroy domain \(number)" }
        return words + (domain.map { " (domain \($0))" } ?? "")
    }

    /// The operation as the words after "could not".
    var words: String {
        switch self {
        case .createPaused(let specification): "create the virtual machine \(specification.name)"
        case .unpause: "run the virtual machine"
        case .pause: "pause the virtual machine"
        case .shutdown: "shut down the virtual machine"
        case .reboot: "reboot the virtual machine"
        case .resize(_, let memory, let virtualCPUs):
            "resize the virtual machine to \(memory) and \(virtualCPUs) virtual CPUs"
        case .changeDevice(_, let change, _): change.xenWords
        case .destroy: "destroy the domain"
        case .dumpCore: "write the core dump"
        case .suspend: "suspend the virtual machine"
        case .unsuspend: "resume the virtual machine"
        case .removeSavedState(let savedState): "delete the saved state \(savedState.name)"
        case .sendDomain: "send the virtual machine to the target server"
        case .receiveDomain(let specification, _): "receive the virtual machine \(specification.name) from the source server"
        }
    }
}
