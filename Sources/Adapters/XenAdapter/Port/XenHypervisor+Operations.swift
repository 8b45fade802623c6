import AgentCore
import CXenLight
import Glibc
import PoolModel
import ServerEnvironment
import Synchronization

extension XenHypervisor {
    func carryOut(_ operation: DomainOperation, _ context: XenContext) throws(XenFailure) -> DomainOperationResult {
        let libxl = library.libxl
        let uuid = try operation.domain.map { (domain) throws(XenFailure) in try requireOwnership(of: domain, operation.words, context) }
        switch operation {
        case .createPaused(let specification): try create(specification, context)
        case .unpause(let domain):
            try requireWhole(domain, operation.words)
            try consumeSavedState(of: domain, operation.words)
            if let uuid { InterruptLines(of: deviceClaims.addresses(of: uuid)).restore() }
            try context.require(libxl.libxl_domain_unpause(context.handle, domain, nil), operation.words)
        case .pause(let domain):
            try context.require(libxl.libxl_domain_pause(context.handle, domain, nil), operation.words)
            if let uuid { InterruptLines(of: deviceClaims.addresses(of: uuid)).mask() }
        case .shutdown(let domain):
            try ask(libxl.libxl_domain_shutdown(context.handle, domain, nil), domain, operation.words, context)
        case .reboot(let domain):
            try ask(libxl.libxl_domain_reboot(context.handle, domain, nil), domain, operation.words, context)
        case .resize(let domain, let memory, let virtualCPUs): try resize(domain, memory, virtualCPUs, operation.words, context)
        case .changeDevice(let domain, let change, let allowedDiskPaths):
            try changeDevice(domain, change, ReleasedStorage(allowedDiskPaths), operation.words, context)
        case .destroy(let domain):
            let hasDevices = uuid.map { !deviceClaims.addresses(of: $0).isEmpty } ?? false
            if hasDevices { killStoppedDeviceModel(of: domain) }
            try context.require(libxl.libxl_domain_destroy(context.handle, domain, nil), operation.words)
            if let uuid {
                DisplaySocket(of: uuid).remove()
                GuestAgentSocket(of: uuid).remove()
                if hasDevices { deviceClaims.release(uuid) { mayExist($0, context) } }
                try XenStore(library).remove(OwnershipRecord.buildingPath(of: uuid))
            }
        case .suspend(let domain, let savedState): try suspend(domain, to: savedState, operation.words, context)
        case .unsuspend(let domain): try unsuspend(domain, operation.words, context)
        case .removeSavedState(let savedState):
            // The pool's event already names the failed action, so only the reason is reported.
            do throws(FileFailure) { try SavedStateFile(savedState, own: savedStateFolder).remove() } catch {
                return .failed(cause: error.reason)
            }
        case .sendDomain, .receiveDomain: throw XenFailure(operation.words, reason: "The migration has no connection to the other server.")
        case .dumpCore(let domain): return .dumped(path: try dumpCore(of: domain, operation.words, context))
        }
        return .done
    }

    /// A QEMU that the lease holder has stopped would not get libxl's signal, and must not finish its USB transfers.
    private func killStoppedDeviceModel(of domain: UInt32) {
        for process in GuestDisks(root: "").deviceModels(of: [domain]) {
            let lines = (SystemFile.text("/proc/\(process)/status") ?? "").split(separator: "\n")
            if lines.contains(where: { $0.hasPrefix("State:\tT") }) { kill(process, SIGKILL) }
        }
    }

    /// Rejects a domain without the mark of a pool. The agent never changes a domain that the pool did not create.
    ///
    /// - Returns: the domain's UUID.
    @discardableResult
    func requireOwnership(of domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) -> UniqueIdentifier {
        guard domain != 0 else {
            throw XenFailure(
                what, reason: "A safety check stopped the operation, because it would have affected Domain-0. Report this as a bug in ovm.")
        }
        var info = libxl_dominfo()
        try context.require(library.libxl.libxl_domain_info(context.handle, &info, domain), what)
        let uuid = Self.uuid(of: info)
        library.libxl.libxl_dominfo_dispose(&info)
        guard ownership(of: domain, uuid, try XenStore(library)) != nil || isServerGoingDown else {
            throw XenFailure(
                what,
                reason: """
                    The machine's domain (ID \(domain)) was not started by ovm, so the agent leaves it alone. To inspect the domain, run \
                    `xl list \(domain)` on the machine's server.
                    """)
        }
        return uuid
    }

    /// Rejects an incomplete domain, which lacks devices or memory. It remains if an agent ended while it built the domain.
    private func requireWhole(_ domain: UInt32, _ what: String) throws(XenFailure) {
        guard try XenStore(library).bytes("/local/domain/\(domain)/\(OwnershipRecord.builtNode)", longest: 1) != nil else {
            throw XenFailure(
                what, reason: "The domain was only half built, because an earlier start was interrupted. Start the virtual machine again.")
        }
    }

