import FoundationEssentials
import PoolModel
import ServerEnvironment

/// The program `iscsiadm`, with a private and temporary database.
///
/// `iscsiadm` takes a secret only from its arguments or from fixed paths. So it runs in a mount namespace that has another folder there.
struct ISCSIInitiator: Sendable {
    /// The kernel shows this name with each session, also after a restart of the agent.
    enum Interface: String {
        case lasting = "ovm"
        /// A trial always logs in, so it notices a wrong secret.
        case trial = "ovm-trial"
    }

    /// Debian 12 has the database in the first folder, and Debian 13 in the second.
    private static let script = #"for to in /etc/iscsi /var/lib/iscsi; do [ ! -d $to ] || mount -n --bind "$0" $to; done; exec "$@""#
    /// The exit codes of iscsiadm(8).
    private static let sessionExists: Int32 = 15
    private static let faults: [Int32: ConnectionFault] = [
        -1: .unreachable, 4: .unreachable, 8: .unreachable, 11: .unreachable, 19: .denied, 21: .notFound, 24: .denied,
    ]

    let source: StorageSource
    let interface: Interface
    let settings: VolumeStorageSettings

    /// The name of this server's initiator. Empty if it has none.
    static func name(_ settings: VolumeStorageSettings) -> String {
        let key = "InitiatorName="
        let text = SystemFile.text("\(settings.sanConfiguration)/iscsi/initiatorname.iscsi") ?? ""
        guard let line = text.split(separator: "\n").last(where: { $0.hasPrefix(key) }) else { return "" }
        return String(decoding: line.utf8.dropFirst(key.count).prefix { $0 > 0x20 && $0 < 0x7F }.prefix(223), as: UTF8.self)
    }

    var sessions: [ISCSISession] { ISCSISession.all(settings).filter { $0.interface == interface.rawValue } }

    /// Logs in at all targets of a portal.
    ///
    /// - Returns: the refusal of a target. That target may be meant for somebody else.
    func logIn(at portal: ISCSIPortal, except known: [String] = []) throws(ConnectionFailure) -> ConnectionFailure? {
        // Debian makes the name at the first start of the daemon.
        if Self.name(settings).isEmpty { SANProgram.systemctl.run(["start", "iscsid.service"]) }
        let folder = try makeDatabase()
        defer { delete(folder) }
        let listing = try run(["-m", "discovery", "-t", "st", "-p", portal.text, "-o", "nonpersistent"], in: folder)
        var refusal: ConnectionFailure?
        for target in Self.targets(in: listing) where !known.contains(target) {
            let node = ["-m", "node", "-T", target, "-p", portal.text, "-I", interface.rawValue]
            do throws(ConnectionFailure) {
                try run(node + ["-o", "new"], in: folder)
                try run(node + ["--login"], in: folder)
            } catch { refusal = error }
        }
        return refusal
    }

    func logOut(_ session: ISCSISession) throws(ConnectionFailure) {
        let folder = try makeDatabase()
        defer { delete(folder) }
        try run(["-m", "session", "-r", "\(session.number)", "--logout"], in: folder)
    }

    /// The array chooses these names, and `iscsiadm` makes folders of them.
    static func targets(in listing: String) -> [String] {
        let names = listing.split(separator: "\n").compactMap { $0.split(separator: " ").dropFirst().first }.map(String.init)
        let sound = names.filter { name in
            name.first?.isLetter == true && name.allSatisfy { $0.isLetter || $0.isNumber || ".:-_".contains($0) }
        }
        return Array(Set(sound).sorted().prefix(64))
    }

    /// The server's own settings, with a short limit for reaching a portal, and with the secret. A later line replaces an earlier one.
    var configuration: String {
        let own = SystemFile.text("\(settings.sanConfiguration)/iscsi/iscsid.conf") ?? ""
        var lines: [String] = own.split(separator: "\n").map(String.init).filter { !$0.hasPrefix("#") && !$0.contains(".auth.") }
        lines += ["node.startup = manual", "node.session.initial_login_retry_max = 3", "node.session.reopen_max = 0"]
        lines += ["discovery.sendtargets.reopen_max = 0", "discovery.sendtargets.timeo.login_timeout = 4"]
        for step in ["auth", "active"] { lines.append("discovery.sendtargets.timeo.\(step)_timeout = 15") }
        for key in ["node.session.auth", "discovery.sendtargets.auth"] where !source.user.isEmpty && !source.secret.isEmpty {
            lines += ["\(key).authmethod = CHAP", "\(key).username = \(source.user)", "\(key).password = \(source.secret)"]
        }
        return lines.joined(separator: "\n") + "\n"
    }

    private func makeDatabase() throws(ConnectionFailure) -> String {
        let path = "\(settings.runFolder)/iscsi-" + String(UInt64.random(in: .min ... .max), radix: 16)
        do throws(StorageStop) {
            _ = try OpenFolder.local(settings.runFolder)
            let folder = try OpenFolder.local(path)
            let record = "iface.iscsi_ifacename = \(interface.rawValue)\niface.transport_name = tcp\n"
            try OpenFolder.local("\(path)/ifaces").write(Array(record.utf8), to: interface.rawValue)
            try folder.write(Array("InitiatorName=\(Self.name(settings))\n".utf8), to: "initiatorname.iscsi")
            try folder.write(Array(configuration.utf8), to: "iscsid.conf")
        } catch {
            delete(path)
            throw .san(error)
        }
        return path
    }

    /// After a failure, the next boot deletes the folder.
    private func delete(_ folder: String) { do { try FileManager.default.removeItem(atPath: folder) } catch { return } }

    @discardableResult
    private func run(_ arguments: [String], in folder: String) throws(ConnectionFailure) -> String {
        let answer = SANProgram.unshare.run(["--mount", "/bin/sh", "-ec", Self.script, folder, SANProgram.iscsiadm.path] + arguments)
        if answer.status == 0 || answer.status == Self.sessionExists { return answer.output }
        throw ConnectionFailure(fault: Self.faults[answer.status] ?? .other, detail: answer.errors.replacing("iscsiadm: ", with: ""))
    }
}
