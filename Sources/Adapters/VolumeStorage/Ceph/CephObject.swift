import Glibc
import PoolModel

/// An object in Ceph's pool, with its content and its table of keys and values. Each change of one key is atomic.
struct CephObject {
    let client: CephClient
    let name: String

    func run(_ command: String, _ arguments: [String] = [], input: [UInt8] = [], within time: Duration = .seconds(300)) -> CephAnswer {
        client.run(.rados, ["--pool", client.login.pool, command, name] + arguments, input: input, within: time)
    }

    /// A missing object or key is empty.
    private func read(_ command: String, _ arguments: [String] = []) throws(StorageStop) -> [UInt8] {
        try run(command, arguments).require(to: "read the object \(name)", allowing: ENOENT)
    }

    private func write(_ command: String, _ argument: String, _ bytes: [UInt8]) throws(StorageStop) {
        try run(command, [argument], input: bytes).require(to: "write the object \(name)")
    }

    func content() throws(StorageStop) -> [UInt8] { try read("get", ["-"]) }
    func replace(with bytes: [UInt8]) throws(StorageStop) { try write("put", "-", bytes) }
    func append(_ bytes: [UInt8]) throws(StorageStop) { try write("append", "-", bytes) }
    func delete() throws(StorageStop) { try run("rm").require(to: "delete the object \(name)", allowing: ENOENT) }

    func set(_ key: String, to bytes: [UInt8]) throws(StorageStop) { try write("setomapval", key, bytes) }

    func remove(_ key: String) throws(StorageStop) {
        try run("rmomapkey", [key]).require(to: "write the object \(name)", allowing: ENOENT)
    }

    func value(of key: String) throws(StorageStop) -> [UInt8]? {
        let answer = run("getomapval", [key])
        if answer.code == ENOENT || answer.output.starts(with: "No such key".utf8) { return nil }
        let dump = try answer.require(to: "read the object \(name)")
        return try Self.table(in: Array("\(key)\n".utf8) + dump)[key]
    }

    func table() throws(StorageStop) -> [String: [UInt8]] { try Self.table(in: read("listomapvals")) }

    /// Each entry has a line with its key, one with its length, and the output of `hexdump -C`. There `*` repeats the former line.
    static func table(in dump: [UInt8]) throws(StorageStop) -> [String: [UInt8]] {
        var table: [String: [UInt8]] = [:]
        // The dump omits repeated lines, so its length is no limit.
        var room = 96 << 20
        let lines = dump.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for entry in lines.split(whereSeparator: { $0.isEmpty }) {
            var value: [UInt8] = []
            for line in entry.dropFirst(2) where line.first != UInt8(ascii: "*") {
                let digits = line.prefix { $0 != UInt8(ascii: "|") }
                let words = digits.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
                guard let first = words.first, let offset = Int(first, radix: 16), offset <= 4 << 20 else { throw CephAnswer.unreadable }
                let former = Array(value.suffix(16))
                while value.count < offset, !former.isEmpty { value += former }
                guard value.count == offset else { throw CephAnswer.unreadable }
                value += words.dropFirst().compactMap { UInt8($0, radix: 16) }
            }
            room -= value.count
            guard room >= 0 else { throw CephAnswer.unreadable }
            if let key = entry.first { table[String(decoding: key, as: UTF8.self)] = value }
        }
        return table
    }
}

/// The identity and the owner of a repository: the first line of an object. Two pools may append at once, and the first one wins.
struct CephMarker {
    static let name = "ovm.repository"

    let identity: UniqueIdentifier
    let owner: String

    var line: [UInt8] { Array("\(identity) \(owner)\n".utf8) }

    static func first(in bytes: [UInt8]) -> CephMarker? {
        let words = String(decoding: bytes.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self).split(separator: " ")
        guard words.count == 2, let identity = UniqueIdentifier(String(words[0])) else { return nil }
        return CephMarker(identity: identity, owner: String(words[1].prefix(36)))
    }
}
