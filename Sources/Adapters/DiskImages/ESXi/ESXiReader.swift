package import AgentPorts
import OpenSSLTransport
package import PoolModel

/// Reads machines from ESXi hosts. It keeps nothing between two calls.
package struct ESXiReader: ESXiPort {
    /// A server that passes the request of a browser on waits for 30 s.
    private static let copyTime = Duration.seconds(15)
    private static let pieceBytes = (1 << 20)...(32 << 20)

    private let threads = ImageThreads()

    package init() {}

    package func fingerprint(of address: String) async throws(VolumeError) -> SHA256Digest {
        try await threads.run { (stop) throws(VolumeError) in try ESXiLine.certificate(of: address, stop).fingerprint }
    }

    package func machines(_ login: ESXiLogin) async throws(VolumeError) -> [ESXiMachine] {
        try await threads.run { (stop) throws(VolumeError) in
            let session = try ESXiSession(login, stop)
            defer { session.logOut() }
            return try session.machines(stop)
        }
    }

    package func inspect(_ name: String, _ login: ESXiLogin) async throws(VolumeError) -> ESXiPackage {
        try await threads.run { (stop) throws(VolumeError) in
            let session = try ESXiSession(login, stop)
            defer { session.logOut() }
            let machine = try session.machine(named: name, stop)
            let archive = try Self.archive(of: machine, session, stop)
            let found = try PackageReader(of: ForeignBytes(archive, name: name), while: { stop.isOff }).contents()
            let contents = PackageContents(members: found.members.map(\.record), machines: found.machines)
            return ESXiPackage(machine: machine, version: archive.version, bytes: archive.length, contents: contents)
        }
    }

    package func copy(
        _ name: String, version: String, _ login: ESXiLogin, to volumes: any VolumePort, for job: TaskID, from start: Int64
    ) async throws(VolumeError) -> Int64 {
        let end = ContinuousClock.now + Self.copyTime
        let stop = StopSign()
        let session = try await threads.run { (stop) throws(VolumeError) in try ESXiSession(login, stop) }
        let result: Result<Int64, VolumeError> = await withTaskCancellationHandler {
            do throws(VolumeError) {
                let archive = try await unchanged(name, version, session, stop)
                var offset = start
                var size = Self.pieceBytes.lowerBound
                while offset < archive.length, offset == start || ContinuousClock.now < end {
                    let began = ContinuousClock.now
                    let count = Int(min(Int64(size), archive.length - offset))
                    let piece = try await threads.run { [offset] (_) throws(VolumeError) in
                        try archive.bytes(at: offset, count: count, of: name)
                    }
                    // The last piece completes the package, so all bytes must be from one version by then.
                    if offset + Int64(count) == archive.length { _ = try await unchanged(name, version, session, stop) }
                    offset = try await volumes.receive(piece, at: offset, for: job)
                    if ContinuousClock.now - began < .seconds(2) { size = min(2 * size, Self.pieceBytes.upperBound) }
                }
                return .success(offset)
            } catch { return .failure(error) }
        } onCancel: {
            stop.set()
        }
        try await threads.run { (_) throws(VolumeError) in session.logOut() }
        return try result.get()
    }

    private func unchanged(_ name: String, _ version: String, _ session: ESXiSession, _ stop: StopSign) async throws(VolumeError)
        -> ESXiArchive
    {
        try await threads.run { (_) throws(VolumeError) in
            let machine = try session.machine(named: name, stop)
            guard machine.isOff else { throw VolumeError(.other, ESXiMachine.notOff) }
            let archive = try Self.archive(of: machine, session, stop)
            guard archive.version == version else {
                throw VolumeError(
                    .other, "The machine has run or was changed on ESXi since this copy began. Import it again, for a new copy.")
            }
            return archive
        }
    }

    private static func archive(of machine: ESXiMachine, _ session: ESXiSession, _ stop: StopSign) throws(VolumeError) -> ESXiArchive {
        try ESXiArchive(of: machine, datastores: try session.datastores(stop)) { (path) throws(VolumeError) in
            guard let file = try DatastoreFile.open(path, session.line, stop) else { return nil }
            return (file, file.changed)
        }
    }
}
