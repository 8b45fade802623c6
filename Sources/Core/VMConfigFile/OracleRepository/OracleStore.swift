/// A repository of the pool, as far as Oracle VM 3 has filled it. A vm.cfg can name the disks of any such repository.
package struct OracleStore: Sendable {
    /// The folders of a repository of Oracle VM 3.
    enum Folder: String, CaseIterable {
        case machines = "VirtualMachines"
        case templates = "Templates"
        case disks = "VirtualDisks"
        case images = "ISOs"
        case assemblies = "Assemblies"

        /// Finds the folder that has a path of the repository.
        init?(of path: String) { self.init(rawValue: String(path.prefix { $0 != "/" })) }
    }

    /// The JSON file in which Oracle VM Manager repeats its names of disks and ISO files.
    package static let labelFile = ".ovsmeta"

    /// The name in the pool.
    let name: String
    let location: String
    /// In the order of the paths.
    let files: [OracleRepository.File]
    let fileByPath: [String: OracleRepository.File]
    let texts: [String: String]
    let present: OracleRepository.Present
    /// Oracle's identifier in lower case. Nil if neither `.ovsrepo` nor the path has it.
    let identifier: String?
    private let labels: [String: String]

    /// - Parameters:
    ///   - texts: the texts of the files in `OracleRepository.textPaths(in:)`, by their paths.
    ///   - labels: the names in `labelFile`, by the names of the files.
    ///   - present: the objects of the pool, with the paths within this repository.
    package init(
        name: String, location: String, files: [OracleRepository.File], texts: [String: String], labels: [String: String] = [:],
        present: OracleRepository.Present
    ) {
        self.name = name
        self.location = location
        self.texts = texts
        self.labels = labels
        self.present = present
        self.files = files.filter { Folder(of: $0.path) != nil }.sorted { $0.path < $1.path }
        // An administrator can have put a disk into a folder of another name.
        fileByPath = Dictionary(files.map { ($0.path, $0) }) { first, _ in first }
        identifier = Self.identifier(in: texts[OracleRepository.identityFile], location: location)
    }

    /// Whether a repository has files of Oracle VM 3.
    package static func isFound(in files: [OracleRepository.File]) -> Bool { files.contains { Folder(of: $0.path) != nil } }

    /// Whether a repository may be one of Oracle VM, as far as its path and the text of its `.ovsrepo` show.
    package static func isPossible(at location: String, identity text: String?) -> Bool { identifier(in: text, location: location) != nil }

    private static func identifier(in text: String?, location: String) -> String? {
        let key = "OVS_REPO_UUID="
        let stated = text?.split(whereSeparator: \.isNewline).first { $0.hasPrefix(key) }?.dropFirst(key.count)
        return stated.flatMap { identifier($0.filter { !$0.isWhitespace }) } ?? location.split(separator: "/").last.flatMap(identifier)
    }

    /// Returns the 32 digits of an identifier. Nil for any other text.
    static func identifier(_ text: some StringProtocol) -> String? {
        let digits = text.lowercased().filter { $0 != "-" }
        return digits.count == 32 && digits.allSatisfy { $0.isASCII && $0.isHexDigit } ? digits : nil
    }

    func files(in folder: Folder) -> [OracleRepository.File] { files.filter { Folder(of: $0.path) == folder } }

    /// The folders of machines, templates or assemblies, for example `Templates/0004fb00…`.
    func folders(in folder: Folder) -> [String] {
        var folders: [String] = []
        for parts in files(in: folder).map({ $0.path.split(separator: "/") }) where parts.count > 2 {
            let path = "\(parts[0])/\(parts[1])"
            if folders.last != path { folders.append(path) }
        }
        return folders
    }

    /// The name that people have given to a disk or an ISO file, in the form that the pool accepts.
    func label(of path: String) -> String? {
        guard let label = path.split(separator: "/").last.flatMap({ labels[String($0)] }) else { return nil }
        let hasEnding = [".iso", ".img"].contains(where: label.lowercased().hasSuffix)
        // The Manager names an object by its identifier if nobody has chosen a name.
        return OracleNames.tidy(hasEnding ? String(label.dropLast(4)) : label).flatMap { Self.identifier($0) == nil ? $0 : nil }
    }
}
