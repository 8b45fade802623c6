import Glibc
import PoolModel

/// The Unix socket at which QEMU serves the display of a domain. Only root can reach it.
///
/// A restricted QEMU can connect to each TCP port of its server, and so to the displays of other guests. It creates its own socket before
/// it gives up its rights.
struct DisplaySocket {
    private static let folder = "/run/xen/ovm-displays"
    let path: String

    /// A server has at most one domain with a UUID.
    init(of domain: UniqueIdentifier) { path = "\(Self.folder)/\(domain)" }

    var exists: Bool { access(path, F_OK) == 0 }

    /// Makes the folder, and removes the socket of a former domain.
    func prepare() throws(FileFailure) {
        guard mkdir(Self.folder, 0o700) == 0 || errno == EEXIST else { throw FileFailure("create \(Self.folder)", errno) }
        remove()
    }

    func remove() { unlink(path) }
}
