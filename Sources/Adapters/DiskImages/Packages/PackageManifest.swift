import AgentPorts
import OpenSSLTransport

/// The checksums of the files in an OVA package (DSP0243 §5.1): lines like `SHA256(disk1.vmdk)= 5891b5b5…`.
struct PackageManifest {
    private static let longest = 256 << 10
    private static let chunkBytes = 1 << 20

    private let entries: [(algorithm: RunningDigest.Algorithm, file: String, digest: String)]

    init(_ manifest: ForeignBytes) throws(VolumeError) {
        guard manifest.length <= Self.longest else {
            throw manifest.refusal("(the list of checksums in the OVA file) is too large, and is probably damaged", Self.advice)
        }
        let text = try manifest.text()
        var entries: [(RunningDigest.Algorithm, String, String)] = []
        for line in text.split(whereSeparator: \.isNewline) where !line.allSatisfy(\.isWhitespace) {
            guard let match = line.wholeMatch(of: #/\s*([A-Za-z0-9-]+)\s*\((.+)\)\s*=\s*([0-9A-Fa-f]+)\s*/#),
                let algorithm = RunningDigest.Algorithm(rawValue: match.output.1.lowercased().filter { $0 != "-" })
            else {
                throw manifest.refusal(
                    "in the OVA file has a checksum line that ovm cannot use: \"\(PlainText.shown(line))\"",
                    "Export the machine again, with SHA-256 checksums.")
            }
            entries.append((algorithm, String(match.output.2), match.output.3.lowercased()))
        }
        self.entries = entries
    }

    /// Reads the listed files and compares their checksums.
    ///
    /// - Parameter isWanted: asked again and again. The check ends when it returns false.
    /// - Returns: the names of the files that were compared.
    func check(in folder: PackageFolder, _ allowance: DecompressedBytes.Allowance, while isWanted: () -> Bool) throws(VolumeError) -> Set<
        String
    > {
        var checked: Set<String> = []
        for entry in entries where isWanted() {
            // The reader of the descriptor has refused a missing file if the machine needs it.
            guard let file = try folder.joinedFile(entry.file), checked.insert(file.name).inserted else { continue }
            try allowance.spend(file.length, on: file)
            let digest = RunningDigest(entry.algorithm)
            var offset: Int64 = 0
            while offset < file.length, isWanted() {
                let chunk = try file.bytes(at: offset, most: Self.chunkBytes)
                digest.add(chunk)
                offset += Int64(chunk.count)
            }
            guard !isWanted() || digest.hexadecimal() == entry.digest else {
                throw file.refusal("does not match its checksum in the manifest", Self.advice)
            }
        }
        return checked
    }

    private static let advice = "Copy or export the machine again. If you have edited the file, delete the .mf file."
}
