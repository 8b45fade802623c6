import AgentPorts
import Foundation
import Leases
import Testing

@testable import SimulatedHost

@Suite("A served host and its lease holder", .timeLimit(.minutes(1)))
struct HolderHostTests {
    @Test("the bar takes the storage away until it is lifted")
    func bar() async throws {
        try await withServedHost { host, client in
            let holder = try SimulatedHolderHost(folder: host.folder) {}

            #expect(try await client.bootIdentifier() == holder.boot)
            #expect(holder.perform(.setBar(true)) == .done && !host.folder.reachesStorage)
            #expect(holder.perform(.setBar(false)) == .done && host.folder.reachesStorage)
        }
    }

    @Test("Xen has the timers 1 and 2, and a missing domain cannot be paused")
    func refusals() async throws {
        try await withServedHost { host, _ in
            let holder = try SimulatedHolderHost(folder: host.folder) {}

            #expect([2, 1, 3].map { holder.perform(.setTimer($0, seconds: 600)) } == [.done, .done, .failed])
            #expect(holder.perform(.pause(domain: 1)) == .failed)
            #expect(holder.perform(.listDomains) == .domains([]))
        }
    }

    @Test("the watchdog ends the boot and the holder, and the next boot has no bar")
    func reset() async throws {
        try await withServedHost { host, _ in
            var hasEnded = false
            let holder = try SimulatedHolderHost(folder: host.folder) { hasEnded = true }

            _ = (holder.perform(.setBar(true)), holder.perform(.setTimer(2, seconds: 1)))
            #expect(await host.outcome() == nil)
            let next = ServedHost.start(host.folder)
            try await next.client().close()

            #expect(holder.perform(.listDomains) == .failed && hasEnded)
            #expect(try host.journal().map(\.kind) == ["booted", "barred", "reset", "booted"])
            #expect(host.folder.reachesStorage)
            _ = await next.stop()
        }
    }

    @Test("a reboot waits for the end of the client that has asked for it")
    func reboot() async throws {
        try await withServedHost { host, client in
            try await client.reboot()
            #expect(try await client.listDomains().isEmpty)

            client.close()

            #expect(await host.outcome() == nil)
        }
    }
}
