import AgentPorts

/// The footer of a VHD file (Virtual Hard Disk Image Format Specification 1.0). A file that grows has a copy of it at the start.
enum VHDFooter {
    static let signature = Array("conectix".utf8)
    private static let footerBytes: Int64 = 512
    static let differencing: UInt32 = 4

    static func isAtEnd(of image: ForeignBytes) throws(VolumeError) -> Bool { try image.has(signature, at: image.length - footerBytes) }

    /// Returns the size of the disk in bytes.
    static func check(_ image: ForeignBytes) throws(VolumeError) -> Int64 {
        let place = try image.has(signature, at: 0) ? 0 : image.length - footerBytes
        let fields = Fields(bytes: try image.bytes(at: place, count: Int(footerBytes)), order: .big)
        let type: UInt32 = fields.number(at: 60)
        guard type != differencing else {
            throw image.refusal(
                "depends on a parent VHD file",
                "Merge the files, for example with Merge-VHD of Hyper-V, then upload the result.")
        }
        guard type == 2 || type == 3 else {
            throw image.refusal(
                "is a VHD file of the unknown type \(type)", "Export the disk as a fixed or dynamic VHD file, then upload the result.")
        }
        return Int64(clamping: fields.number(at: 48, as: UInt64.self))
    }
}
