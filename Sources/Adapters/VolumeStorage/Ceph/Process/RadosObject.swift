import FoundationEssentials
import Glibc

/// The calls of librados for one object, in a client process.
struct RadosObject {
    /// An OSD refuses very large requests.
    private static let partBytes: Int = 4 << 20
    private static let mostTableBytes: Int = 96 << 20

    let library: CephLibrary
    let pool: OpaquePointer?
    let name: String

    func perform(_ call: CephRequest.ObjectCall) throws -> [UInt8] {
        switch call {
        case .read: return try content()
        case .table(let prefix): return try SmallDocument.encode(table(prefix))
        case .replace(let bytes):
            let first: [UInt8] = [UInt8](bytes.prefix(Self.partBytes))
            try CephFault.check(library.replace(pool, name, first, first.count))
            try append(bytes.dropFirst(Self.partBytes))
        case .append(let bytes): try append(bytes)
        case .delete: try CephFault.check(library.delete(pool, name))
        case .setKey(let key, let bytes):
            try change(key) { (operation: OpaquePointer?, keys: [UnsafePointer<CChar>?]) in
                bytes.withUnsafeBytes { (value: UnsafeRawBufferPointer) -> Void in
                    let values: [UnsafeRawPointer?] = [value.baseAddress]
                    let lengths: [Int] = [value.count]
                    library.setKeys(operation, keys, values, lengths, 1)
                }
            }
        case .removeKey(let key):
            try change(key) { (operation: OpaquePointer?, keys: [UnsafePointer<CChar>?]) in library.removeKeys(operation, keys, 1) }
        }
        return []
    }

    private func content() throws -> [UInt8] {
        var bytes: [UInt8] = []
        var part: [UInt8] = [UInt8](repeating: 0, count: Self.partBytes)
        while bytes.count <= CephChannel.mostBytes {
            let count: Int32 = library.read(pool, name, &part, Self.partBytes, UInt64(bytes.count))
            try CephFault.check(count)
            bytes += part.prefix(Int(count))
            if Int(count) < Self.partBytes { return bytes }
        }
        throw CephFault.tooLarge
    }

    private func append(_ bytes: Data) throws {
        for offset in stride(from: 0, to: bytes.count, by: Self.partBytes) {
            let part: [UInt8] = [UInt8](bytes.dropFirst(offset).prefix(Self.partBytes))
            try CephFault.check(library.append(pool, name, part, part.count))
        }
    }

    /// The library copies the keys and the values when `fill` names them.
    private func change(_ key: String, _ fill: (OpaquePointer?, [UnsafePointer<CChar>?]) -> Void) throws {
        let operation: OpaquePointer? = library.beginWrite()
        defer { library.endWrite(operation) }
        key.withCString { (text: UnsafePointer<CChar>) -> Void in fill(operation, [text]) }
        try CephFault.check(library.performWrite(operation, pool, name, nil, 0))
    }

    private func table(_ prefix: String) throws -> [String: Data] {
        // The library fills these two later than the call that names them.
        let hasMore: UnsafeMutablePointer<UInt8> = UnsafeMutablePointer<UInt8>.allocate(capacity: 1)
        let result: UnsafeMutablePointer<Int32> = UnsafeMutablePointer<Int32>.allocate(capacity: 1)
        defer {
            hasMore.deallocate()
            result.deallocate()
        }
        var entries: [String: Data] = [:]
        var last: [CChar] = [0]
        var room: Int = Self.mostTableBytes
        repeat {
            hasMore.initialize(to: 0)
            result.initialize(to: 0)
            let operation: OpaquePointer? = library.beginRead()
            defer { library.endRead(operation) }
            var page: OpaquePointer?
            library.readKeys(operation, last, prefix, 1_024, &page, hasMore, result)
            defer { library.endKeys(page) }
            try CephFault.check(library.performRead(operation, pool, name, 0))
            try CephFault.check(result.pointee)
            while let entry: (key: [CChar], value: Data) = next(in: page) {
                room -= entry.key.count + entry.value.count
                guard room >= 0 else { throw CephFault.tooLarge }
                entries[String(decoding: entry.key.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)] = entry.value
                last = entry.key
            }
        } while hasMore.pointee != 0
        return entries
    }

    /// The key ends with its zero.
    private func next(in page: OpaquePointer?) -> (key: [CChar], value: Data)? {
        var key: UnsafeMutablePointer<CChar>?
        var value: UnsafeMutablePointer<CChar>?
        var count: Int = 0
        guard library.nextKey(page, &key, &value, &count) == 0, let start: UnsafeMutablePointer<CChar> = key else { return nil }
        let text: [CChar] = [CChar](UnsafeBufferPointer<CChar>(start: start, count: Int(strlen(start)) + 1))
        return (key: text, value: Data([UInt8](UnsafeRawBufferPointer(start: value, count: count))))
    }
}
