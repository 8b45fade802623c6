package import PoolModel

/// Reads the machines of an ESXi host. Each call logs in and out again, and changes nothing on the host.
package protocol ESXiPort: Sendable {
    /// Returns the SHA-256 of the certificate at `HOST:PORT`. No secret is sent.
    func fingerprint(of address: String) async throws(VolumeError) -> SHA256Digest

    func machines(_ login: ESXiLogin) async throws(VolumeError) -> [ESXiMachine]

    /// Returns the package that a copy of the machine would be. The machine may run.
    func inspect(_ machine: String, _ login: ESXiLogin) async throws(VolumeError) -> ESXiPackage

    /// Continues an upload with the bytes of that package, for some seconds. The machine must be off, and must still have this version.
    func copy(
        _ machine: String, version: String, _ login: ESXiLogin, to volumes: any VolumePort, for job: TaskID, from offset: Int64
    ) async throws(VolumeError) -> Int64
}

package struct ESXiLogin: Sendable {
    /// `HOST:PORT`.
    package let address: String
    /// The SHA-256 of the only certificate whose holder gets the password.
    package let fingerprint: SHA256Digest
    package let user: String
    package let password: String

    package init(address: String, fingerprint: SHA256Digest, user: String, password: String) {
        self.address = address
        self.fingerprint = fingerprint
        self.user = user
        self.password = password
    }
}

package struct ESXiMachine: Hashable, Sendable {
    package let name: String
    /// The .vmx file, as in `[datastore1] erp/erp.vmx`.
    package let path: String
    /// False also for a suspended machine.
    package let isOff: Bool
    /// The space that its files take on the host.
    package let used: Mebibytes

    package init(name: String, path: String, isOff: Bool, used: Mebibytes) {
        self.name = name
        self.path = path
        self.isOff = isOff
        self.used = used
    }

    /// The cause and the advice for a machine that is not off.
    package static let notOff = "The machine is running or suspended on ESXi. Shut it down there, then import it again."
}

/// The files of a machine as one tar archive.
package struct ESXiPackage: Sendable {
    package let machine: ESXiMachine
    /// Hexadecimal digits, which change when the machine runs or is changed.
    package let version: String
    package let bytes: Int64
    package let contents: PackageContents

    package init(machine: ESXiMachine, version: String, bytes: Int64, contents: PackageContents) {
        self.machine = machine
        self.version = version
        self.bytes = bytes
        self.contents = contents
    }
}
