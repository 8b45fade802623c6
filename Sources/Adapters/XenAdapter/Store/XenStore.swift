import CXenLight
import Glibc

/// A connection to xenstore for one call. The data may come from a guest, so every value is limited in size and checked.
final class XenStore {
    private let library: XenLibrary
    private let handle: OpaquePointer

    /// The access of one domain to a node (xenstore_lib.h).
    struct Permission: Hashable {
        let domain: UInt32
        let mayWrite: Bool
    }

    init(_ library: XenLibrary) throws(XenFailure) {
        guard let handle = library.store.xs_open(0) else {
            throw XenFailure("connect to xenstored", systemMessage: String(cString: strerror(errno)))
        }
        self.library = library
        self.handle = handle
    }

    deinit { library.store.xs_close(handle) }

    /// Returns the bytes of a node, or nil if the node is missing or longer than `longest`.
    func bytes(_ path: String, longest: Int) -> [UInt8]? {
        var length: UInt32 = 0
        guard let data = library.store.xs_read(handle, 0, path, &length) else { return nil }
        defer { free(data) }
        guard Int(length) <= longest else { return nil }
        return Array(UnsafeRawBufferPointer(start: data, count: Int(length)))
    }

    /// Returns the decimal number in a node, or nil if the node is missing or has another content.
    func number(_ path: String) -> Int? {
        guard let bytes = bytes(path, longest: 20) else { return nil }
        return StoreNumber.read(bytes)
    }

    /// Returns the names of all nodes below a node, sorted. The list is empty if the node is missing.
    func names(below path: String) -> [String] {
        var count: UInt32 = 0
        guard let list = library.store.xs_directory(handle, 0, path, &count) else { return [] }
        // The names are in the same memory block.
        defer { free(list) }
        return (0..<Int(count)).compactMap { list[$0].map { String(cString: $0) } }.sorted()
    }

    /// Returns the permissions of a node, or nil if the node is missing. The first entry is the owner, and its rights apply to all domains
    /// that are not listed.
    func permissions(_ path: String) -> [Permission]? {
        var count: UInt32 = 0
        guard let list = library.store.xs_get_permissions(handle, 0, path, &count) else { return nil }
        defer { free(list) }
        return (0..<Int(count)).map { index in
            Permission(domain: list[index].id, mayWrite: list[index].perms & UInt32(XS_PERM_WRITE) != 0)
        }
    }

    /// Deletes a node. The node may be missing.
    func remove(_ path: String) { _ = library.store.xs_rm(handle, 0, path) }

    /// Writes a node. A new node inherits the permissions of its parent.
    func write(_ text: String, to path: String) throws(XenFailure) {
        let bytes = Array(text.utf8)
        guard library.store.xs_write(handle, 0, path, bytes, UInt32(bytes.count)) else {
            throw XenFailure("write \(path) in xenstore", systemMessage: String(cString: strerror(errno)))
        }
    }
}

/// Reads numbers from xenstore.
enum StoreNumber {
    /// Returns a number of 1 to 18 decimal digits, or nil for anything else.
    static func read(_ bytes: [UInt8]) -> Int? {
        guard (1...18).contains(bytes.count), bytes.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }) else { return nil }
        return bytes.reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) }
    }
}
