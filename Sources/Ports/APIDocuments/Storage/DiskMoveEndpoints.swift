/// The endpoint that moves a disk.
package enum DiskMoveAPI {
    package static var moveVolume: Endpoint<MoveVolumeRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/volumes/{name}/move", for: .user, "Moves a disk to another repository, also while its virtual machine runs.",
            """
            One server must see both repositories. For a running machine, that is the machine's server. The disk keeps its name, and gets \
            a new `id` and a new `path`. The pool writes that path into the vm.cfg. The group's quota needs room for the copy. The task \
            can be cancelled until the copy is complete. The former file stays in the bin for a day.
            """,
            status: 202, problems: [.notFound, .conflict, .noPlacement])
    }
}

package struct MoveVolumeRequest: APIObject {
    package var repository: String

    package static let schema = SchemaNotes(
        "MoveVolume", "The target of a disk.", [Field("repository", .repositoryName, "The repository that gets the disk.")])

    package init(repository: String) { self.repository = repository }
}
