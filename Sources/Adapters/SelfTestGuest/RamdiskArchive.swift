/// An archive in cpio's format "newc", which Linux unpacks as its first file system
/// (Documentation/driver-api/early-userspace/buffer-format.rst).
struct RamdiskArchive {
    private var bytes: [UInt8] = []
    private var folders: Set<String> = []
    private var entries: Int = 0

    /// Adds a folder and those above it. A path has no slash at its start.
    mutating func addFolder(_ path: String) {
        var current: String = ""
        for part in path.split(separator: "/") {
            current += current.isEmpty ? String(part) : "/\(part)"
            if folders.insert(current).inserted { add(current, mode: 0o040755, []) }
        }
    }

    /// Adds a file that may be run.
    mutating func addFile(_ path: String, _ content: [UInt8]) {
        addFolder(path.split(separator: "/").dropLast().joined(separator: "/"))
        add(path, mode: 0o100755, content)
    }

    func finished() -> [UInt8] {
        var archive: RamdiskArchive = self
        archive.add("TRAILER!!!", mode: 0, [])
        return archive.bytes
    }

    private mutating func add(_ path: String, mode: Int, _ content: [UInt8]) {
        entries += 1
        // The inode, the mode, the owner, the group, the links, the time, the size, four device numbers, the name's size, the checksum.
        let fields: [Int] = [entries, mode, 0, 0, 1, 0, content.count, 0, 0, 0, 0, path.utf8.count + 1, 0]
        bytes.append(contentsOf: "070701".utf8)
        for field in fields {
            let digits: String = String(field, radix: 16)
            bytes.append(contentsOf: (String(repeating: "0", count: 8 - digits.count) + digits).utf8)
        }
        bytes.append(contentsOf: path.utf8)
        bytes.append(0)
        pad()
        bytes.append(contentsOf: content)
        pad()
    }

    private mutating func pad() { while bytes.count % 4 != 0 { bytes.append(0) } }
}
