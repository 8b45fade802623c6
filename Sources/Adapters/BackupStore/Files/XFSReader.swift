import AgentPorts

/// Reads XFS with xfs_db. That program cannot print a file, so it names the extents, and the agent copies them.
struct XFSReader: FileSystemReader {
    private static let unexpected = BackupError(.unreadable, "xfs_db has given an unexpected answer")

    func recover(_ view: VolumeView) throws(BackupError) -> Recovery { try XFSJournal.recover(view) }

    func root(_ view: VolumeView) throws(BackupError) -> UInt64 {
        let output = try ask(["sb 0", "print rootino"], view)
        guard let inode = output.value(after: "rootino = ").flatMap({ UInt64($0) }) else { throw output.fault ?? Self.unexpected }
        return inode
    }

    func list(_ inode: UInt64, path: String, _ view: VolumeView, to add: (FileNode) -> Void) throws(BackupError) -> BackupError? {
        let output = try ask(["inode \(inode)", "ls"], view)
        var count = 0
        var rest = output.bytes[...]
        while !rest.isEmpty {
            // position, inode, type, hash, length of the name. A name can have several lines.
            let words = ToolOutput.takeWords(5, from: &rest)
            guard let inode = UInt64(words[1]), let length = UInt8(words[4]), count < ToolOutput.mostLines else {
                return output.fault ?? Self.unexpected
            }
            count += 1
            add(FileNode(name: ToolOutput.name(rest.prefix(Int(length))), inode: inode))
            rest = rest.dropFirst(Int(length)).drop { $0 != 0x0A }.dropFirst()
        }
        return output.fault
    }

    func describe(_ nodes: [FileNode], _ view: VolumeView) throws(BackupError) -> [FileNode] {
        // The small stack of the sandbox limits the arguments of one program.
        var all: [FileNode] = []
        for start in stride(from: 0, to: nodes.count, by: 1_000) { all += try describe(some: nodes[start...].prefix(1_000), view) }
        return all
    }

    private func describe(some nodes: ArraySlice<FileNode>, _ view: VolumeView) throws(BackupError) -> [FileNode] {
        // `inode` without a number prints the present one, which is still the former one after an error.
        let output = try ask(nodes.flatMap { ["inode \($0.inode)", "print core.mode core.size", "inode"] }, view)
        var facts: [String: (mode: String, size: String)] = [:]
        var last = (mode: "", size: "")
        for var line in output.lines {
            let words = ToolOutput.takeWords(5, from: &line)
            if words[0] == "core.mode" { last.mode = words[2] }
            if words[0] == "core.size" { last.size = words[2] }
            if words[0] == "current", facts.count <= nodes.count { facts[words[4]] = last }
        }
        return nodes.map { node in
            var described = node
            if let found = facts["\(node.inode)"] { described.set(mode: found.mode, size: found.size) }
            return described
        }
    }

    func copy(_ file: FileNode, _ view: VolumeView, to write: (UnsafeRawBufferPointer) throws(BackupError) -> Void) throws(BackupError) {
        let requests = ["sb 0", "print blocksize agblocks", "inode \(file.inode)", "print core.realtime", "bmap -d"]
        let output = try ask(requests, view).requireSuccess()
        guard let block = ToolOutput.number(output.value(after: "blocksize = ")),
            let group = ToolOutput.number(output.value(after: "agblocks = "), times: block), output.value(after: "core.realtime = ") == "0"
        else { throw Self.unexpected }
        let zeros = [UInt8](repeating: 0, count: 1 << 20)
        var position: Int64 = 0
        /// Writes up to `end`: from a place in the volume, or else zeros.
        func advance(to end: Int64, from source: Int64?) throws(BackupError) {
            let start = position
            while case let count = min(end, file.bytes) - position, count > 0 {
                var part = zeros.prefix(Int(count))
                if let source { part = try view.read(at: source + position - start, upTo: count) }
                try part.withUnsafeBufferPointer { (bytes) throws(BackupError) in try write(UnsafeRawBufferPointer(bytes)) }
                position += Int64(part.count)
            }
        }
        for var line in output.lines.dropFirst(3) {
            // data offset 244 startblock 1245 (0/1245) count 1 flag 0
            let words = ToolOutput.takeWords(10, from: &line)
            let place = words[5].dropFirst().dropLast().split(separator: "/").map { String($0) }
            guard words[0] == "data", line.isEmpty, let offset = ToolOutput.number(words[2], times: block), offset >= position,
                let length = ToolOutput.number(words[7], times: block), let outer = ToolOutput.number(place.first, times: group),
                let inner = ToolOutput.number(place.last, times: block)
            else { throw Self.unexpected }
            try advance(to: offset, from: nil)
            // The flag marks an extent that was never written. It still has the data of a deleted file.
            try advance(to: offset + length, from: words[9] == "0" ? outer + inner : nil)
        }
        try advance(to: file.bytes, from: nil)
    }

    private func ask(_ requests: [String], _ view: VolumeView) throws(BackupError) -> ToolOutput {
        try view.output(of: ["/usr/sbin/xfs_db", "-r", "-f"] + requests.map { "-c\($0)" } + [VolumeView.source])
    }
}
