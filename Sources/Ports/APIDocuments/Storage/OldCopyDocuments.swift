package struct OldCopyDocument: APIObject {
    package var server: String
    package var writtenAt: APITime?
    package var isAccepted: Bool

    package static let schema: SchemaNotes = SchemaNotes(
        "OldCopy", "Storage that lacks later writes to a repository. No machine of the repository goes to its server.",
        [
            Field("server", .serverName, "The server that sees the copy."),
            Field("writtenAt", "The time of the pool's last mark in the copy. Absent if the copy has none."),
            Field("isAccepted", "Whether the copy is accepted, and waits for a new mark of its server."),
        ])

    package init(server: String, writtenAt: APITime?, isAccepted: Bool) {
        self.server = server
        self.writtenAt = writtenAt
        self.isAccepted = isAccepted
    }
}

package struct AcceptStorageRequest: APIObject {
    package var server: String?

    package static let schema: SchemaNotes = SchemaNotes(
        "AcceptStorage", "The storage with which a repository continues.",
        [
            Field("server", .serverName, "A server that sees this storage. It may be absent if all working servers see the same.")
        ])

    package init(server: String? = nil) { self.server = server }
}

package struct AcceptedStorageDocument: APIObject {
    package var repository: String
    package var copy: OldCopyDocument?
    package var ageSeconds: Int64?
    package var machines: [String]

    package static let schema: SchemaNotes = SchemaNotes(
        "AcceptedStorage", "The storage with which a repository continues.",
        [
            Field("repository", .repositoryName, "The repository's name."),
            Field("copy", "The old copy that was accepted. Absent if the repository continues with its present storage."),
            Field("ageSeconds", "The time since the pool's last mark in that copy. Absent if the copy has none."),
            Field("machines", .machineName, "The machines that have run on an old copy."),
        ])

    package init(repository: String, copy: OldCopyDocument?, ageSeconds: Int64?, machines: [String]) {
        self.repository = repository
        self.copy = copy
        self.ageSeconds = ageSeconds
        self.machines = machines
    }
}
