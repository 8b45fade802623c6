import AgentCore
import CXenLight
import Glibc
import Logging
import PoolModel
import Synchronization

extension XenHypervisor {
    /// Returns the saved state that a domain was built from and has not used yet, or the saved state that its memory is written to.
    func savedStatePath(of domain: UInt32, _ store: XenStore) -> String? {
        let node = "/local/domain/\(domain)/\(OwnershipRecord.savedStateNode)"
        guard let bytes = store.bytes(node, longest: Int(PATH_MAX)), let permissions = store.permissions(node),
            OwnershipRecord.isOurs(permissions)
        else { return nil }
        return String(validating: bytes, as: UTF8.self)
    }

    /// Suspends a guest and writes its memory to a saved state. If that fails, the guest is resumed.
    func suspend(_ domain: UInt32, to savedState: SavedStateLocation, _ what: String, _ context: XenContext) throws(XenFailure) {
        let file = SavedStateFile(savedState, own: savedStateFolder)
        let store = try XenStore(library)
        if try isSuspended(domain, what, context) {
            guard !isSent(domain, store) else { throw XenFailure(what, reason: "An earlier migration or suspend has not finished.") }
            // An agent may have ended after it finished the saved state. The file has its final name only if it is complete.
            if savedStatePath(of: domain, store) == file.path, file.isWhole {
                do throws(FileFailure) { return try file.syncName() } catch { throw XenFailure(what, reason: error.reason) }
            }
            try unsuspend(domain, what, context)
            throw XenFailure(
                what,
                reason: "The agent exited before the guest's memory was saved. The guest continues to run. Repeat the suspend.")
        }
        store.remove("/local/domain/\(domain)/\(OwnershipRecord.sendNode)")
        let bytes = try memory(of: domain, what, context)
        try store.write(file.path, to: "/local/domain/\(domain)/\(OwnershipRecord.savedStateNode)")
        liftDiskLimit(of: domain)
        defer { allowDiskLimit(of: domain) }
        var failure: XenFailure?
        do throws(FileFailure) {
            try file.write(bytes: bytes) { (descriptor) throws(FileFailure) in
                do throws(XenFailure) {
                    try context.require(library.libxl.libxl_domain_suspend(context.handle, domain, descriptor, 0, nil), what)
                    // Sync before the saved state gets its final name. After that, another server may resume the guest with the same disks.
                    try syncDisks(of: domain, what)
                } catch {
                    failure = error
                    throw FileFailure(reason: "")
                }
            }
        } catch {
            let first = failure ?? XenFailure(what, reason: error.reason)
            try letGoOn(domain, what, context)
            // The guest may still suspend itself after libxl has stopped waiting. With this mark, the agent resumes it then.
            try store.write("\(savedState.epoch)", to: "/local/domain/\(domain)/\(OwnershipRecord.sendNode)")
            throw first
        }
    }

    /// Deletes the saved state of a suspended domain, then resumes its guest.
    func unsuspend(_ domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) {
        if let path = savedStatePath(of: domain, try XenStore(library)) { try removePatiently(path, what) }
        try letGoOn(domain, what, context)
    }

    /// Deletes a saved state, and tries again for 5 minutes. The pool destroys a guest that cannot go on, and its memory would be lost. A
    /// file server that fails for a moment is no reason for that.
    private func removePatiently(_ path: String, _ what: String) throws(XenFailure) {
        for _ in 0..<30 {
            do throws(XenFailure) { return try remove(path, what) } catch {
                log.warning(
                    """
                    An unfinished suspend has left a memory file behind. The guest stays frozen until the agent has deleted that file. \
                    \(error.reason) The agent will retry the deletion.
                    """
                )
                sleep(10)
            }
        }
        try remove(path, what)
    }

    /// Resumes a suspended guest, as `xl save` does after a failure. A running guest is not affected.
    private func letGoOn(_ domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) {
        if try isSuspended(domain, what, context) {
            try context.require(library.libxl.libxl_domain_resume(context.handle, domain, 1, nil), what)
        }
        let store = try XenStore(library)
        for node in [OwnershipRecord.savedStateNode, OwnershipRecord.sendNode] { store.remove("/local/domain/\(domain)/\(node)") }
    }

