import APIClient
import APIDocuments
import Glibc
import PoolModel

// The demonstration of high availability.
extension DemoPool {
    /// Cuts the power of the server with the most protected machines, waits until they run elsewhere, and switches the server on again.
    func cutPower() async throws {
        let lease = LeaseProfile.fast.milliseconds / 1_000
        var change = ChangeSettingsRequest()
        change.highAvailability = ChangeAvailabilityRequest(leaseSeconds: lease)
        _ = try await ask { try await $0.changeSettings(change, expected: nil) }
        let protected = try await wait(for: "the pool to protect its virtual machines") {
            let machines = try await self.ask { try await $0.machines() }.elements
            let protected = machines.filter { $0.protection?.status == "protected" }
            return protected.isEmpty || machines.contains { $0.protection?.status == "pending" } ? nil : protected
        }
        say("Protected, with leases of \(lease) s (profile fast): \(protected.map(\.name).joined(separator: ", "))")
        let placed = servers.map { server in protected.filter { $0.server == server.name }.map(\.name) }
        let number = placed.indices.max { placed[$0].count < placed[$1].count } ?? 0
        let name = servers[number].name

        say("Cutting the power of \(name). The others wait until its lease must have ended")
        let start = ContinuousClock.now
        for process in servers[number].processes { process.send(SIGKILL) }
        await SimulatedServices(directory: servers[number].directory, executable: settings.executable).kill()
        for machine in placed[number] {
            let server = try await wait(for: "\(machine) to start on another server") {
                let found = try await self.ask { try await $0.machine(machine) }
                return found.status == "Running" && found.server != name ? found.server : nil
            }
            let tenths = (ContinuousClock.now - start).wholeNanoseconds / 100_000_000
            say("  \(machine) runs on \(server), \(tenths / 10).\(tenths % 10) s after the power cut")
        }

        for process in servers[number].processes { process.reap() }
        try await startProcesses(number)
        try makeClient()
        _ = try await wait(for: "\(name) to return") {
            let isActive = try await self.ask { try await $0.servers() }.elements.allSatisfy { $0.status == "active" }
            let isRunning = try await self.ask { try await $0.machines() }.elements.allSatisfy { $0.status == "Running" }
            return isActive && isRunning ? true : nil
        }
        // The work that follows can delay a slow computer for longer than a short lease.
        change.highAvailability = ChangeAvailabilityRequest(leaseSeconds: LeaseProfile.normal.milliseconds / 1_000)
        _ = try await wait(for: "the normal lease") { try await self.ask { try await $0.changeSettings(change, expected: nil) } }
        say("\(name) has power again, and is active")
    }
}
