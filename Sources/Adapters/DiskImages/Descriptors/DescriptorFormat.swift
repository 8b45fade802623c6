import AgentPorts

/// The kinds of files that describe a machine or a disk, and name the files beside them. A package with several kinds uses the first.
enum DescriptorFormat: CaseIterable {
    case ovf, vmx, oracle
    /// A disk without a machine: `web.vmdk` with `web-flat.vmdk`.
    case vmdk

    func matches(_ path: String) -> Bool {
        let name = PackageFolder.lastPart(of: path).lowercased()
        return switch self {
        case .ovf: name.hasSuffix(".ovf")
        case .vmx: name.hasSuffix(".vmx") || name.hasSuffix(".vmtx")
        case .oracle: name == "vm.cfg"
        case .vmdk: name.hasSuffix(".vmdk") && name.firstMatch(of: #/-(flat|ctk|delta|sesparse|[fs][0-9]{3})\.vmdk$/#) == nil
        }
    }

    /// Finds the one descriptor among the files of an archive or a folder. Nil if there is none.
    static func choose(among paths: [String], in place: String) throws(VolumeError) -> (path: String, format: DescriptorFormat)? {
        for format in allCases {
            let found = paths.filter(format.matches)
            guard let path = found.first else { continue }
            guard found.count == 1 else {
                let names = found.prefix(4).map { PlainText.shown($0) }.joined(separator: ", ")
                throw VolumeError(
                    .other, "\(PlainText.shown(place)) has several machines or disks: \(names). Import one of these files at a time.")
            }
            return (path, format)
        }
        return nil
    }

    func read(_ folder: PackageFolder) throws(VolumeError) -> DescribedPackage {
        switch self {
        case .ovf: return try OVFDescriptor.read(folder)
        case .vmx: return try VMXDescriptor.read(folder)
        case .oracle: return try OracleTemplate.read(folder)
        case .vmdk:
            let file = folder.descriptor
            guard
                let image = try VMDKDescriptor.isDescriptor(file) ? VMDKDescriptor.image(of: file, in: folder) : PackageImage(.image, file)
            else { throw file.refusal("only points to a LUN (raw device mapping)", "Attach that LUN (`ovm vm disk attach`).") }
            var package = DescribedPackage(of: file)
            try package.add(image)
            return package
        }
    }
}
