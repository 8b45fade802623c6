import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import DiskImages

/// Tests valid images with changed bytes. They are refused or converted, in a limited time, and no file of the server gets into the result.
///
/// `OVM_HOSTILE_INPUTS` in the environment multiplies the number of attempts.
@Suite("Hostile disk images")
struct HostileImageTests {
    private static let secret = "the secret of the server"
    private static var factor: Int { max(1, ProcessInfo.processInfo.environment["OVM_HOSTILE_INPUTS"].flatMap { Int($0) } ?? 1) }
    private static let headerBytes = 4_096

    private let workshop: Workshop
    private let images: [[UInt8]]

    init() throws {
        workshop = try Workshop()
        _ = try workshop.makeDisk()
        try workshop.write(String(repeating: Self.secret, count: 10_000).utf8, to: "secret")
        var images = [try OVAFile(workshop).bytes()]
        for (format, options) in [
            ("qcow2", nil), ("qcow2", "compat=0.10"), ("vmdk", nil), ("vmdk", "subformat=streamOptimized"), ("vpc", nil), ("vhdx", nil),
        ] {
            images.append(try workshop.read(try workshop.convert(to: format, options)))
        }
        self.images = images
    }

    /// Changes up to four places where formats have their headers. Some get the path of the secret, or a large number.
    private func altered(_ image: [UInt8], _ random: inout SplitMix64) -> [UInt8] {
        var image = image
        let path = Array(workshop.path("secret").utf8)
        for _ in 0...Int.random(in: 0...3, using: &random) {
            // The tables of VHDX begin at 192 KiB, and its metadata at a whole mebibyte. A VHD file also has a footer.
            let last = image.count - Self.headerBytes
            let starts = [0, 0, 0, 192 << 10, 2 << 20, 3 << 20, last].filter { $0 <= last }
            let place = Int.random(in: 0..<Self.headerBytes - 128, using: &random) / (Bool.random(using: &random) ? 16 : 1)
            let position = (starts.randomElement(using: &random) ?? 0) + place
            let change: [UInt8] =
                switch Int.random(in: 0..<5, using: &random) {
                case 0: path
                case 1: [UInt8](repeating: 0xFF, count: 1 << Int.random(in: 0...3, using: &random))
                case 2: [UInt8](repeating: 0, count: 1 << Int.random(in: 0...3, using: &random))
                case 3: [image[position] ^ 1 << UInt8.random(in: 0..<8, using: &random)]
                default: [UInt8.random(in: 0...255, using: &random)]
                }
            image.replaceSubrange(position..<position + change.count, with: change)
        }
        return image
    }

    @Test("our own readers refuse or accept each changed file")
    func reads() throws {
        let seed = UInt64.random(in: .min ... .max)
        var random = SplitMix64(seed: seed)
        var refused = 0
        let rounds = 700 * Self.factor

        for round in 0..<rounds {
            let image = altered(images[round % images.count], &random)
            do throws(VolumeError) {
                let contents = try PackageReader(of: ForeignBytes(image)).contents()
                #expect(
                    contents.members.map(\.record).allSatisfy { $0.offset + $0.length <= image.count && $0.size > .zero },
                    "seed \(seed), round \(round)")
            } catch { refused += 1 }
        }

        #expect((1..<rounds).contains(refused), "seed \(seed)")
        print("disk images: \(rounds) altered, \(refused) refused, seed \(seed)")
    }

    @Test("QEMU in its sandbox refuses or converts each changed file in time, and reads no other file")
    func converts() async throws {
        let seed = UInt64.random(in: .min ... .max)
        var random = SplitMix64(seed: seed)
        var limits = ImageLimits()
        limits.inspection = .seconds(20)
        limits.pause = .seconds(20)
        let tool = DiskImageTool(limits: limits)
        var converted = 0

        for round in 0..<(40 * Self.factor) {
            try workshop.write(altered(images[round % images.count], &random), to: "image")
            do throws(VolumeError) {
                for member in try await tool.inspect(workshop.path("image"), name: "image").members where member.size <= Mebibytes(1_024) {
                    try await tool.convert(member, of: workshop.path("image"), to: workshop.path("draft")) { _ in }
                    converted += 1
                    // The name of the secret may be in the image, but never its content.
                    let count = try? workshop.run("sh", "-c", "grep -c '\(Self.secret)' draft || true")
                    #expect(count == "0\n", "seed \(seed), round \(round)")
                    unlink(workshop.path("draft"))
                }
            } catch { #expect(!error.message.contains("took too long"), "seed \(seed), round \(round): \(error.message)") }
        }

        print("disk images: \(40 * Self.factor) altered, \(converted) converted, seed \(seed)")
    }
}
