import OpenSSLTransport
import PoolModel
import Testing

@testable import AgentRuntime

@Suite("The renewal of a server's certificate")
struct CertificateRenewalTests {
    private let day = RenewalScene.day
    private let hour = Duration.seconds(3_600)

    @Test("nothing is renewed before two thirds of the year, and there is a check every minute")
    func waits() async throws {
        let scene = try RenewalScene()
        let before = scene.credential.certificate

        let pause = await scene.check(day * 243)

        #expect(pause == .seconds(60))
        #expect(scene.credential.certificate == before)
        #expect(scene.log.lines == [])
    }

    @Test("the last check is exactly at the time of the renewal")
    func looksInTime() async throws {
        let scene = try RenewalScene()
        let due = scene.credential.certificate.lifetime.renewalTime.secondsSinceEpoch - RenewalScene.founded.secondsSinceEpoch

        #expect(await scene.check(.seconds(due - 20)) == .seconds(20))
        #expect(scene.log.lines == [])
        #expect(await scene.check(.seconds(due)) == .seconds(60))
        #expect(scene.log.lines.count == 1)
    }

    @Test("after two thirds of the year it is renewed once, for one year, and the file has the new certificate")
    func renews() async throws {
        let scene = try RenewalScene()
        let before = scene.credential.certificate

        _ = await scene.check(day * 244)
        let after = scene.credential.certificate
        _ = await scene.check(day * 245)

        #expect(after != before && after.notAfter == RenewalScene.founded.advanced(by: day * (244 + 365)))
        #expect(scene.credential.certificate == after)
        #expect(try Certificate(file: scene.file) == after)
        #expect(scene.log.lines.count == 1 && scene.log.lines[0].hasPrefix("info: The certificate of this server was renewed until"))
    }

    @Test("an expired certificate is renewed too")
    func renewsWhatEnded() async throws {
        let scene = try RenewalScene()

        _ = await scene.check(day * 900)

        #expect(scene.credential.certificate.notAfter == RenewalScene.founded.advanced(by: day * (900 + 365)))
    }

    @Test("a certificate from a clock far ahead is replaced at the first check after the clock was corrected")
    func heals() async throws {
        let scene = try RenewalScene()
        _ = await scene.check(day * 5_000)

        let pause = await scene.check(day * 10)

        #expect(pause == .seconds(60))
        #expect(scene.credential.certificate.notAfter == RenewalScene.founded.advanced(by: day * (10 + 365)))
    }

    @Test("a failure is logged once a day with cause and advice, and the renewal is repeated every hour")
    func saysFailureDaily() async throws {
        let scene = try RenewalScene()
        let before = scene.credential.certificate
        try scene.takeFolderAway()

        for hours in 0..<49 {
            #expect(await scene.check(day * 244 + hour * hours) == hour)
        }
        let warnings = scene.log.lines
        try scene.putFolderBack()
        _ = await scene.check(day * 244 + hour * 49)

        #expect(warnings.count == 3)
        for line in warnings {
            #expect(line.hasPrefix("warning: The certificate of this server, valid until \(before.notAfter), could not be renewed. "))
            #expect(line.contains("server.pem") && line.contains("The agent tries again every hour."))
        }
        #expect(scene.credential.certificate != before)
        #expect(scene.log.lines.count == 4)
    }

    @Test("if less than a twelfth of the year is left, each failure is logged as an error")
    func saysFailureEveryTimeNearTheEnd() async throws {
        let scene = try RenewalScene()
        try scene.takeFolderAway()

        for hours in 0..<5 { _ = await scene.check(day * 340 + hour * hours) }
        let lines = scene.log.lines
        try scene.putFolderBack()

        #expect(lines.count == 5)
        #expect(lines.allSatisfy { $0.hasPrefix("error: ") })
    }

    @Test("the checks repeat until the task is cancelled")
    func runs() async throws {
        let scene = try RenewalScene()
        let before = scene.credential.certificate
        scene.clock.set(day * 244)

        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await scene.renewal.run(after: .zero) }
            let deadline = ContinuousClock.now + .seconds(30)
            while scene.credential.certificate == before, ContinuousClock.now < deadline { await Task.yield() }
            group.cancelAll()
            try await group.waitForAll()
        }

        #expect(scene.credential.certificate != before)
    }
}

@Suite("The logged failures of a renewal")
struct RenewalFailureReportsTests {
    private let start = MonotonicInstant.zero

    @Test("the first failure is logged, then one a day")
    func daily() {
        var reports = RenewalFailureReports()

        let said = [0, 1, 23, 24, 25, 47, 48].filter { reports.isDue(at: start + .seconds($0 * 3_600), isNearEnd: false) }

        #expect(said == [0, 24, 48])
    }

    @Test("shortly before the certificate expires, all are logged")
    func nearEnd() {
        var reports = RenewalFailureReports()

        let said = [0, 1, 2].filter { reports.isDue(at: start + .seconds($0 * 3_600), isNearEnd: true) }

        #expect(said == [0, 1, 2])
    }

    @Test("after a success, the next failure is logged")
    func newRow() {
        var reports = RenewalFailureReports()
        _ = reports.isDue(at: start, isNearEnd: false)

        reports.end()
        let isSaid = reports.isDue(at: start + .seconds(1), isNearEnd: false)

        #expect(isSaid)
    }
}