    /// Asks a guest to shut down or reboot. A guest with Xen's drivers is asked through xenstore. For other guests, this presses the power
    /// button of the emulated computer, because Xen has no reset button on x86. The order to reboot then starts the machine again.
    private func ask(_ code: Int32, _ domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) {
        guard code == ERROR_NOPARAVIRT.rawValue else { return try context.require(code, what) }
        try context.require(library.libxl.libxl_send_trigger(context.handle, domain, LIBXL_TRIGGER_POWER, 0, nil), what)
    }

    private func resize(
        _ domain: UInt32, _ amount: Mebibytes, _ virtualCPUs: Int, _ what: String, _ context: XenContext
    ) throws(XenFailure) {
        let code = library.libxl.libxl_set_memory_target(context.handle, domain, Int64(amount.count) * 1_024, 0, 1)
        try context.require(code, what)
        try XenStore(library).write(String(amount.count), to: "/local/domain/\(domain)/\(OwnershipRecord.memoryNode)")
        guard virtualCPUs > 0 else { throw XenFailure(what, reason: "A domain needs at least one virtual CPU.") }
        var online = XenMemory.bitmap(Array(0..<virtualCPUs), size: virtualCPUs)
        defer { free(online.map) }
        try context.require(library.libxl.libxl_set_vcpuonline(context.handle, domain, &online, nil), what)
    }
}

extension XenHypervisor {
    /// Builds a domain and leaves it paused.
    ///
    /// - Parameter stream: the memory of an incoming migration. It is nil for a domain that boots or resumes from a saved state.
    func create(_ specification: DomainSpecification, from stream: Int32? = nil, _ context: XenContext) throws(XenFailure) {
        let what = DomainOperation.createPaused(specification).words
        let configuration: LibxlDomainConfiguration
        var plan: XenDomainPlan
        let socket = DisplaySocket(of: specification.uuid)
        do throws(XenRefusal) {
            plan = try XenDomainPlan(specification)
            try plan.maskFeatures(for: specification)
            try GrantLimits.check(plan.platform)
            plan.serveDisplay(at: socket.path)
            try ReleasedStorage(specification.allowedDiskPaths).check(plan.disks)
        } catch {
            throw XenFailure(what, reason: error.message)
        }
        let lateGenerationID = stream == nil && specification.savedState == nil ? nil : plan.hardware?.generationID
        if lateGenerationID != nil { plan.hardware?.generationID = nil }
        try HotplugScript.serve(&plan.disks, what)
        var testGuest: TestGuestBoot?
        defer { testGuest?.close() }
        do throws(XenRefusal) {
            // A guest that resumes or migrates has its kernel and its firmware in its memory.
            if stream == nil, specification.savedState == nil {
                try GrubImage.require(plan.boot.kernel)
                try UEFIFirmware.require(plan.hardware)
                testGuest = try TestGuestBoot(serving: &plan.boot)
            }
            let topology = plan.processors.hard == nil && plan.processors.soft == nil ? XenTopology(nodes: []) : try self.topology(context)
            configuration = try LibxlDomainConfiguration(
                plan, ownership: specification.ownership, topology: topology, library: library)
        } catch {
            throw XenFailure(what, reason: error.message)
        }
        try prepareDeviceModel(plan, what)
        do throws(FileFailure) { try PygrubLauncher.install(for: plan.boot.bootloader) } catch {
            throw XenFailure(what, reason: error.reason)
        }
        try awaitMemory(for: configuration, what, context)
        do throws(FileFailure) {
            try deviceClaims.begin(specification.uuid, devices: specification.devices) { mayExist($0, context) }
        } catch { throw XenFailure(what, reason: error.reason) }
        defer { deviceClaims.endBuild(of: specification.uuid) }
        try DeviceHandover(context, what).prepare(specification.devices, userDiskPaths: specification.allowedDiskPaths)
        // libxl will refuse a name that another domain has. The log of that domain must not change its owner.
        if try !list(context).contains(where: { $0.name == specification.name.text && $0.state != .dying }) {
            ConsoleLogFolder().claim(specification.name, for: specification.ownership)
            do throws(FileFailure) {
                try socket.prepare()
                try GuestAgentSocket(of: specification.uuid).prepare()
            } catch { throw XenFailure(what, reason: error.reason) }
        }
        let store = try XenStore(library)
        let building = OwnershipRecord.buildingPath(of: specification.uuid)
        try store.write(OwnershipRecord.text(of: specification.ownership), to: building)
        defer { store.remove(building) }
        // libxl sets a guest's local time with `localtime_r`, which reads the server's time zone only once.
        tzset()
        var domain = ovm_no_domain()
        var isBuilt = false
        defer { if !isBuilt { releaseDisksOfGoneDomains(store, context) } }
        // The domain stays paused. If this fails, libxl destroys the unfinished domain.
        if let stream {
            try restore(from: stream, configuration, &domain, what, context)
        } else if let savedState = specification.savedState {
            try restore(savedState, configuration, &domain, what, context)
        } else {
            try context.require(library.libxl.libxl_domain_create_new(context.handle, configuration.pointer, &domain, nil, nil), what)
        }
        isBuilt = !isGone(domain, context)
        // Write the record before the mark that lets the domain run. The guest writes to its disks from then on.
        let record = DiskRecord(store)
        try record.begin(DiskRecord.Domain(number: domain, uuid: specification.uuid, ownership: specification.ownership))
        for disk in plan.disks { try record.add(disk, to: domain) }
        try record.addForeignDevices(of: domain)
        try lateGenerationID?.write(to: domain, isMigrating: stream != nil, store, what)
        try store.write("1", to: "/local/domain/\(domain)/\(OwnershipRecord.builtNode)")
        // Until a migration is decided, the saved states of the machine may belong to the placement on the other server.
        if stream == nil { _ = cleaners.submit { self.removeOutdatedSavedStates(specification) } }
    }

