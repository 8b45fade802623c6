/// The rules for the names of logical volumes.
enum LogicalVolumeName {
    static let binPrefix = ".bin-"

    static func require(_ file: String) throws(StorageStop) {
        guard Self.isName(file), !Self.isReserved(file) else {
            throw .other("LVM does not allow the disk name \"\(file)\". Choose another name.")
        }
    }

    /// Names go to LVM as arguments, so they must not look like options.
    static func isName(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.count <= 100 && name.utf8.first != UInt8(ascii: "-") && name.utf8.first != UInt8(ascii: ".")
            && name.unicodeScalars.allSatisfy { $0.isASCII && ($0.properties.isAlphabetic || "0123456789+_.-".unicodeScalars.contains($0)) }
    }

    /// LVM uses these names itself. It would refuse them only at the end, when the draft gets its name.
    private static let reservedBeginnings = ["snapshot", "pvmove"]
    private static let reservedParts = [
        "_cdata", "_cmeta", "_corig", "_cpool", "_cvol", "_imeta", "_iorig", "_mimage", "_mlog", "_pmspare", "_rimage", "_rmeta", "_tdata",
        "_tmeta", "_vdata", "_vorigin", "_wcorig",
    ]

    private static func isReserved(_ name: String) -> Bool {
        reservedBeginnings.contains { name.hasPrefix($0) } || reservedParts.contains { name.contains($0) }
    }

}
