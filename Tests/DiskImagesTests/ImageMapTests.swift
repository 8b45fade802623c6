import PoolModel
import Testing

@testable import DiskImages

@Suite("The map of a disk image")
struct ImageMapTests {
    /// An image of 64 KiB in the middle of a package, for a disk of 1 MiB.
    private let member = PackageMember(name: "disk", format: .qcow2, offset: 8_192, length: 65_536, size: Mebibytes(1))

    private func map(_ first: String, rest: Int64 = 4_096) -> ImageMap? {
        let zeros = #"{"start": \#(rest), "length": \#((1 << 20) - rest), "zero": true}"#
        return ImageMap(Array("[{\(first)}, \(zeros)]".utf8), of: member)
    }

    @Test("the places count from the beginning of the package, and zeros have none")
    func readsPlaces() {
        let found = map(#""start": 0, "length": 4096, "zero": false, "offset": 61440"#)

        #expect(found?.extents == [ImageMap.Extent(diskOffset: 0, fileOffset: 69_632, length: 4_096)])
    }

    @Test(
        "compressed data has no place, and no place may lie outside the image or the disk",
        arguments: [
            #""start": 0, "length": 4096, "zero": false"#,
            #""start": 0, "length": 4096, "zero": false, "offset": 61441"#,
            #""start": 0, "length": 4096, "zero": false, "offset": -4096"#,
            #""start": 0, "length": 4096, "zero": false, "offset": 9223372036854775807"#,
            #""start": 0, "length": 9223372036854775807, "zero": true"#,
            #""start": 4096, "length": 4096, "zero": false, "offset": 0"#,
            #""start": 0, "length": 8192, "zero": false, "offset": 0"#,
            "nonsense",
        ])
    func refuses(line: String) { #expect(map(line) == nil) }

    @Test("an empty extent is refused, because the file system would share the rest of the package")
    func refusesEmptyExtent() { #expect(map(#""start": 0, "length": 0, "zero": false, "offset": 0"#, rest: 0) == nil) }

    @Test("a map that ends before the disk is refused")
    func refusesShortMap() { #expect(ImageMap(Array("[]".utf8), of: member) == nil) }
}
