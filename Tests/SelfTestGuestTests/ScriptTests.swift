import AgentPorts
import Foundation
import Testing

@testable import SelfTestGuest

@Suite("The script of the self-test's guest", .timeLimit(.minutes(3)))
struct ScriptTests {
    private func change(_ folder: String, at offset: Int, to bytes: [UInt8]) throws {
        let file = try FileHandle(forWritingTo: URL(filePath: "\(folder)/disk"))
        try file.seek(toOffset: UInt64(offset))
        try file.write(contentsOf: Data(bytes))
        try file.close()
    }

    private func withGuest(_ body: (ScriptedGuest, String) async throws -> Void) async throws {
        try await withFolder { folder in
            try put("", at: "\(folder)/disk")
            try #require(truncate("\(folder)/disk", (GuestLayout.blockMebibytes + 2) << 20) == 0)
            let guest = try ScriptedGuest(in: folder)
            defer { guest.end() }
            try await body(guest, folder)
        }
    }

    @Test("the guest writes only when it is asked, and a later boot continues its blocks")
    func continues() async throws {
        try await withGuest { guest, folder in
            #expect(try await guest.link().check().soundBlocks == 0)
            var status = try await guest.link().startWriting()
            while status.acknowledged < 3 { status = try await guest.link().status() }
            let written = try await guest.link().stopWriting().acknowledged

            let next = try ScriptedGuest(in: folder)
            defer { next.end() }
            let found = try await next.link().check(expecting: written)
            #expect(found.soundBlocks == written && found.fault == nil && found.status.acknowledged == 0)
            #expect(try await next.link().check(expecting: written + 1).fault == .lost)
            _ = try await next.link().measureWrites(count: 2)
            let later = try await next.link().check()
            #expect(later.soundBlocks == written + 2 && later.fault == nil)
        }
    }

    @Test(
        "the check names the first wrong block",
        arguments: [
            (2 * 4_096, [UInt8](repeating: 0, count: 4_096), 2, BlockCheck.Fault.lost),
            (4 * 4_096, [UInt8](repeating: 0, count: 4_096), 4, BlockCheck.Fault.lost),
            (4_096 + 512, [UInt8](repeating: 0, count: 512), 1, BlockCheck.Fault.damaged),
            (3 * 4_096 + 2_000, Array("x".utf8), 3, BlockCheck.Fault.damaged),
            (5 * 4_096, Array(("6 b1 b2" + String(repeating: " ", count: 4_088) + "\n").utf8), 5, BlockCheck.Fault.secondWriter),
            (5 * 4_096, Array("foreign".utf8), 5, BlockCheck.Fault.damaged),
        ] as [(Int, [UInt8], Int, BlockCheck.Fault)])
    func findsFaults(offset: Int, bytes: [UInt8], sound: Int, fault: BlockCheck.Fault) async throws {
        try await withGuest { guest, folder in
            _ = try await guest.link().measureWrites(count: 5)
            try change(folder, at: offset, to: bytes)

            let check = try await guest.link().check()

            #expect(check.soundBlocks == sound && check.fault == fault)
        }
    }

    @Test("the guest does not write to a disk with other data")
    func sparesData() async throws {
        try await withGuest { guest, folder in
            try change(folder, at: 510, to: [0x55, 0xAA])
            let before = try Data(contentsOf: URL(filePath: "\(folder)/disk"))

            await #expect(throws: GuestFailure.unsoundDisk) { try await guest.link().startWriting() }
            await #expect(throws: GuestFailure.unsoundDisk) { try await guest.link().fill(mebibytes: 1) }
            await #expect(throws: GuestFailure.unsoundDisk) { try await guest.link().measureWrites() }

            let isUnchanged = try Data(contentsOf: URL(filePath: "\(folder)/disk")) == before
            #expect(isUnchanged)
        }
    }

    @Test("the digest shows one changed byte")
    func digests() async throws {
        try await withGuest { guest, folder in
            let digest = try await guest.link().fill(mebibytes: 2)
            #expect(try await guest.link().digest(mebibytes: 2) == digest)
            let offset = (GuestLayout.blockMebibytes + 1) << 20
            let byte = try Data(contentsOf: URL(filePath: "\(folder)/disk"))[offset]
            try change(folder, at: offset, to: [~byte])
            #expect(try await guest.link().digest(mebibytes: 2) != digest)
            await #expect(throws: GuestFailure.diskError) { try await guest.link().digest(mebibytes: 3) }
        }
    }

    @Test("a question whose answer was lost is carried out once")
    func repeats() async throws {
        try await withGuest { guest, _ in
            _ = try await guest.link(losing: 300).measureWrites(count: 3)
            #expect(try await guest.link().check().soundBlocks == 3)
        }
    }

    @Test("the guest names a missing disk and a missing interface")
    func refuses() async throws {
        try await withFolder { folder in
            let guest = try ScriptedGuest(in: folder)
            defer { guest.end() }
            #expect(try await guest.link().resetPause().acknowledged == 0)
            await #expect(throws: GuestFailure.noInterface) { try await guest.link().reach(1, from: 2, mtu: 1_500) }
            await #expect(throws: GuestFailure.unreadable) { try await guest.link().measureWrites(count: 0) }
            await #expect(throws: GuestFailure.noDisk) { try await guest.link().check() }
        }
    }

    @Test("a console that cannot be opened makes the guest silent")
    func staysSilent() async throws {
        let link = GuestLink(timeout: .milliseconds(20)) { () async throws(ConsoleFailure) in throw .notRunning(cause: "It is off.") }
        let failure = await #expect(throws: GuestFailure.self) { try await link.status() }
        #expect(failure == .silent(.notRunning(cause: "It is off.")) || failure == .silent(nil))
    }
}
