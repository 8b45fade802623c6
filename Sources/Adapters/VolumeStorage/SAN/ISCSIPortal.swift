import PoolModel

/// The address at which an array offers its iSCSI targets.
struct ISCSIPortal: Hashable, Sendable {
    var host: String
    var port = "3260"

    var text: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// The kernel shows its sessions with numeric addresses.
    func resolved() throws(ConnectionFailure) -> ISCSIPortal {
        if host.contains(":") || host.allSatisfy({ $0.isNumber || $0 == "." }) { return self }
        do throws(StorageStop) {
            return ISCSIPortal(host: try DownloadAddress.addresses(of: host, allowingLocal: true).min() ?? host, port: port)
        } catch { throw ConnectionFailure(fault: .unreachable, detail: "unknown host \(host)") }
    }
}

extension ISCSIPortal {
    /// Reads `HOST[:PORT]`.
    init(_ text: String) {
        let isBracketed = text.hasPrefix("[")
        let end: Character = isBracketed ? "]" : ":"
        let address = text.dropFirst(isBracketed ? 1 : 0).prefix { $0 != end }
        let rest = text[address.endIndex...].drop { !$0.isNumber }
        self.init(host: address.lowercased())
        if let number = UInt16(rest) { port = String(number) }
    }
}
