package import APIDocuments

/// Disks and ISO files by the names of their volumes, where a vm.cfg has paths.
package enum DeviceNames {
    /// Splits a disk in the syntax of a vm.cfg, if its target is the name of a volume: `data` or `data,raw,xvdb,w`. Returns nil if it is a
    /// path, or if the disk is written with keys.
    static func volume(in disk: String) -> (name: String, rest: String)? {
        let name = disk.prefix { $0 != "," }
        guard !name.isEmpty, !name.contains(where: { "/:= ".contains($0) }) else { return nil }
        return (String(name), String(disk.dropFirst(name.count)))
    }

    /// The name of an ISO file from the name of its file: `debian` for `debian.iso`.
    static func image(ofFile name: String) -> String {
        name.lowercased().hasSuffix(".iso") ? String(name.dropLast(4)) : name
    }
}

extension PoolClient {
    /// Inserts a CD.
    ///
    /// - Parameter medium: the name of an ISO file, with or without `.iso`, or a path on the virtual machine's server.
    package func insert(_ medium: String, into drive: String, of machine: String, atNextStart: Bool = false) async throws(ClientError)
        -> ChangedMachine
    {
        guard !medium.contains("/") else { return try await insertMedium(medium, into: drive, of: machine, atNextStart: atNextStart) }
        return try await insertMedium(try await image(medium).path, into: drive, of: machine, atNextStart: atNextStart)
    }

    /// Finds an ISO file by its name, or by the name of its file.
    package func image(_ text: String) async throws(ClientError) -> VolumeDocument {
        let images = try await volumes(kind: "iso").elements
        for name in [text, DeviceNames.image(ofFile: text)] {
            if let found = images.first(where: { $0.name == name }) { return found }
        }
        let near = NearestName.find(DeviceNames.image(ofFile: text), among: images.map(\.name)).map { "Did you mean \"\($0)\"? " } ?? ""
        throw .badRequest(
            cause: """
                There is no ISO file "\(text)". \(near)`ovm iso ls` lists the ISO files, and `ovm iso upload FILE` adds one.
                """)
    }
}
