package import PoolModel

/// The bytes that one running job of this server has read from one repository, and has written to it. They only grow.
package struct CopyTraffic: Hashable, Sendable {
    package let job: TaskID
    /// The identity of the repository.
    package let repository: UniqueIdentifier
    package var readBytes: Int64
    package var writtenBytes: Int64

    package init(job: TaskID, repository: UniqueIdentifier, readBytes: Int64 = 0, writtenBytes: Int64 = 0) {
        self.job = job
        self.repository = repository
        self.readBytes = readBytes
        self.writtenBytes = writtenBytes
    }
}
