import Glibc
import ServerEnvironment
import Testing

@testable import VolumeStorage

/// A loop device is the thin array. It has the data of a deleted disk.
@Suite("A new disk on a LUN reads as zeros")
struct LUNClearingTests {
    private static let bytes = 12 << 20
    private static let range: Range<Int64> = (4 << 20)..<(8 << 20)

    /// - Parameter script: replaces `fallocate`. The device is `$6`.
    private func clear(by script: String? = nil) throws -> (isRight: Bool, allocated: Int64) {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let array = try OpenFolder.local(folder.path).makeNameless()
        var content = [UInt8](repeating: 7, count: Self.bytes)
        try array.write(content)
        let lun = try LoopDevices.attach(array)
        let queue = "\(folder.path)/dev/block/\(status(lun.path).deviceNumber)/queue"
        try SANProgram(path: "/bin/mkdir", debianPackage: "coreutils").output(["-p", queue], to: "make a folder")
        write("1048064\n", to: queue + "/write_zeroes_max_bytes")
        var clearing = LUNClearing(path: lun.path, system: folder.path)
        if let script {
            clearing.fallocate = SANProgram(path: folder.path + "/fallocate", debianPackage: "")
            write("#!/bin/sh\n\(script)\n", to: clearing.fallocate.path)
            chmod(clearing.fallocate.path, 0o700)
        }

        try clearing.clear(Self.range)

        content.replaceSubrange((4 << 20)..<(8 << 20), with: [UInt8](repeating: 0, count: 4 << 20))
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
        "an array that refuses, ignores the request, or leaves data where two requests meet gets all zeros",
        arguments: ["exit 1", "exit 0", "/usr/bin/fallocate -p -o 4M -l 960K $6 && /usr/bin/fallocate -p -o 5184K -l 3008K $6"])
    func fallsBack(script: String) throws { #expect(try clear(by: script).isRight) }
}
