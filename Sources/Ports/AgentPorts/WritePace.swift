/// An open file or block device whose changed pages must reach the storage. Its owner keeps it open.
package struct WrittenFile: Sendable {
    package let descriptor: Int32
    package let path: String

    package init(descriptor: Int32, path: String) {
        self.descriptor = descriptor
        self.path = path
    }
}

/// Decides how fast a conversion or a restore may write, and brings its writes to the storage.
package protocol WritePace: Sendable {
    /// Counts the bytes since the last call. It can block while the storage writes them. Several writers can share one pace.
    ///
    /// - Parameter hold: called before it blocks, if the writer must not continue meanwhile.
    /// - Returns: the time for which the writer must pause.
    func pause(afterReading read: Int, writing written: Int, to file: WrittenFile, hold: () -> Void) throws(VolumeError) -> Duration
}
