import AgentPorts

@testable import DiskImages

private struct Memory: ByteSource {
    let content: [UInt8]
    var length: Int64 { Int64(content.count) }

    func bytes(at offset: Int64, count: Int, of name: String) -> [UInt8] { Array(content[Int(offset)..<Int(offset) + count]) }
}

/// libFuzzer calls this function with each input. Each file of an accepted archive lies within it, and its name leaves no folder.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzzTarArchive(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    var bytes = Array(UnsafeBufferPointer(start: start, count: count))
    repairSums(&bytes)
    let archive: TarArchive
    do { archive = try TarArchive(ForeignBytes(Memory(content: bytes), name: "fuzz.ova")) } catch { return 0 }
    var end: Int64 = 0
    for file in archive.files {
        precondition(file.start > end && file.length >= 0 && file.start + file.length <= count, "\(file.name) overlaps other data")
        end = file.start + file.length
        let parts = file.name.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        precondition(parts.allSatisfy { !$0.isEmpty && !$0.elementsEqual("..".utf8) }, "the path \(file.name) is accepted")
    }
    precondition(Set(archive.files.map(\.name)).count == archive.files.count, "a name is accepted twice")
    return 0
}

/// Gives each block that looks like a header its right checksum. Otherwise hardly any changed header would be read.
private func repairSums(_ bytes: inout [UInt8]) {
    for block in stride(from: 0, through: bytes.count - 512, by: 512) where bytes[block + 257] == UInt8(ascii: "u") {
        let field = block + 148..<block + 156
        for index in field { bytes[index] = 32 }
        let sum = String(bytes[block..<block + 512].reduce(0) { $0 + Int($1) }, radix: 8)
        bytes.replaceSubrange(field.prefix(sum.utf8.count), with: sum.utf8)
    }
}
