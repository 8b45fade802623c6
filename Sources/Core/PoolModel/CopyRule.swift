/// The facts of the pool by which one server paces its copies in one repository.
package struct CopyRule: Hashable, Sendable {
    package let repository: RepositoryPlace
    /// See `Repository.copyLimit`.
    package var limit: Int?
    /// The paths of the repository's volumes that machines on this server use.
    package var guestDisks: [String] = []
    /// Whether machines on other servers use its volumes.
    package var hasGuestsElsewhere: Bool = false

    package init(repository: RepositoryPlace, limit: Int? = nil) {
        self.repository = repository
        self.limit = limit
    }
}
