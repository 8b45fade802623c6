import PoolModel

// LVM gives space in whole extents. The tag `length` has the bytes of a disk that ends within its last extent.
extension LogicalVolumes.Volume {
    /// The value of the tag for a disk that fills its extents.
    static let wholeLength: String = "whole"

    private var taggedLength: Int64? {
        guard let length: Int64 = self["length"].flatMap({ Int64($0) }), (1..<1 << 60).contains(length) else { return nil }
        // A guest sees only whole sectors.
        return (length + 511) / 512 * 512
    }

    /// The bytes that a guest sees. A draft has all its extents until it gets its note.
    var length: Int64 { note == nil ? bytes : min(bytes, taggedLength ?? bytes) }

    /// The exact length of a draft after `StorageEngine.publish`.
    func length(publishedWith size: Mebibytes) -> Int64 {
        let content: Int64 = min(bytes, taggedLength ?? bytes)
        return Mebibytes(roundingUp: content) < size ? size.bytes : content
    }

    /// The new value of the tag, or nil if the tag is right.
    ///
    /// - Parameter length: nil for all extents.
    func changedTag(forLength length: Int64?) -> String? {
        let value: String = length.map { "\($0)" } ?? Self.wholeLength
        return value == self["length"] ?? Self.wholeLength ? nil : value
    }
}