    /// Builds a domain from a saved state and leaves it paused. The saved state stays until the domain runs.
    func restore(
        _ savedState: SavedStateLocation, _ configuration: LibxlDomainConfiguration, _ domain: inout UInt32, _ what: String,
        _ context: XenContext
    ) throws(XenFailure) {
        let file = SavedStateFile(savedState, own: savedStateFolder)
        let descriptor = open(file.path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW)
        guard descriptor >= 0 else {
            let cause =
                errno == ENOENT
                ? "is missing. Put the file back" : "cannot be opened: \(String(cString: strerror(errno))). Fix the cause"
            throw XenFailure(
                what,
                reason: """
                    The saved state \(file.path) \(cause), then resume the machine again. To start the machine without the saved state, \
                    stop it by force (`ovm vm stop \(savedState.machineName) --force`), then start it \
                    (`ovm vm start \(savedState.machineName)`). The guest then loses all data \
                    that it had not written to its disks.
                    """)
        }
        defer { close(descriptor) }
        try restore(from: descriptor, configuration, &domain, what, context)
        // Write this node before the mark that lets the domain run. Without the node, the saved state would never be deleted.
        try XenStore(library).write(file.path, to: "/local/domain/\(domain)/\(OwnershipRecord.savedStateNode)")
    }

    /// Builds a domain from the data of a descriptor and leaves it paused.
    func restore(
        from descriptor: Int32, _ configuration: LibxlDomainConfiguration, _ domain: inout UInt32, _ what: String, _ context: XenContext
    ) throws(XenFailure) {
        guard StreamStart.isSound(descriptor) else {
            throw XenFailure(what, reason: "The data with the guest's memory is empty, or its start is damaged.")
        }
        var parameters = libxl_domain_restore_params()
        library.libxl.libxl_domain_restore_params_init(&parameters)
        defer { library.libxl.libxl_domain_restore_params_dispose(&parameters) }
        parameters.stream_version = 2
        try context.require(
            library.libxl.libxl_domain_create_restore(
                context.handle, configuration.pointer, &domain, descriptor, -1, &parameters, nil, nil), what)
    }

    /// Deletes the saved state that a domain was built from and syncs the folder. After that, nobody can resume the guest from it again.
    func consumeSavedState(of domain: UInt32, _ what: String) throws(XenFailure) {
        let store = try XenStore(library)
        guard let path = savedStatePath(of: domain, store) else { return }
        guard access(path, F_OK) == 0 else {
            throw XenFailure(what, reason: "The saved state \(path) disappeared during the resume. Check the storage.")
        }
        try remove(path, what)
        store.remove("/local/domain/\(domain)/\(OwnershipRecord.savedStateNode)")
    }

    /// Deletes the outdated saved states of a machine on all storage that this server can reach. They remain after a server died during a
    /// resume, or if memory was discarded while its server was unreachable.
    func removeOutdatedSavedStates(_ specification: DomainSpecification) {
        let stem = SavedStateLocation.stem(of: specification.ownership.machine, named: specification.name)
        let roots = memory.withLock { $0.storageRoots }.filter(\.isShared).map(\.path)
        for root in [nil] + roots {
            let any = SavedStateLocation(root: root, pool: specification.ownership.pool, stem: stem, epoch: .none)
            for file in SavedStateFile.all(in: any.folder(own: savedStateFolder), stem: stem) where specification.outdates(file.epoch) {
                do throws(FileFailure) { try file.savedState.remove() } catch {
                    log.warning("An outdated saved state was left behind. \(error.reason)")
                }
            }
        }
    }

    private func remove(_ path: String, _ what: String) throws(XenFailure) {
        do throws(FileFailure) { try SavedStateFile(path: path).remove() } catch { throw XenFailure(what, reason: error.reason) }
    }

    func isSuspended(_ domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) -> Bool {
        let info = try information(on: domain, what, context)
        return info.shutdown && !info.dying && info.shutdown_reason == LIBXL_SHUTDOWN_REASON_SUSPEND
    }

    private func memory(of domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) -> UInt64 {
        try information(on: domain, what, context).current_memkb * 1_024
    }

    /// Returns Xen's information about a domain. Its pointers are no longer valid, so callers must not use them.
    private func information(on domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) -> libxl_dominfo {
        var info = libxl_dominfo()
        // The dispose function clears the whole structure. The return value is a copy made before.
        defer { library.libxl.libxl_dominfo_dispose(&info) }
        try context.require(library.libxl.libxl_domain_info(context.handle, &info, domain), what)
        return info
    }
}
