import CXenLight
import Glibc
import PoolModel

extension XenHypervisor {
    /// Dumps the memory of an ended domain to a file, once only. After a complete dump, the path is stored in xenstore next to the domain.
    ///
    /// - Returns: the path of the dump.
    func dumpCore(of domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) -> String {
        let store = try XenStore(library)
        let node = "/local/domain/\(domain)/\(OwnershipRecord.dumpNode)"
        if let bytes = store.bytes(node, longest: Int(PATH_MAX)), let permissions = store.permissions(node),
            OwnershipRecord.isOurs(permissions), let path = String(validating: bytes, as: UTF8.self), access(path, F_OK) == 0
        {
            return path
        }
        let memory = try endedMemory(of: domain, what, context)
        var failure: XenFailure?
        let path: String
        do throws(FileFailure) {
            path = try CoreDumpFolder(dumpFolder).dump(name: name(of: domain, store), bytes: memory, time: time(nil)) {
                (file) throws(FileFailure) in
                do throws(XenFailure) {
                    // libxl writes into the existing file, so the file keeps its mode.
                    try context.require(library.libxl.libxl_domain_core_dump(context.handle, domain, file, nil), what)
                    // If the domain was destroyed in the meantime, libxl silently leaves out the rest of the memory. This check detects
                    // that.
                    _ = try endedMemory(of: domain, what, context)
                } catch {
                    failure = error
                    throw FileFailure(reason: "")
                }
            }
        } catch {
            throw failure ?? XenFailure(what, reason: error.reason)
        }
        try store.write(path, to: node)
        return path
    }

    /// Returns the memory size in bytes of a domain whose guest has ended. Throws an error if the guest has not ended or the domain is
    /// being destroyed.
    private func endedMemory(of domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) -> UInt64 {
        var info = libxl_dominfo()
        try context.require(library.libxl.libxl_domain_info(context.handle, &info, domain), what)
        defer { library.libxl.libxl_dominfo_dispose(&info) }
        guard info.shutdown, !info.dying else {
            let tooEarly = "The guest is still running, and ovm does not dump a running guest."
            throw XenFailure(what, reason: info.dying ? "The memory dump was interrupted, because the domain was destroyed." : tooEarly)
        }
        return info.current_memkb * 1_024
    }

    private func name(of domain: UInt32, _ store: XenStore) -> String {
        let bytes = store.bytes("/local/domain/\(domain)/name", longest: 255) ?? []
        return String(validating: bytes, as: UTF8.self) ?? "domain-\(domain)"
    }
}
