/// The file with the memory of a suspended virtual machine. The guest resumes from it once.
package struct SavedState: Hashable, Sendable {
    /// The server that wrote the file. After a forced stop this server also deletes it.
    package let server: ServerID
    /// The placement that wrote the file. With the machine it identifies the saved state permanently.
    package let epoch: PlacementEpoch
    /// The shared storage root that contains the file. Nil if the file is on the server's own disk.
    package let root: String?
    /// The CPU of the guest in the file. Nil if it is unknown.
    package let processor: GuestProcessor?

    package init(server: ServerID, epoch: PlacementEpoch, root: String?, processor: GuestProcessor? = nil) {
        self.server = server
        self.epoch = epoch
        self.root = root
        self.processor = processor
    }
}
