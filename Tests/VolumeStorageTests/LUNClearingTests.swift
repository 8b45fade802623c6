import Glibc
import ServerEnvironment
import Testing

@testable import VolumeStorage

/// A loop device is the thin array. It has the data of a deleted disk.
@Suite("A new disk on a LUN reads as zeros")
struct LUNClearingTests {
    private static let bytes = 14 << 20
    private static let range: Range<Int64> = (4 << 20)..<(10 << 20)

    /// - Parameters:
    ///   - script: replaces `fallocate`. The device is `$6`.
    ///   - mode: that of the second path to the LUN.
    private func clear(by script: String? = nil, mode: String = "writesame_16_unmap") throws -> (isRight: Bool, allocated: Int64) {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let array = try OpenFolder.local(folder.path).makeNameless()
        var content = [UInt8](repeating: 7, count: Self.bytes)
        try array.write(content)
        let lun = try LoopDevices.attach(array)
        for (path, word) in [("sda", "writesame_16_unmap"), ("sdb", mode)] {
            let disk = "\(folder.path)/dev/block/\(status(lun.path).deviceNumber)/slaves/dm-0/slaves/\(path)/device/scsi_disk/2:0:0:1"
            try SANProgram(path: "/bin/mkdir", debianPackage: "coreutils").output(["-p", disk], to: "make a folder")
            write("\(word)\n", to: disk + "/zeroing_mode")
        }
        var clearing = LUNClearing(path: lun.path, system: folder.path)
        if let script {
            clearing.fallocate = SANProgram(path: folder.path + "/fallocate", debianPackage: "")
            write("#!/bin/sh\n\(script)\n", to: clearing.fallocate.path)
            chmod(clearing.fallocate.path, 0o700)
        }

        try clearing.clear(Self.range)

        content.replaceSubrange((4 << 20)..<(10 << 20), with: [UInt8](repeating: 0, count: 6 << 20))
        try lun.sync()
        return (try array.read(limit: Self.bytes) == content, try array.status().allocatedBytes)
    }

    @Test("a thin array gets its space back")
    func unmaps() throws {
        let (isRight, allocated) = try clear()

        #expect(isRight)
        #expect(allocated < 9 << 20)
    }

    @Test(
        "an array that refuses, ignores the request, or keeps one sector anywhere gets all zeros",
        arguments: ["exit 1", "exit 0"] + [8_192, 11_111, 17_001, 20_479].map(keeping))
    func fallsBack(script: String) throws { #expect(try clear(by: script).isRight) }

    private static func keeping(sector: Int) -> String {
        "/usr/bin/fallocate \"$@\" && printf old | /bin/dd of=$6 bs=512 seek=\(sector) conv=notrunc,fsync status=none"
    }

    @Test("a path whose commands have too short an address gets no hole")
    func avoidsShortAddresses() throws {
        let wrapping = "/usr/bin/fallocate -p -o 0 -l 1M $6"

        #expect(try clear(by: wrapping, mode: "writesame_10_unmap").isRight)
        #expect(try !clear(by: wrapping).isRight)
    }
}
