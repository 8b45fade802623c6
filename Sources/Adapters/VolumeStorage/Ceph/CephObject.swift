import FoundationEssentials
import Glibc
import PoolModel

/// An object in Ceph's pool, with its content and its table of keys and values. Each change of one key is atomic.
struct CephObject {
    let client: CephClient
    let name: String

    func ask(_ call: CephRequest.ObjectCall, within time: Duration = CephClient.usualTime) -> CephAnswer {
        client.ask(.object(name: name, call: call), within: time)
    }

    private func write(_ call: CephRequest.ObjectCall) throws(StorageStop) { try ask(call).require(to: "write the object \(name)") }

    /// A missing object is empty.
    func content() throws(StorageStop) -> [UInt8] { try ask(.read).require(to: "read the object \(name)", allowing: ENOENT) }
    func replace(with bytes: [UInt8]) throws(StorageStop) { try write(.replace(bytes: Data(bytes))) }
    func append(_ bytes: [UInt8]) throws(StorageStop) { try write(.append(bytes: Data(bytes))) }
    func delete() throws(StorageStop) { try ask(.delete).require(to: "delete the object \(name)", allowing: ENOENT) }

    func set(_ key: String, to bytes: [UInt8]) throws(StorageStop) { try write(.setKey(key: key, bytes: Data(bytes))) }

    func remove(_ key: String) throws(StorageStop) {
        try ask(.removeKey(key: key)).require(to: "write the object \(name)", allowing: ENOENT)
    }

    func value(of key: String) throws(StorageStop) -> [UInt8]? { try table(prefix: key)[key] }

    func table(prefix: String = "") throws(StorageStop) -> [String: [UInt8]] {
        let answer: CephAnswer = ask(.table(prefix: prefix))
        if answer.code == ENOENT { return [:] }
        return try answer.decode([String: Data].self, to: "read the object \(name)").mapValues { [UInt8]($0) }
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
