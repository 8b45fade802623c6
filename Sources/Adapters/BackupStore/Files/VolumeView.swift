import AgentPorts
import DiskImages
import Glibc

/// Shows one volume of a backup as a file, to programs in the sandbox of imports.
struct VolumeView: FuseTree {
    /// The path of the volume in the arguments of a program.
    static let source = SandboxedReader.source
    /// A program with this path in its arguments may change the volume. The changes go to the overlay.
    static let draft = SandboxedReader.draft
    private static let file = "volume"
    private static let outputBytes = 32 << 20
    /// The programs print these lines also when all is well.
    private static let harmless = [
        "debugfs 1.", "Failed to determine whether", "Forced to continue", "WARNING: Dirty volume", "  WARNING: ", "  read_urandom",
        "ext2fs_check_if_mount: ",
    ]

    let volume: GuestVolume
    let disks: BackupDisks
    /// Its blocks hide those of the backup.
    var overlay: VolumeOverlay?

    func withOverlay() throws(BackupError) -> VolumeView {
        VolumeView(volume: volume, disks: disks, overlay: try VolumeOverlay(disks.call))
    }

    /// Returns from 1 to `count` bytes.
    func read(at position: Int64, upTo count: Int64) throws(BackupError) -> ArraySlice<UInt8> {
        guard let overlay else { return try disks.read(volume, at: position, upTo: count) }
        let skipped: Int64 = position % VolumeOverlay.blockBytes
        let wanted: Int64 = min(count, VolumeOverlay.blockBytes - skipped)
        guard let block = try overlay.block(at: position - skipped) else { return try disks.read(volume, at: position, upTo: wanted) }
        return block[Int(skipped)...].prefix(Int(wanted))
    }

    /// - Parameter words: the path of a program, and its arguments.
    func output(of words: [String], limit: Int = outputBytes) throws(BackupError) -> ToolOutput {
        var bytes: [UInt8] = []
        let fault = try run(words) { (part) throws(BackupError) in
            guard bytes.count + part.count <= limit else { throw BackupError(.unreadable, "the output of \(words[0]) is too long") }
            bytes += part
        }
        return ToolOutput(bytes: bytes, fault: fault)
    }

    /// Returns the program's complaint about the volume, if it has one. Errors of the target and of this server are thrown.
    func run(_ words: [String], onOutput: (UnsafeRawBufferPointer) throws(BackupError) -> Void) throws(BackupError) -> BackupError? {
        let call = disks.call
        guard access(words[0], X_OK) == 0 else { throw .system("run \(words[0])") }
        let folder = "\(call.work.path)/view"
        mkdir(folder, 0o700)
        let opener = ["sh", "-c", "exec \"$@\" 4<\"$0\"", try call.work.write("filter", SandboxedReader.filter)]
        let path = "\(folder)/\(Self.file)"
        // A reader gets no right to write, also if the volume has an overlay.
        let isWritable: Bool = overlay != nil && words.last == Self.draft
        let sandbox: [String] =
            isWritable
            ? SandboxedReader.command(words, changing: path, filterAt: 4) : SandboxedReader.command(words, reading: path, filterAt: 4)
        let server = try FuseServer(self, device: call.settings.fuseDevice)
        defer { server.disconnect() }
        var program = WatchedProgram(FuseServer.launcher(on: folder, isWritable: isWritable) + opener + sandbox, call)
        program.view = server
        program.isSandboxed = true
        program.stallLimit = WatchedProgram.noStallLimit
        // LVM would try to create /etc/lvm.
        program.variables = ["LVM_SYSTEM_DIR="]
        let end = try program.run(onOutput: onOutput)
        guard server.requests > 0, !end.errors.hasPrefix("bwrap: "), !end.errors.hasPrefix("prlimit: ") else {
            throw BackupError(.local, end.errors)
        }
        // debugfs ends with 0 also after an error.
        let complaint = end.errors.split(separator: "\n").first { line in !Self.harmless.contains { line.hasPrefix($0) } }
        if end.isSuccess, complaint == nil { return nil }
        return BackupError(.unreadable, complaint.map { String($0) } ?? "\(words[0]) has failed")
    }

    func size(of node: PieceView.Node) -> Int64? { node == .root ? nil : volume.bytes }
    func time(of node: PieceView.Node) -> UInt64 { 0 }
    func entries(of node: PieceView.Node) -> [(name: String, node: PieceView.Node)] { [(Self.file, .file(0))] }
    func find(_ name: String, in node: PieceView.Node) -> PieceView.Node? { name == Self.file ? .file(0) : nil }

    func read(_ node: PieceView.Node, at offset: Int64, into room: UnsafeMutableRawBufferPointer) throws(BackupError) -> Int {
        let count = max(0, min(room.count, Int(volume.bytes - offset)))
        var done = 0
        while done < count {
            let part = try read(at: offset + Int64(done), upTo: Int64(count - done))
            part.withUnsafeBytes { UnsafeMutableRawBufferPointer(rebasing: room[done...]).copyMemory(from: $0) }
            done += part.count
        }
        return done
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(BackupError) {
        guard let overlay, offset <= volume.bytes - Int64(bytes.count) else { throw Recovery.failure("it writes outside its volume") }
        let room = UnsafeMutableRawBufferPointer.allocate(byteCount: Int(VolumeOverlay.blockBytes), alignment: 8)
        defer { room.deallocate() }
        var done = 0
        while done < bytes.count {
            let skipped = Int((offset + Int64(done)) % VolumeOverlay.blockBytes)
            let start: Int64 = offset + Int64(done - skipped)
            let part = bytes[done...].prefix(room.count - skipped)
            room.initializeMemory(as: UInt8.self, repeating: 0)
            if part.count < room.count { _ = try read(.file(0), at: start, into: room) }
            UnsafeMutableRawBufferPointer(rebasing: room[skipped...]).copyMemory(from: UnsafeRawBufferPointer(rebasing: part))
            try overlay.store(Array(room), at: start)
            done += part.count
        }
    }
}
