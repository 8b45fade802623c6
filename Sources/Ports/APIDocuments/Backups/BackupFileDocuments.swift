package struct BackupFileDocument: APIObject {
    package var name: String
    package var kind: String
    package var bytes: Int64?

    package static let schema = SchemaNotes(
        "BackupFile", "An entry of a folder in a backup.",
        [
            Field("name", "The name. U+FFFD stands for each control character, and for bytes that are no UTF-8."),
            Field("kind", .words(["file", "folder", "other"]), "`other` for a link, a device, or a volume without a known file system."),
            Field("bytes", "The size of a file or a volume."),
        ])

    package init(name: String, kind: String, bytes: Int64?) {
        self.name = name
        self.kind = kind
        self.bytes = bytes
    }
}

package struct BackupFilesDocument: APIObject {
    package var files: [BackupFileDocument]
    package var isComplete: Bool
    package var notes: [String]

    package static let schema = SchemaNotes(
        "BackupFiles", "A folder in a backup.",
        [
            Field("files", "The entries, ordered by name."),
            Field("isComplete", "False if the folder has more than 5,000 entries, or if a part of it cannot be read."),
            Field("notes", "Sentences about all that may be missing."),
        ])

    package init(files: [BackupFileDocument], isComplete: Bool, notes: [String]) {
        self.files = files
        self.isComplete = isComplete
        self.notes = notes
    }
}
