import AgentPorts
import PoolModel

/// The facts in the header of a disk image that connect it to other files. The names are only compared, and never opened.
struct DiskLinks {
    /// The identifiers by which a snapshot can name this image.
    private(set) var identities: [String] = []
    private(set) var parentIdentities: [String] = []
    private(set) var parentNames: [String] = []
    /// The files with the data of a VMDK disk.
    var extents: [String] = []
    /// Whether the header is readable, and needs no parent.
    private(set) var isBase = false
    /// The program that can merge this image with its parents.
    private(set) var merger = Merger.qemu

    enum Merger { case qemu, hyperV, virtualBox }

    private static let longestName = 1_024

    /// Any other file has no links.
    init(of file: ForeignBytes) {
        do throws(VolumeError) { try read(file) } catch { isBase = false }
    }

    private mutating func read(_ file: ForeignBytes) throws(VolumeError) {
        let start = try file.bytes(at: 0, most: 512)
        switch PackageMember.Format(beginningWith: start) ?? .raw {
        case .qcow2: try readQCOW2(file)
        case .vhd: try readVHD(file, at: 0)
        case .vhdx: try readVHDX(file)
        case .vmdk:
            let header = Fields(bytes: try file.bytes(at: 0, count: 44), order: .little)
            let place = Int64(header.number(at: 28, as: UInt32.self)) * 512
            let count = Int(min(256, header.number(at: 36, as: UInt64.self))) * 512
            readVMDK(String(decoding: try file.bytes(at: place, most: count).prefix { $0 != 0 }, as: UTF8.self))
            // The file names itself, perhaps by a former name.
            extents = []
        case .raw:
            if start.count == 512, start[0x40...].starts(with: [0x7F, 0x10, 0xDA, 0xBE]) {
                readVDI(start)
            } else if try VMDKDescriptor.isDescriptor(file) {
                readVMDK(try file.text())
            } else if file.name.lowercased().hasSuffix(".vhd"), try VHDFooter.isAtEnd(of: file) {
                try readVHD(file, at: file.length - 512)
            }
        }
    }

    private mutating func readQCOW2(_ file: ForeignBytes) throws(VolumeError) {
        let header = Fields(bytes: try file.bytes(at: 0, count: 20), order: .big)
        let place = Int64(clamping: header.number(at: 8, as: UInt64.self))
        isBase = place == 0
        guard !isBase else { return }
        let count = min(Self.longestName, Int(header.number(at: 16, as: UInt32.self)))
        parentNames = [String(decoding: try file.bytes(at: place, count: count), as: UTF8.self)]
    }

    private mutating func readVMDK(_ text: String) {
        var values: [String: String] = [:]
        for line in text.split(whereSeparator: \.isNewline).prefix(2_000) where line.utf8.count <= Self.longestName {
            let quoted = line.split(separator: "\"", omittingEmptySubsequences: false).dropFirst().first.map { String($0) }
            let plain: String = line.lowercased().filter { !$0.isWhitespace }
            let parts = plain.split(separator: "=")
            if let quoted, line.hasPrefix("RW ") || line.hasPrefix("RDONLY ") {
                extents.append(quoted)
            } else if parts.count >= 2 {
                values[String(parts[0])] = quoted ?? String(parts[1])
            }
        }
        identities = Self.identifiers([values["ddb.uuid.image"], values["cid"]])
        parentIdentities = Self.identifiers([values["ddb.uuid.parent"], values["parentcid"]])
        if let hint = values["parentfilenamehint"] { parentNames = [hint] }
        if !Self.identifiers([values["ddb.uuid.parent"]]).isEmpty { merger = .virtualBox }
        isBase = values["createtype"] != nil && parentNames.isEmpty && parentIdentities.isEmpty
    }

    private mutating func readVHD(_ file: ForeignBytes, at place: Int64) throws(VolumeError) {
        let footer = Fields(bytes: try file.bytes(at: place, count: 512), order: .big)
        merger = footer.bytes[28...].starts(with: "vbox".utf8) ? .virtualBox : .hyperV
        identities = Self.identifiers([Self.guid(footer.bytes, at: 68)])
        isBase = footer.number(at: 60, as: UInt32.self) != VHDFooter.differencing
        guard !isBase else { return }
        let header = try file.bytes(at: Int64(clamping: footer.number(at: 16, as: UInt64.self)), count: 576)
        parentIdentities = Self.identifiers([Self.guid(header, at: 40)])
        parentNames = [Self.text(Array(header[64...]), .big)]
    }

    /// MS-VHDX 2.2.2 and 2.6.2.6
    private mutating func readVHDX(_ file: ForeignBytes) throws(VolumeError) {
        merger = .hyperV
        for place: Int64 in [64 << 10, 128 << 10] {
            let header = try file.bytes(at: place, count: 48)
            identities += Self.identifiers([Self.guid(header, at: 32)])
        }
        guard let locator = try VHDXHeader.placeOfParentLocator(in: file) else {
            _ = try VHDXHeader.check(file)
            isBase = true
            return
        }
        let table = Fields(bytes: try file.bytes(at: locator, count: 20 + 8 * 12), order: .little)
        for index in 0..<min(8, Int(table.number(at: 18, as: UInt16.self))) {
            let entry = 20 + index * 12
            let place = locator + Int64(table.number(at: entry + 4, as: UInt32.self))
            let count = min(2 * Self.longestName, Int(table.number(at: entry + 10, as: UInt16.self)))
            let value = Self.text(try file.bytes(at: place, count: count), .little)
            // Each value is a GUID in braces, or a path.
            if value.hasSuffix("}") { parentIdentities += Self.identifiers([value]) } else { parentNames.append(value) }
        }
    }

    /// ovm does not import VDI, but it must not advise the conversion of an old file.
    private mutating func readVDI(_ header: [UInt8]) {
        merger = .virtualBox
        identities = Self.identifiers([Self.guid(header, at: 0x188)])
        parentIdentities = Self.identifiers([Self.guid(header, at: 0x1A8)])
        isBase = parentIdentities.isEmpty
    }

    /// Leaves out the values that stand for no disk. Each new disk of VMware has fffffffe.
    private static func identifiers(_ texts: [String?]) -> [String] {
        let all: [String] = texts.map { ($0 ?? "").lowercased().filter(\.isHexDigit) }
        return all.filter { digits in !["ffffffff", "fffffffe"].contains(digits) && !digits.allSatisfy { $0 == "0" } }
    }

    /// The first three parts are stored with the lowest byte first.
    private static func guid(_ bytes: [UInt8], at offset: Int) -> String {
        let order = [3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15]
        let sorted: [UInt8] = order.map { bytes[offset + $0] }
        return Hexadecimal.encode(sorted)
    }

    private static func text(_ bytes: [UInt8], _ order: Fields.Order) -> String {
        let fields = Fields(bytes: bytes, order: order)
        let units = (0..<bytes.count / 2).map { fields.number(at: $0 * 2, as: UInt16.self) }
        return String(decoding: units.prefix { $0 != 0 }, as: UTF16.self)
    }
}
