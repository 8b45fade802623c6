import AgentPorts
import PoolModel
import ServerEnvironment

/// The disk of a stopped machine, on storage that does not show the writes of other servers. Only the pool knows of a start there.
///
/// The pool is asked before the backup is stored. A later rejection needs a report, which a server that is cut off may never send.
struct AttestedImage: CapturedImage {
    static let refusal = VolumeError(.other, "The pool has not confirmed that the disk stayed unused. Try again.")

    let image: any CapturedImage
    let attempt: Int
    /// Returns the job as the master has it. Nil if it has ended, or if no master answers.
    let newestJob: @Sendable () async -> BackupJob?

    var bytes: Int64 { image.bytes }
    var sectorBytes: Int { image.sectorBytes }
    var stamps: [Int64] { image.stamps }
    var tracking: ChangeTracking { image.tracking }
    var dependsOnPlacement: Bool { image.dependsOnPlacement }
    var path: String { image.path }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(VolumeError) -> Int {
        try image.read(into: buffer, at: offset)
    }

    func confirm() throws(VolumeError) {
        try image.confirm()
        let newest: BackupJob? = PortCall.wait(newestJob)
        guard let job = newest, job.attempt == attempt, job.server != nil, job.stop == nil else { throw Self.refusal }
    }
}
