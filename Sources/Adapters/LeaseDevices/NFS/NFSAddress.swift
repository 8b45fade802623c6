/// The way to a file on an NFS server, from the table of mounts alone. A look at the mount itself would hang with the storage.
struct NFSAddress: Equatable {
    enum Version: Equatable {
        case three
        case four(minor: UInt32)
    }

    let version: Version
    /// A numeric address.
    let host: String
    let port: UInt32
    /// The path of the mounted folder on the server.
    let export: String
    /// The names that lead from that folder to the file.
    let names: [String]

    /// Nil unless the file is on NFS over TCP, without Kerberos and TLS.
    ///
    /// - Parameter mounts: the text of /proc/self/mounts.
    init?(of path: String, mounts: String) {
        let lines = mounts.split(separator: "\n").map { line in
            line.split(separator: " ").map { $0.split(separator: "\\040").joined(separator: " ") }
        }
        let above = lines.filter { $0.count >= 4 && ($0[1] == "/" || path.hasPrefix($0[1] + "/")) }
        // Of two mounts at one place, the later one counts.
        guard let mount = above.reversed().max(by: { $0[1].count < $1[1].count }), ["nfs", "nfs4"].contains(mount[2]) else { return nil }
        func option(_ key: String) -> String? {
            mount[3].split(separator: ",").first { $0.hasPrefix("\(key)=") }.map { String($0.dropFirst(key.count + 1)) }
        }
        let versions: [String?: Version] = ["3": .three, "4.0": .four(minor: 0), "4.1": .four(minor: 1), "4.2": .four(minor: 2)]
        guard let version = versions[option("vers")], let host = option("addr"), ["tcp", "tcp6"].contains(option("proto")),
            option("sec") == "sys", option("xprtsec") ?? "none" == "none"
        else { return nil }
        self.version = version
        self.host = host
        port = option("port").flatMap { UInt32($0) }.flatMap { $0 == 0 ? nil : $0 } ?? 2_049
        export = String(mount[0].drop { $0 != "/" })
        names = path.dropFirst(mount[1].count).split(separator: "/").map(String.init)
    }
}
