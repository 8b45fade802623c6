import CXenLight
import PoolModel

/// A libxl context for a single call. No call can disturb another one, and each log line belongs to one call.
final class XenContext {
    let library: XenLibrary
    let handle: OpaquePointer
    private let log: CallLog
    private let logger: UnsafeMutablePointer<ovm_logger>

    /// Connects to the hypervisor and to xenstore.
    init(_ library: XenLibrary) throws(XenFailure) {
        self.library = library
        log = CallLog()
        logger = .allocate(capacity: 1)
        // The log outlives the context, because this object owns both.
        ovm_logger_init(
            logger,
            { context, level, _, text in
                guard let context else { return }
                Unmanaged<CallLog>.fromOpaque(context).takeUnretainedValue().add(String(cString: text), level: level)
            }, Unmanaged.passUnretained(log).toOpaque())
        var context: OpaquePointer?
        let base = UnsafeMutableRawPointer(logger).assumingMemoryBound(to: xentoollog_logger.self)
        let code = library.libxl.libxl_ctx_alloc(&context, LIBXL_VERSION, 0, base)
        guard code == 0, let context else {
            let cause = log.cause
            logger.deallocate()
            throw XenFailure("initialize libxl", code: code, name: Self.name(of: code, library), log: cause, subject: "The agent")
        }
        handle = context
        library.libxl.libxl_childproc_setmode(context, ovm_childproc(), library.libxlAddress)
    }

    deinit {
        _ = library.libxl.libxl_ctx_free(handle)
        logger.deallocate()
    }

    /// Whether libxl has given up waiting for a script or a device model in this call.
    var hasTimedOut: Bool { log.hasTimedOut }

    private final class ProgressReader {
        let read: (SaveProgress) -> Void

        init(_ read: @escaping (SaveProgress) -> Void) { self.read = read }
    }

    /// Makes a call of libxl, and passes on the progress of its save helper. `read` runs inside the call, and must use another context.
    func call(_ body: () -> Int32, readingProgress read: @escaping (SaveProgress) -> Void) -> Int32 {
        let reader: Unmanaged<ProgressReader> = .passRetained(ProgressReader(read))
        logger.pointee.progress_context = reader.toOpaque()
        logger.pointee.progress = { context, doing, done, total in
            guard let context else { return }
            let reader: ProgressReader = Unmanaged<ProgressReader>.fromOpaque(context).takeUnretainedValue()
            for progress in SaveProgress.read(String(cString: doing), done: done, total: total) { reader.read(progress) }
        }
        defer {
            logger.pointee.progress = nil
            reader.release()
        }
        return body()
    }

    /// Throws an error unless `code` is 0.
    ///
    /// - Parameter action: the failed action, as the words after "could not".
    func require(_ code: Int32, _ action: String) throws(XenFailure) {
        guard code == 0 else { throw failure(code, action) }
    }

    func failure(_ code: Int32, _ action: String) -> XenFailure {
        XenFailure(action, code: code, name: Self.name(of: code, library), log: log.cause)
    }

    private static func name(of code: Int32, _ library: XenLibrary) -> String {
        // libxl's table has no name for an unknown code.
        guard let text = library.libxl.libxl_error_to_string(libxl_error(rawValue: libxl_error.RawValue(code))) else { return "\(code)" }
        return "ERROR_" + String(cString: text).uppercased()
    }
}

extension XenLibrary {
    /// Whether programs started by libxl inherit nothing from the agent: no files, no sockets and no blocked signals.
    ///
    /// A device model lives as long as its guest. SwiftNIO leaves its sockets open at an exec, so a device model would hold the agent's
    /// ports after the agent has died. It would also keep closed connections open. A guest that broke into its device model could use these
    /// sockets. libxl also stops a device model with a signal. If that signal is blocked, the device model outlives its domain and holds a
    /// part of its memory.
    package static let isPreparingChildren = ovm_prepare_children()
}

extension XenContext {
    /// Xen's version (`xl info`).
    struct Version {
        /// For example `4.20.4-pre`.
        let text: String
    }

    func version() throws(XenFailure) -> Version {
        // The context owns this structure.
        guard let info = library.libxl.libxl_get_version_info(handle)?.pointee else { throw failure(-3, "read the hypervisor's version") }
        let extra = info.xen_version_extra.map { String(cString: $0) } ?? ""
        return Version(text: ForeignText.shown("\(info.xen_version_major).\(info.xen_version_minor)\(extra)", longest: 64))
    }

    /// Returns the NUMA node of each CPU, by CPU number. A missing CPU is nil.
    func topology() throws(XenFailure) -> XenTopology {
        var count: Int32 = 0
        guard let list = library.libxl.libxl_get_cpu_topology(handle, &count) else { throw failure(-3, "list the CPUs") }
        defer { library.libxl.libxl_cputopology_list_free(list, count) }
        let invalid = UInt32.max
        return XenTopology(nodes: (0..<Int(max(0, count))).map { list[$0].core == invalid ? nil : Int(list[$0].node) })
    }
}
