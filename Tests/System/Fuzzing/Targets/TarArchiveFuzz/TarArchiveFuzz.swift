@testable import DiskImages

/// libFuzzer calls this function with each input. Each file of an accepted archive lies within it, and its name leaves no folder.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzzTarArchive(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let archive: TarArchive
    do { archive = try TarArchive(FuzzedPackage.archive(start, count)) } catch { return 0 }
    var end: Int64 = 0
    for file in archive.files {
        FuzzedPackage.read(file)
        let parts = file.name.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        precondition(parts.allSatisfy { !$0.isEmpty && !$0.elementsEqual("..".utf8) }, "the path \(file.name) is accepted")
        guard !file.isPacked else { continue }
        precondition(file.start > end && file.length >= 0 && file.start + file.length <= count, "\(file.name) overlaps other data")
        end = file.start + file.length
    }
    precondition(Set(archive.files.map(\.name)).count == archive.files.count, "a name is accepted twice")
    return 0
}
