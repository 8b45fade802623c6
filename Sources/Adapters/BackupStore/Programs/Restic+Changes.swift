import AgentPorts

extension Restic {
    /// A file that a snapshot has added, or whose content differs from that in the former snapshot.
    struct Change: Decodable {
        let path: String?
        let modifier: String?
    }

    /// Passes on the documents of a program that prints JSON, one in each line that has the mark.
    func documents<Document: Decodable>(of program: WatchedProgram, with mark: String, _ take: (Document) -> Void) throws(BackupError) {
        var lines: LineSplitter = LineSplitter()
        try run(program) { (part) throws(BackupError) in
            for line in lines.add(part) {
                // restic 0.14 may begin a line with the control characters that clear it.
                if line.contains(mark), let start = line.firstIndex(of: "{") { take(try JSON.read(line[start...].utf8)) }
            }
        }
    }

    /// Passes on the path of each file that is new in `backup`, or that has other content there.
    func changedFiles(in backup: String, since former: String, _ take: (String) -> Void) throws(BackupError) {
        try documents(of: program(["diff", "--json", "--no-lock", former, backup]), with: "message_type") { (change: Change) in
            guard let path = change.path, !path.hasSuffix("/"), change.modifier?.contains(where: "+MT".contains) == true else { return }
            take(path)
        }
    }
}
