package import AgentPorts
import FoundationEssentials

/// The files of one machine on the computer of an operator: a descriptor, and the disks beside it. A client uploads them as one archive.
///
/// The same readers as on the server find the disks. So a missing file or a snapshot is refused before gigabytes were sent.
package struct LooseFiles: Sendable {
    /// The folder of the descriptor.
    package let folder: String
    /// The paths within the folder, with the descriptor first.
    package let names: [String]

    /// - Parameter path: a descriptor, or the folder with one.
    /// - Returns: nil for any other file, which is uploaded as it is.
    package init?(at path: String) throws(VolumeError) {
        guard let (folder, name, format) = try Self.descriptor(at: path) else { return nil }
        let descriptor = ForeignBytes(try OpenImage("\(folder)/\(name)", name: name), name: name)
        if format == .vmdk, try !VMDKDescriptor.isDescriptor(descriptor), name == PackageFolder.lastPart(of: path) { return nil }
        let root = URL(filePath: folder).resolvingSymlinksInPath().path()
        let files = PackageFolder(around: descriptor) { (name) throws(VolumeError) in
            let path = "\(folder)/\(name)"
            var isFolder = false
            guard FileManager.default.fileExists(atPath: path, isDirectory: &isFolder), !isFolder else { return nil }
            // A stranger's descriptor and links could make an operator upload any of his files.
            guard URL(filePath: path).resolvingSymlinksInPath().path().hasPrefix(root.hasSuffix("/") ? root : "\(root)/") else {
                throw VolumeError(.other, "\(PlainText.shown(name)) is a link that leaves the folder. Replace the link by a copy of the file.")
            }
            return ForeignBytes(try OpenImage(path, name: name), name: name)
        }
        _ = try format.read(files)
        if format == .ovf { _ = try files.file("\(name.dropLast(4)).mf") }
        self.folder = folder
        names = files.used
    }

    private static func descriptor(at path: String) throws(VolumeError) -> (folder: String, name: String, format: DescriptorFormat)? {
        var isFolder = false
        guard FileManager.default.fileExists(atPath: path, isDirectory: &isFolder) else { return nil }
        guard isFolder else {
            let name = PackageFolder.lastPart(of: path)
            let folder = name == path ? "." : String(path.dropLast(name.count))
            return DescriptorFormat.allCases.first { $0.matches(name) }.map { (folder, name, $0) }
        }
        let names: [String]
        do { names = try FileManager.default.contentsOfDirectory(atPath: path).filter { !$0.hasPrefix(".") }.sorted() } catch {
            throw VolumeError(.other, "The folder \(path) cannot be read. Check its permissions.")
        }
        guard let (name, format) = try DescriptorFormat.choose(among: names, in: path) else {
            throw VolumeError(.other, "The folder \(path) has no .ovf, .vmx or vm.cfg file. Name the file that you want to import.")
        }
        return (path, name, format)
    }
}
