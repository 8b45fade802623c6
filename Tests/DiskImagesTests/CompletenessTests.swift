import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import DiskImages

@Suite("Images that are cut off or unknown")
struct CompletenessTests {
    private let tool = DiskImageTool()

    @Test(
        "an image that lacks its second half, or only its last data, is refused",
        arguments: [
            ("qcow2", "compat=1.1"), ("qcow2", "cluster_size=512"), ("qcow2", "extended_l2=on"), ("vmdk", "subformat=monolithicSparse"),
            ("vmdk", "subformat=streamOptimized"), ("vpc", "subformat=dynamic"),
        ])
    func refusesCutImage(format: String, options: String) async throws {
        let shop = try Workshop()
        _ = try shop.makeDisk()
        let name = try shop.convert(to: format, options)
        let whole = try shop.read(name)
        let end = try #require(whole.dropLast(512).lastIndex { $0 != 0 })

        _ = try await tool.inspect(shop.path(name), name: name)
        for length in [whole.count / 2, end / 512 * 512 - 1_024] {
            try shop.write(whole.prefix(min(length, end)), to: "cut")
            let path = shop.path("cut")
            #expect(await refusal { () async throws(VolumeError) in _ = try await tool.inspect(path, name: "cut") } != nil, "\(length)")
        }
    }

    @Test("a VHD of VirtualBox or Azure keeps its last sectors", arguments: ["vbox", "wa\0\0"])
    func keepsLastSectors(maker: String) async throws {
        let shop = try Workshop()
        let disk = try shop.makeDisk()
        var image = try shop.read(try shop.convert(to: "vpc", "subformat=fixed,force_size=on"))
        let footer = image.count - 512
        image.replaceSubrange(footer + 28..<footer + 32, with: maker.utf8)
        // 240 cylinders, 4 heads and 17 sectors are a little less than 8 MiB.
        image.replaceSubrange(footer + 56..<footer + 60, with: [0, 240, 4, 17])
        image.replaceSubrange(footer + 64..<footer + 68, with: [0, 0, 0, 0])
        let sum = ~image[footer...].reduce(UInt32(0)) { $0 + UInt32($1) }
        image.replaceSubrange(footer + 64..<footer + 68, with: [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: sum >> $0) })
        try shop.write(image, to: "a.vhd")

        let member = try #require(try await tool.inspect(shop.path("a.vhd"), name: "a.vhd").members.first)
        try await tool.convert(member, of: shop.path("a.vhd"), to: shop.path("out")) { _ in }

        #expect(try shop.read("out").suffix(4_096) == disk.suffix(4_096))
    }

    @Test("a snapshot of ESXi is no raw disk")
    func refusesSESparse() {
        #expect(throws: VolumeError.self) {
            try ImageHeader(of: ForeignBytes([0xBE, 0xBA, 0xFE, 0xCA] + [UInt8](repeating: 0, count: 508)))
        }
    }

    @Test("raw data is known only with a whole file system or partition table")
    func recognisesRawData() throws {
        let shop = try Workshop()
        let noise = try shop.makeDisk()
        try shop.run("/sbin/mkfs.ext4", "-q", "ext", "4M")
        var table = [UInt8](repeating: 0, count: 4 << 20)
        table.replaceSubrange(450..<462, with: [0x83, 0, 0, 0, 0, 8, 0, 0, 0, 16, 0, 0])
        table.replaceSubrange(510..<512, with: [0x55, 0xAA])

        #expect(try !RawContent.isKnownDisk(ForeignBytes(noise)))
        for whole in [try shop.read("ext"), table] {
            #expect(try RawContent.isKnownDisk(ForeignBytes(whole)))
            #expect(try !RawContent.isKnownDisk(ForeignBytes(Array(whole.prefix(whole.count / 2)))))
        }
    }

    @Test("an ISO file must be one, and whole")
    func checksISOFiles() throws {
        let shop = try Workshop()
        try shop.write([UInt8](repeating: 1, count: 1 << 20), to: "content")
        try shop.run("xorriso", "-as", "mkisofs", "-o", "cd.iso", "content")
        let whole = try shop.read("cd.iso")

        try RawContent.require(ForeignBytes(whole), isCD: true)
        for wrong in [Array(whole.prefix(whole.count / 2)), try shop.read("content")] {
            #expect(throws: VolumeError.self) { try RawContent.require(ForeignBytes(wrong), isCD: true) }
        }
    }
}
