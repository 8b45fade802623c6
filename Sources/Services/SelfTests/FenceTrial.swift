import APIClient
import APIDocuments
import PoolModel
import SelfTestGuest

/// Stalls the lease holder of a server that runs only a protected guest of the test. The watchdog must reset the server, the guest must
/// start elsewhere with all its blocks, and the server must come back.
struct FenceTrial {
    private static let mebibytes: Int = 8
    private static let timeToProtect: Duration = .seconds(90)
    /// The longest lease, and the longer wait after a common fault.
    private static let timeToRestart: Duration = .seconds(150)
    /// The firmware of a large server tests its memory for many minutes.
    private static let timeToReturn: Duration = .seconds(1_200)

    private let run: SelfTestRun
    private let server: String
    private var report: SelfTestReport { run.report }
    private var client: PoolClient { run.client }

    init(_ run: SelfTestRun, server: String) {
        self.run = run
        self.server = server
    }

    func perform() async {
        var formerBoot: String?
        await report.attempt(SelfTestCheckDocument(.fence, from: server), code: "fence-failed") { check in
            let (guest, repository) = try await protectedGuest()
            check.repository = repository
            var digest: String?
            if repository != nil {
                digest = try await guest.link.fill(mebibytes: Self.mebibytes)
                _ = try await guest.link.startWriting()
            }
            let present: ServerDocument = try await client.server(server)
            // The test must not end the maintenance of an operator.
            guard !present.inMaintenance else { throw notActive }
            // The empty server would get the next start. The tag comes first, so that the maintenance ends also after an interruption.
            _ = try await client.putTag(SelfTestMark.maintenanceKey, String(present.id), on: guest.name)
            _ = try await client.call(API.beginMaintenance, server)
            let before: GuestStatus = try await guest.link.status()
            // The request was checked before the guest's start, which can take minutes.
            let members: [ServerDocument] = try await client.readAll(API.listServers).elements
            if let obstacle = Evidence.obstacle(toResetting: server, among: members) { throw obstacle }
            report.announce("Stalling the lease holder of \(server). The watchdog resets that server.")
            let boot: String = try await take(.stall)
            let stalled: ContinuousClock.Instant = ContinuousClock.now
            let place: String? = try await poll(for: Self.timeToRestart) { try await guest.place().flatMap { $0 == server ? nil : $0 } }
            let time: Int = (ContinuousClock.now - stalled).roundedMilliseconds
            guard await presentBoot() != boot else { throw noReset }
            formerBoot = boot
            guard let place else { throw try await noRestart(of: guest) }
            check.server = place
            check.milliseconds = time
            report.announce("Comparing the guest's bytes on \(place).")
            guard try await guest.link.status().boot != before.boot else {
                throw Finding(
                    "no-restart", "The guest runs on \(place) without a new boot, so the test has proved no restart.",
                    remedy: "Repeat the test. Do not move its guest or rename the server meanwhile.")
            }
            guard let digest else { return }
            try await guest.compare(blocks: before.acknowledged, digest: digest, mebibytes: Self.mebibytes, "After the restart")
        }
        if let formerBoot { await awaitReturn(after: formerBoot) }
    }

    private func protectedGuest() async throws -> (TestGuest, repository: String?) {
        report.announce("Starting a protected guest on \(server).")
        let pool: PoolDocument = try await client.call(API.showPool)
        if let availability = pool.highAvailability, availability.status != "on" {
            throw Finding(
                "not-protected", availability.reason ?? "High availability is off.", remedy: availability.remedy ?? Finding.usualRemedy)
        }
        let active: [ServerDocument] = try await client.readAll(API.listServers).elements.filter { $0.runsGuests && $0.isActive }
        guard active.contains(where: { $0.name == server }) else { throw notActive }
        // A protected disk in another repository would move the slots.
        let shared: [RepositoryDocument] = try await client.repositories().elements.filter {
            $0.servers.contains(server) && $0.servers.count > 1
        }
        let slots: String = pool.settings.highAvailability?.slotsPath ?? ""
        let repository: RepositoryDocument? = shared.first { slots.hasPrefix("\($0.location)/") } ?? shared.first
        let servers: [ServerDocument] = active.filter { repository?.servers.contains($0.name) ?? true }
        let disk: TestGuest.Disk? = repository.map { TestGuest.Disk(repository: $0.name, fillMebibytes: Self.mebibytes) }
        let guest: TestGuest = try await TestGuest(run, for: servers, disk: disk)
        try await guest.start(on: server)
        try await guest.allow(servers.map(\.name), protection: .on)
        var protection: MachineProtectionDocument?
        let isProtected: Bool? = try await poll(for: Self.timeToProtect) {
            protection = try await client.machine(guest.name).protection
            return protection?.status == "protected" ? true : nil
        }
        guard isProtected == true else {
            throw Finding(
                "not-protected", protection?.reason ?? "Server \(server) has not confirmed the protection of the guest.",
                remedy: protection?.remedy ?? RemedyDocument(text: "Read `journalctl -u ovm-lease-holder` on that server."))
        }
        return (guest, repository?.name)
    }

    private func awaitReturn(after boot: String) async {
        report.announce("Waiting until \(server) has booted.")
        await report.attempt(SelfTestCheckDocument(.server, server: server), code: "no-return") { _ in
            let isBack: Bool? = try await poll(for: Self.timeToReturn, every: .seconds(1)) {
                // One missing answer proves no reset, and the holder reboots the server by itself when its stall ends.
                guard await presentBoot() != boot else { throw noReset }
                let present: ServerDocument = try await client.server(server)
                return present.isReachable && present.session?.isOpen == true && present.session?.boot != boot ? true : nil
            }
            guard isBack == nil else { return }
            throw Finding(
                "no-return", "Server \(server) has not come back within \(Self.timeToReturn.components.seconds / 60) minutes of its reset.",
                remedy: "Look at its console. Its firmware must boot without a key press, and its agent must start by itself.")
        }
    }

    /// Returns the server's boot.
    private func take(_ step: SelfTestStepRequest.Step) async throws -> String {
        try await run.clients.take(SelfTestStepRequest(step, of: run.mark.id), on: server).boot
    }

    /// Nil if the server does not answer.
    private func presentBoot() async -> String? {
        do { return try await take(.look) } catch { return nil }
    }

    private var notActive: Finding {
        Finding("not-protected", "Server \(server) starts no virtual machine now.", remedy: "End its maintenance, and repeat the test.")
    }

    private var noReset: Finding {
        Finding(
            "no-reset", "The watchdog has not reset server \(server) while its lease holder stood still. A machine could run twice.",
            remedy: """
                Run no protected machine there yet. Check that no other program uses Xen's watchdog, such as xenwatchdogd, and read \
                `xl dmesg` there.
                """)
    }

    private func noRestart(of guest: TestGuest) async throws -> Finding {
        let machine: MachineDocument = try await client.machine(guest.name)
        let reason: String? = machine.blockedReason ?? machine.cause
        return Finding(
            "no-restart", "The pool has not started the guest on another server." + (reason.map { " \($0)" } ?? ""),
            remedy: machine.blockedRemedy ?? machine.remedy ?? Finding.usualRemedy)
    }
}
