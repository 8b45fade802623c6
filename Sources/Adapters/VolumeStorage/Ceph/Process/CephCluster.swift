import Glibc

/// The connection of a client process. It lasts until the process ends.
struct CephCluster {
    private let library: CephLibrary
    private let handle: OpaquePointer?
    private let pool: String

    /// The library gets no time limit for its calls: a call that it gives up could still reach Ceph.
    init(user: String, pool: String, options: [String: String]) throws {
        let library: CephLibrary = try CephLibrary()
        var handle: OpaquePointer?
        try Self.checkLogin(library.createCluster(&handle, user))
        for (name, value) in options { try Self.checkLogin(library.setOption(handle, name, value)) }
        try Self.checkLogin(library.connect(handle))
        self.library = library
        self.handle = handle
        self.pool = pool
    }

    /// ENOENT would look like a missing image.
    private static func checkLogin(_ result: Int32) throws {
        if result < 0 { throw CephFault(result == -ENOENT ? EIO : -result, "the login has failed: \(SystemText.error(-result))") }
    }

    func perform(_ request: CephRequest) throws -> [UInt8] {
        switch request {
        case .logIn: throw CephFault(EISCONN, "a second login")
        case .fetchMap:
            try CephFault.check(library.fetchMap(handle))
            return []
        case .command(let json): return try command(json)
        case .space: return try inPool(pool) { _ in try command(#"{"prefix": "df", "detail": "detail", "format": "json"}"#) }
        case .names: return try inPool(pool) { try SmallDocument.encode(RBDPool(library: library, pool: $0).list().map(\.name)) }
        case .rows: return try inPool(pool) { try SmallDocument.encode(RBDPool(library: library, pool: $0).rows()) }
        case .ancestor(let other, let id):
            return try inPool(other) { try SmallDocument.encode(RBDPool(library: library, pool: $0).describe(id: id)) }
        case .image(let name, let call): return try inPool(pool) { try RBDPool(library: library, pool: $0).perform(call, on: name) }
        case .object(let name, let call): return try inPool(pool) { try RadosObject(library: library, pool: $0, name: name).perform(call) }
        }
    }

    /// Each call looks its pool up again, and inherits no flags from the former call.
    private func inPool(_ name: String, _ work: (OpaquePointer?) throws -> [UInt8]) throws -> [UInt8] {
        var opened: OpaquePointer?
        let result: Int32 = library.openPool(handle, name, &opened)
        if result == -ENOENT { throw CephFault(ENXIO, "the pool \(name) is missing") }
        try CephFault.check(result)
        defer { library.closePool(opened) }
        return try work(opened)
    }

    private func command(_ json: String) throws -> [UInt8] {
        var output: UnsafeMutablePointer<CChar>?
        var outputCount: Int = 0
        var status: UnsafeMutablePointer<CChar>?
        var statusCount: Int = 0
        let result: Int32 = json.withCString { (text: UnsafePointer<CChar>) -> Int32 in
            let texts: [UnsafePointer<CChar>?] = [text]
            return library.command(handle, texts, 1, "", 0, &output, &outputCount, &status, &statusCount)
        }
        defer {
            library.freeBuffer(output)
            library.freeBuffer(status)
        }
        let reason: String = String(decoding: UnsafeRawBufferPointer(start: status, count: statusCount), as: UTF8.self)
        try CephFault.check(result, reason.isEmpty ? [:] : [-result: reason])
        return [UInt8](UnsafeRawBufferPointer(start: output, count: outputCount))
    }
}
