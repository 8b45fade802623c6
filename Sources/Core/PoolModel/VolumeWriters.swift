/// The pool's knowledge of the servers that may write to a volume. Storage that can bar a writer gets it with each use of the volume.
package struct VolumeWriters: Hashable, Sendable {
    /// The state that has given these facts. They say nothing about a writer that a later state has admitted.
    package var asOf: LogIndex = .zero
    /// The servers that are fenced or declared dead, and have no machine with this volume any more. Their writes may still be on the way.
    package var lost: [ServerID] = []
    /// Whether a machine with this volume is on a server now.
    package var isInUse: Bool = false

    package init() {}
}
