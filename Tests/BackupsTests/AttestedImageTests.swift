import AgentPorts
import PoolModel
import Testing

@testable import Backups

@Suite("The backup of a stopped machine's block device") struct AttestedImageTests {
    private struct Device: CapturedImage {
        let bytes: Int64 = 0
        let sectorBytes = 512
        let stamps: [Int64] = []
        let tracking = ChangeTracking.unsupported
        let dependsOnPlacement = true
        let path = "/dev/null"

        func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(VolumeError) -> Int { 0 }
        func confirm() throws(VolumeError) {}
    }

    private static func isConfirmed(by job: BackupJob?, attempt: Int = 1) -> Bool {
        let image = AttestedImage(image: Device(), attempt: attempt, newestJob: { job })
        do throws(VolumeError) { try image.confirm() } catch { return false }
        return true
    }

    @Test("it is stored only while the master still has its attempt")
    func needsMaster() throws {
        let target = try #require(BackupName("vault"))
        var running = BackupJob(id: TaskID(1), target: target, work: .saveDisk(VolumeID(1)))
        running.attempt = 1
        let waiting = running
        running.server = ServerID(1)
        var outdated = running
        outdated.stop = .outdated

        let jobs: [BackupJob?] = [running, waiting, outdated, nil]
        let answers = jobs.map { Self.isConfirmed(by: $0) }
        let isOtherConfirmed = Self.isConfirmed(by: running, attempt: 2)

        #expect(answers == [true, false, false, false])
        #expect(!isOtherConfirmed)
    }
}
