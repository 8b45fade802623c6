import AgentCore
import AgentPorts
import Foundation
import PoolModel
import SelfTestGuest
import Testing

@testable import SimulatedHost

@Suite("The guest of the self-test on a served host", .timeLimit(.minutes(3)))
struct TestGuestTests {
    private static let durations = #"{"create":[1,1],"unpause":[1,1],"destroy":[1,1],"sendGibibyte":[1,1]}"#
    /// Each test has its own addresses, because the wire is common to the whole computer.
    private let base = 0x0216_0000_0000 + UInt64.random(in: 0..<0x100_0000) * 256

    private func specification(_ number: UInt64, epoch: UInt64 = 1, disk: String? = nil) throws -> DomainSpecification {
        var specification = try Scene.specification(number, epoch: epoch, type: .pvh, disks: disk.map { [$0] } ?? [])
        let digits = Array(String(format: "%012lx", base + number))
        let mac = stride(from: 0, to: 12, by: 2).map { String(digits[$0...$0 + 1]) }.joined(separator: ":")
        specification.configuration += "type = 'pvh'\nkernel = '\(GuestLayout.kernel)'\nvif = ['mac=\(mac),bridge=xenbr0']\n"
        if let disk { specification.configuration += "disk = ['\(disk),raw,xvda,w']\n" }
        return specification
    }

    private func link(_ client: SimulatedHypervisor, _ domain: UInt32 = 1) -> GuestLink {
        GuestLink(timeout: .seconds(60)) { () async throws(ConsoleFailure) in try await client.console(of: domain, .text) }
    }

    private func boot(_ specification: DomainSpecification, _ client: SimulatedHypervisor, as domain: UInt32 = 1) async throws {
        try #require(await client.perform(.createPaused(specification)) == .done)
        try #require(await client.perform(.unpause(domain: domain)) == .done)
    }

    private func makeDisk(in host: ServedHost) throws -> String {
        let path = "\(host.folder.path)/disk"
        try Data().write(to: URL(filePath: path))
        try #require(truncate(path, GuestLayout.diskSize(filling: 1).count << 20) == 0)
        return path
    }

    @Test("a migration keeps the boot and the blocks, and a lost block shows")
    func migrates() async throws {
        try await withServedHost(durations: Self.durations) { (source, sender) async throws in
            try await withServedHost(durations: Self.durations) { (_, receiver) async throws in
                let disk = try makeDisk(in: source)
                try await boot(try specification(7, disk: disk), sender)
                let digest = try await link(sender).fill(mebibytes: 1)
                _ = try await link(sender).measureWrites(count: 4)
                let before = try await link(sender).startWriting()

                let way = MemoryWay()
                let transfer = DomainTransfer(
                    machine: VirtualMachineID(7), name: try required(VirtualMachineName("machine-7")), epoch: PlacementEpoch(2),
                    peer: ServerID(2), isLive: true, bandwidth: nil, memory: Mebibytes(1))
                let arriving = try specification(7, epoch: 2, disk: disk)
                async let received = receiver.receive(arriving, transfer, from: way)
                try #require(await sender.send(1, transfer, to: way) == .done)
                try await way.finish()
                let result = await received
                try #require(result == .done)
                try #require(await receiver.perform(.unpause(domain: 1)) == .done)

                #expect(try await eventually { try await link(receiver).status().acknowledged > before.acknowledged + 1 })
                let check = try await link(receiver).check(expecting: before.acknowledged)
                #expect(check.fault == nil && check.status.boot == before.boot)
                #expect(try await link(receiver).digest(mebibytes: 1) == digest)

                let file = try FileHandle(forWritingTo: URL(filePath: disk))
                try file.seek(toOffset: 2 * 4_096)
                try file.write(contentsOf: Data(count: 4_096))
                try file.close()
                let damaged = try await link(receiver).check()
                #expect(damaged.fault == .lost && damaged.soundBlocks == 2)
            }
        }
    }

    @Test("two guests that write to one disk are found")
    func findsSecondWriter() async throws {
        try await withServedHost(durations: Self.durations) { (host, first) async throws in
            try await withServedHost(durations: Self.durations) { (_, second) async throws in
                let disk = try makeDisk(in: host)
                try await boot(try specification(7, disk: disk), first)
                try await boot(try specification(7, disk: disk), second)

                _ = try await link(first).measureWrites(count: 2)
                _ = try await link(second).measureWrites(count: 2)
                #expect(try await link(second).check().fault == nil)
                #expect(try await link(first).check().fault == .secondWriter)
                _ = try await link(first).measureWrites(count: 1)
                #expect(try await link(second).check().fault == .secondWriter)
            }
        }
    }

    @Test(
        "a guest reaches one on another host as far as the wire lets it",
        arguments: [("1500", GuestReach.allFrames), ("1499\n", GuestReach.smallFrames), ("0", GuestReach.nothing)])
    func reaches(limit: String, expected: GuestReach) async throws {
        try await withServedHost(durations: Self.durations) { (_, first) async throws in
            try await withServedHost(durations: Self.durations) { (host, second) async throws in
                try Data(limit.utf8).write(to: URL(filePath: "\(host.folder.path)/wire-limit"))
                try await boot(try specification(7), first)
                try await boot(try specification(8), second)

                #expect(try await link(first).reach(base + 8, from: base + 7, mtu: 1_500) == expected)
                await #expect(throws: GuestFailure.noInterface) { try await link(first).reach(base + 7, from: base + 8, mtu: 1_500) }
                await #expect(throws: GuestFailure.noDisk) { try await link(first).check() }
            }
        }
    }
}
