import Glibc
package import PoolModel
import ServerEnvironment
import Synchronization

/// The devices of each domain of the pool, in a file with the name of its UUID. The lease holder reads these files, because it must not
/// wait for xenstored.
package final class DeviceClaims: Sendable {
    private let folder: String
    private let sysfs: Sysfs
    /// The domains that Xen may not have yet.
    private let building = Mutex<Set<UniqueIdentifier>>([])

    /// - Parameter root: the folder with `run` and `sys`.
    package init(root: String = "") {
        folder = "\(root)/run/xen/ovm-devices"
        sysfs = Sysfs(root: root)
    }

    package func addresses(of domain: UniqueIdentifier) -> [DeviceAddress] {
        (SystemFile.text("\(folder)/\(domain)") ?? "").split(separator: "\n").compactMap { DeviceAddress($0) }
    }

    /// Claims the devices for a domain that is about to be built, and deletes the claims of domains that have gone.
    ///
    /// - Parameter exists: whether Xen has a domain.
    package func begin(
        _ domain: UniqueIdentifier, devices: [AssignedDevice], exists: (UniqueIdentifier) -> Bool
    ) throws(FileFailure) {
        try building.withLock { (building) throws(FileFailure) in
            var taken: [DeviceAddress] = []
            for owner in SystemFile.names(in: folder, limit: 65_536).compactMap({ UniqueIdentifier($0) }) {
                if !building.contains(owner), !exists(owner) { remove(owner) }
                taken += addresses(of: owner)
            }
            guard !devices.isEmpty else { return }
            try requireFree(devices, taken: taken)
            try write(addresses(of: domain) + devices.map(\.address), of: domain)
            building.insert(domain)
        }
    }

    /// From now on, the claim counts only while Xen has the domain.
    package func endBuild(of domain: UniqueIdentifier) { building.withLock { _ = $0.remove(domain) } }

    /// Deletes a claim, unless a newer domain has the same UUID.
    func release(_ domain: UniqueIdentifier, exists: (UniqueIdentifier) -> Bool) {
        building.withLock { building in
            if !building.contains(domain), !exists(domain) { remove(domain) }
        }
    }

    private func remove(_ domain: UniqueIdentifier) { unlink("\(folder)/\(domain)") }

    private func requireFree(_ devices: [AssignedDevice], taken: [DeviceAddress]) throws(FileFailure) {
        var taken = taken
        for device in devices {
            guard !taken.contains(device.address) else { throw FileFailure(reason: device.takenSentences) }
            // A USB device goes away with its controller.
            let chain = sysfs.chain(to: device.address.node)
            if let other = taken.first(where: { chain.contains($0) || sysfs.chain(to: $0.node).contains(device.address) }) {
                throw FileFailure(
                    reason: """
                        \(device.subject) and the device \(other) cannot both be passed through, because one is the controller of the \
                        other. Plug the USB device into another controller.
                        """)
            }
            taken.append(device.address)
        }
    }

    private func write(_ addresses: [DeviceAddress], of domain: UniqueIdentifier) throws(FileFailure) {
        guard mkdir(folder, 0o700) == 0 || errno == EEXIST else { throw FileFailure("create \(folder)", errno) }
        let path = "\(folder)/\(domain)"
        let bytes = Array(addresses.map { "\($0)\n" }.joined().utf8)
        try DraftFile(path: path, draft: path + ".new").write { (descriptor) throws(FileFailure) in
            guard Glibc.write(descriptor, bytes, bytes.count) == bytes.count else { throw FileFailure("write \(path)", errno) }
        }
    }
}

extension AssignedDevice {
    /// The device as the subject of a sentence.
    var subject: String { "The device \(name) (\(address))" }

    var takenSentences: String { "\(subject) belongs to another domain. Run `xl list` on the server, and stop that domain." }
}
