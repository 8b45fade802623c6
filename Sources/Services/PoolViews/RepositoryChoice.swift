import APIDocuments
package import PoolModel
package import PoolRequests
import PoolStateMachine

extension PoolView {
    /// Chooses the repository for a new volume if the request names none. It is on shared storage if possible, because the virtual machine
    /// can then run on several servers. Of these, it has the most free space.
    ///
    /// If the volume fits nowhere, this returns the roomiest one, and the state machine refuses the volume with the figures.
    ///
    /// - Parameter needsFolder: whether the volume arrives as a file, by an upload or a download.
    package func repository(for size: Mebibytes, kind: VolumeKind = .disk, needsFolder: Bool = false) throws(APIRefusal) -> Repository {
        let fitting = repositories.filter { repository in
            guard repository.place.kind.hasFiles || !needsFolder else { return false }
            return kind == .iso || kind == .package || repository.source?.kind.takesDisks != false
        }
        guard repositories.isEmpty || !fitting.isEmpty else {
            let cause = needsFolder ? "A file needs a folder repository, and the pool has none for it." : "An SMB share takes no disks."
            throw APIRefusal(
                .conflict, cause: cause,
                remedy: RemedyDocument("Add a folder of a server as a repository", command: "storage create /OVS", action: "storage-add"))
        }
        let candidates = fitting.filter { $0.job == nil }.compactMap { repository in
            space(of: repository).map { (repository: repository, space: $0, isShared: servers(seeing: repository).count > 1) }
        }.sorted { left, right in
            guard left.isShared == right.isShared else { return left.isShared }
            // Servers that join later get the storage that the pool attaches.
            let isAttached = left.repository.source != nil
            guard left.isShared || isAttached == (right.repository.source != nil) else { return isAttached }
            guard left.space.available == right.space.available else { return left.space.available > right.space.available }
            return left.repository.name < right.repository.name
        }
        let roomiest = candidates.max { $0.space.available < $1.space.available }
        guard
            let chosen = candidates.first(where: { $0.space.available >= size && $0.space.unallocated >= size })
                ?? candidates.first(where: { $0.space.available > .zero && $0.space.unallocated >= size }) ?? roomiest
        else {
            throw repositories.isEmpty
                ? APIRefusal(
                    .conflict, cause: "The pool has no storage yet.",
                    remedy: RemedyDocument(
                        "Add a folder that all servers can access", command: "storage create /OVS", action: "storage-add"))
                : APIRefusal(
                    .conflict, cause: "No repository is ready.",
                    remedy: RemedyDocument("Check the status of the repositories", command: "storage ls", action: "storage-ls"))
        }
        return chosen.repository
    }
}
