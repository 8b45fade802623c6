import FoundationEssentials
import Glibc
import PoolModel

/// The checked parts of a source, as Ceph's libraries and the kernel take them.
struct CephLogin: Sendable {
    /// A daemon takes the first mode of the client's list that it allows. So a cluster that does not encrypt still works.
    static let kernelEncryption: String = "ms_mode=prefer-secure"

    let pool: String
    let user: String
    private let key: String
    /// Each is `ADDRESS:PORT`, because the kernel looks up no names.
    private let monitors: [String]
    /// Version 2 of Ceph's protocol has its own ports, usually 3300. Only that version can encrypt.
    let isVersion2: Bool
    /// Whether the libraries take only the mode `secure`.
    var demandsEncryption: Bool = false

    /// - Parameter version2Monitors: unless empty, they replace the monitors of the source.
    init(_ source: StorageSource, version2Monitors: [String] = []) throws(ConnectionFailure) {
        let user = source.user.hasPrefix("client.") ? String(source.user.dropFirst(7)) : source.user
        guard Self.isWord(user), Self.isWord(source.secret, with: "+/=") else {
            throw ConnectionFailure(fault: .denied, detail: "the user or the key is missing or malformed")
        }
        guard source.path.isEmpty || Self.isWord(source.path) else { throw ConnectionFailure(fault: .notFound) }
        let isVersion2 = !version2Monitors.isEmpty || source.hosts.contains { $0.hasSuffix(":3300") }
        let hosts: [String] = version2Monitors.isEmpty ? source.hosts : version2Monitors
        let monitors = hosts.compactMap { Self.resolve($0, usualPort: isVersion2 ? 3_300 : 6_789) }
        guard !monitors.isEmpty else { throw ConnectionFailure(fault: .unreachable, detail: "the names of the monitors are unknown") }
        pool = source.path
        key = source.secret
        self.user = user
        self.monitors = monitors
        self.isVersion2 = isVersion2
    }

    /// Whether the key has the type aes256k. A key begins with its type, in two bytes with the low one first.
    var hasAES256Key: Bool { Data(base64Encoded: key)?.starts(with: [2, 0]) == true }

    /// Whether a text is safe as an argument, in a path, and in a request to the kernel.
    static func isWord(_ text: String, with signs: String = "+_.-") -> Bool {
        guard let first = text.first, first != "-", first != ".", text.utf8.count <= 128 else { return false }
        return text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || signs.contains($0)) }
    }

    /// The settings of Ceph's libraries. They have the key.
    var options: [String: String] {
        let addresses = monitors.map { "[v\(isVersion2 ? 2 : 1):\($0)]" }
        let modes: String = demandsEncryption ? "secure" : "secure crc"
        return [
            "mon_host": addresses.joined(separator: ","), "key": key, "keyring": "/dev/null", "log_file": "", "admin_socket": "",
            "log_to_stderr": "false", "err_to_stderr": "false", "client_mount_timeout": "20", "ms_client_mode": modes,
            "ms_mon_client_mode": modes, "rbd_default_clone_format": "2", "rbd_move_parent_to_trash_on_remove": "true",
        ]
    }

    /// The monitors and the first options of a request to the kernel. It has the key.
    var kernelRequest: String {
        "\(monitors.joined(separator: ",")) name=\(user),secret=\(key)\(isVersion2 ? ",\(Self.kernelEncryption)" : "")"
    }

    private static func resolve(_ host: String, usualPort: UInt16) -> String? {
        var name = host
        var port = usualPort
        if let colon = host.lastIndex(of: ":"), let number = UInt16(host[colon...].dropFirst()) {
            name = String(host[..<colon])
            port = number
        }
        name.removeAll { $0 == "[" || $0 == "]" }
        var list: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(name, nil, nil, &list) == 0, let first = list else { return nil }
        defer { freeaddrinfo(first) }
        var buffer = [CChar](repeating: 0, count: 128)
        guard getnameinfo(first.pointee.ai_addr, first.pointee.ai_addrlen, &buffer, 128, nil, 0, NI_NUMERICHOST) == 0 else { return nil }
        let address = String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        return first.pointee.ai_family == AF_INET6 ? "[\(address)]:\(port)" : "\(address):\(port)"
    }
}
