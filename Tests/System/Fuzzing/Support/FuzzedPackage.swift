import AgentPorts
import PoolModel

@testable import DiskImages

private struct Memory: ByteSource {
    let content: [UInt8]
    var length: Int64 { Int64(content.count) }

    func bytes(at offset: Int64, count: Int, of name: String) -> [UInt8] { Array(content[Int(offset)..<Int(offset) + count]) }
}

/// The checks that the targets for packages share. Each target has a link to this file.
enum FuzzedPackage {
    static func file(_ bytes: some Sequence<UInt8>, named name: String) -> ForeignBytes {
        ForeignBytes(Memory(content: Array(bytes)), name: name)
    }

    /// The input is the descriptor. Behind a form feed, it is the content of each file that the descriptor names.
    static func read(_ start: UnsafePointer<UInt8>?, _ count: Int, as format: DescriptorFormat) {
        let parts = UnsafeBufferPointer(start: start, count: count).split(separator: 12, maxSplits: 1, omittingEmptySubsequences: false)
        let other = parts.count > 1 ? Array(parts[1]) : [0]
        let folder = PackageFolder(around: file(parts[0], named: "descriptor")) { name in
            precondition(
                !name.utf8.split(separator: 47, omittingEmptySubsequences: false).contains { $0.isEmpty || Array($0) == [46, 46] })
            return name.utf8.last == UInt8(ascii: "x") ? nil : file(other, named: name)
        }
        do { check(try format.read(folder)) } catch { return }
    }

    /// An accepted machine has values that the pool can store, and its disks can be read.
    static func check(_ package: DescribedPackage) {
        for var machine in package.machines {
            precondition(machine.disks.allSatisfy { name in package.images.contains { $0.name == name } }, "a disk has no image")
            // The archive limits the names of files.
            (machine.disks, machine.drives) = (machine.disks.map { _ in "" }, machine.drives.map { _ in "" })
            precondition(machine.isWithinLimits && (0...PoolLimits.virtualCPUs).contains(machine.virtualCPUs), "\(machine)")
        }
        for image in package.images { if let bytes = image.bytes { read(bytes) } }
    }

    static func read(_ file: ForeignBytes) {
        var offset: Int64 = 0
        do {
            for _ in 0..<8 {
                guard let range = file.data(from: offset) else { break }
                precondition(!range.isEmpty && range.lowerBound >= offset && range.upperBound <= file.length, "data outside of the file")
                _ = try file.bytes(at: max(0, range.upperBound - 700), most: 1_400)
                offset = range.upperBound
            }
            _ = try PartitionTable.firmware(of: file)
        } catch { preconditionFailure("an accepted file cannot be read: \(error)") }
    }

    /// Gives each block that looks like a tar header its right checksum. Otherwise hardly any changed header would be read.
    static func archive(_ start: UnsafePointer<UInt8>?, _ count: Int) -> ForeignBytes {
        var bytes = Array(UnsafeBufferPointer(start: start, count: count))
        for block in stride(from: 0, through: bytes.count - 512, by: 512) where bytes[block + 257] == UInt8(ascii: "u") {
            let field = block + 148..<block + 156
            for index in field { bytes[index] = 32 }
            let sum = String(bytes[block..<block + 512].reduce(0) { $0 + Int($1) }, radix: 8)
            bytes.replaceSubrange(field.prefix(sum.utf8.count), with: sum.utf8)
        }
        return file(bytes, named: "fuzz.tar")
    }
}