    /// libxl goes on attaching the disks of a domain that was destroyed during its build. Nobody else would close them.
    func releaseDisksOfGoneDomains(_ store: XenStore, _ context: XenContext) {
        let backends = DiskBackends(store)
        for domain in backends.servedDomains where isGone(domain, context) { backends.remove(of: domain) }
    }

    /// Xen reports a domain as dying only after it has taken the domain's devices back.
    private func mayExist(_ uuid: UniqueIdentifier, _ context: XenContext) -> Bool {
        var isFound = false
        do throws(XenFailure) {
            try forEachDomain(context) { info in
                if Self.keepsClaim(info, of: uuid) { isFound = true }
            }
        } catch { return true }
        return isFound
    }

    /// A user can give a machine the UUID of Domain-0, which has only zeros. If Domain-0 counted, that claim would never end.
    static func keepsClaim(_ info: libxl_dominfo, of owner: UniqueIdentifier) -> Bool {
        info.domid != 0 && !info.dying && Self.uuid(of: info) == owner
    }

    private func isGone(_ domain: UInt32, _ context: XenContext) -> Bool {
        library.libxl.libxl_domain_info(context.handle, nil, domain) == ERROR_DOMAIN_NOTFOUND.rawValue
    }

    /// Checks that the device model can run restricted. libxl would fail too, but with an unclear message.
    private func prepareDeviceModel(_ plan: XenDomainPlan, _ what: String) throws(XenFailure) {
        guard plan.deviceModel.isRestricted else { return }
        guard plan.platform.deviceModelUser != nil || DeviceModelUsers.exist else {
            throw XenFailure(what, reason: DeviceModelUsers.missing)
        }
        guard plan.platform.deviceModel == nil else { return }
        do throws(FileFailure) { try DeviceModelLauncher.standard.install() } catch { throw XenFailure(what, reason: error.reason) }
    }

    private func topology(_ context: XenContext) throws(XenRefusal) -> XenTopology {
        do throws(XenFailure) { return try context.topology() } catch {
            throw XenRefusal(
                cause: "CPU pinning needs a list of the server's CPUs, but Xen did not return one. \(error.reason)",
                remedy: "Try again. If that fails, remove the pinning (`cpus` and `cpus_soft`) from the vm.cfg (`ovm vm edit`).")
        }
    }

    /// The time limit for Xen to wipe memory that another domain has freed.
    private static let scrubbing = Duration.seconds(15)

    /// Waits until there is enough free memory. libxl does not check this before it builds a domain, and then fails late with an unclear
    /// message.
    private func awaitMemory(
        for configuration: LibxlDomainConfiguration, _ what: String, _ context: XenContext
    ) throws(XenFailure) {
        var needed: UInt64 = 0
        try context.require(
            library.libxl.libxl_domain_need_memory(context.handle, configuration.pointer, ovm_no_domain(), &needed), what)
        let deadline = ContinuousClock.now + Self.scrubbing
        while true {
            var free: UInt64 = 0
            try context.require(library.libxl.libxl_get_free_memory(context.handle, &free), what)
            if free >= needed { return }
            guard ContinuousClock.now < deadline else {
                throw XenFailure(
                    what,
                    reason: """
                        The virtual machine needs \(Mebibytes(wholeIn: needed << 10)), but Xen has only \(Mebibytes(wholeIn: free << 10)) \
                        free. Free some memory on the server.
                        """)
            }
            usleep(200_000)
        }
    }
}

extension DomainOperation {
    /// The domain that the operation is for, or nil if the domain does not exist yet.
    var domain: UInt32? {
        switch self {
        case .createPaused, .receiveDomain: nil
        case .unpause(let domain), .pause(let domain), .shutdown(let domain), .reboot(let domain), .destroy(let domain),
            .dumpCore(let domain), .suspend(let domain, _), .unsuspend(let domain), .sendDomain(let domain, _):
            domain
        case .removeSavedState: nil
        case .resize(let domain, _, _), .changeDevice(let domain, _, _): domain
        }
    }
}
