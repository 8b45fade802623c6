import Glibc
import ServerEnvironment

/// The kernel's devices for the LUNs and their volumes.
protocol LUNMapper: Sendable {
    /// The multipath device. Nil if the LUN is not connected.
    func device(ofLUN wwid: String) -> String?
    /// The sizes of all devices in bytes, by their names.
    func sizes() -> [String: Int64]
    func path(of name: String) -> String
    /// Makes or corrects a device that consists of these bytes of a LUN.
    func map(_ name: String, uuid: String, to ranges: [Range<Int64>], ofLUN wwid: String) throws(StorageStop)
    /// Returns false if the device stays, because it is open.
    func remove(_ name: String) -> Bool
    /// Lets all reads and writes of a device fail.
    func cutOff(_ name: String)
    func clear(_ range: Range<Int64>, of name: String) throws(StorageStop)
}

/// Makes the devices with `dmsetup`.
struct KernelLUNMapper: LUNMapper {
    /// udev may wait for other storage. So this type makes and deletes the nodes itself.
    private static let withoutUdev = ["--noudevsync", "--noudevrules"]

    /// The folder of sysfs(5).
    let system: String

    private var blocks: [String] { SystemFile.names(in: "\(system)/block", limit: 100_000).filter { $0.hasPrefix("dm-") } }

    private func value(_ name: String, of block: String) -> String? { SystemFile.line("\(system)/block/\(block)/\(name)") }

    private func block(ofLUN wwid: String) -> String? {
        blocks.first { value("dm/uuid", of: $0) == "mpath-\(wwid)" && value("size", of: $0) != "0" }
    }

    func device(ofLUN wwid: String) -> String? { block(ofLUN: wwid).map { "/dev/\($0)" } }

    func sizes() -> [String: Int64] {
        var sizes: [String: Int64] = [:]
        for block in blocks {
            if let name = value("dm/name", of: block) { sizes[name] = (Int64(value("size", of: block) ?? "") ?? 0) &* 512 }
        }
        return sizes
    }

    func path(of name: String) -> String { "/dev/mapper/\(name)" }

    static func table(of ranges: [Range<Int64>], on number: String) -> String {
        var table = ""
        var sector = 0
        for range in ranges {
            table += "\(sector) \(range.count / 512) linear \(number) \(range.lowerBound / 512)\n"
            sector += range.count / 512
        }
        return table
    }

    /// The kernel refuses a table that ends within a block of the device below it.
    ///
    /// - Parameter folder: the folder of that device in sysfs.
    static func wholeBlocks(_ bytes: Int64, ofDevice folder: String) -> Int64 {
        let block: Int64 = max(512, SystemFile.line("\(folder)/queue/logical_block_size").flatMap { Int64($0) } ?? 512)
        return (bytes + block - 1) / block * block
    }

    func map(_ name: String, uuid: String, to ranges: [Range<Int64>], ofLUN wwid: String) throws(StorageStop) {
        let action = "make the device \(name)"
        guard let block = block(ofLUN: wwid), let number = value("dev", of: block) else { throw .san(action, "its LUN is not connected") }
        let whole: [Range<Int64>] = ranges.map { $0.lowerBound..<Self.wholeBlocks($0.upperBound, ofDevice: "\(system)/block/\(block)") }
        let table = Self.table(of: whole, on: number)
        let dmsetup = SANProgram.dmsetup
        if sizes()[name] == nil {
            try dmsetup.output(["create", name, "--uuid", uuid] + Self.withoutUdev, input: table, to: action)
        } else if try dmsetup.output(["table", name], to: action) != table {
            try dmsetup.output(["reload", name] + Self.withoutUdev, input: table, to: action)
            try dmsetup.output(["resume", "--nolockfs", "--noflush", name] + Self.withoutUdev, to: action)
        }
        try dmsetup.output(["mknodes", name], to: action)
    }

    func remove(_ name: String) -> Bool {
        guard sizes()[name] == nil || SANProgram.dmsetup.run(["remove", name] + Self.withoutUdev).status == 0 else { return false }
        unlink(path(of: name))
        return true
    }

    func cutOff(_ name: String) { SANProgram.dmsetup.run(["wipe_table", "--nolockfs", "--noflush", name] + Self.withoutUdev) }

    func clear(_ range: Range<Int64>, of name: String) throws(StorageStop) {
        try LUNClearing(path: path(of: name), system: system).clear(range)
    }
}
