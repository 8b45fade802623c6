/// The boot files of the self-test's guest, from the kernel of Domain-0, its drivers for Xen's devices, and BusyBox.
package struct GuestImage: Sendable {
    private static let drivers: [String] = ["xen-blkfront", "xen-netfront"]
    private static let loader: String = "/lib64/ld-linux-x86-64.so.2"
    /// These options of Domain-0 adapt Linux to the speed of its computer, so the guest gets them too.
    private static let sharedOptions: [String] = ["mitigations=", "xen_timer_slop=", "norandmaps", "cryptomgr.notests"]

    /// A path on this server.
    package let kernel: String
    package let commandLine: String
    package let ramdisk: [UInt8]

    /// Blocks while it reads some megabytes.
    ///
    /// - Parameter root: the folder in which `boot`, `lib/modules` and `proc` are.
    package init(root: String = "", busyBox: String = "/bin/busybox") throws(GuestImageError) {
        guard ServerFiles.exists(busyBox) else {
            throw GuestImageError(
                cause: "The guest of the self-test needs BusyBox, but the server lacks the file \(busyBox).",
                remedy: "Run `apt-get install busybox` on the server.")
        }
        let release: String = try Self.release(root: root)
        var archive: RamdiskArchive = RamdiskArchive()
        for folder in ["dev", "proc", "sys", "tmp", "modules"] { archive.addFolder(folder) }
        archive.addFile("init", Array(GuestScript.whole.utf8))
        for verb in ["poweroff", "reboot"] { archive.addFile("sbin/\(verb)", Array(GuestScript.ending(verb).utf8)) }
        let program: [UInt8] = try ServerFiles.bytes(of: busyBox)
        archive.addFile("bin/busybox", program)
        for path in try Self.libraries(of: busyBox, program) { archive.addFile(String(path.dropFirst()), try ServerFiles.bytes(of: path)) }
        // The guest loads the modules in the order of their names.
        for (index, path) in try Self.modules(in: "\(root)/lib/modules/\(release)").enumerated() {
            archive.addFile("modules/\(100 + index).ko", try Self.unpacked(path, busyBox: busyBox))
        }
        let options: [Substring] = try ServerFiles.lines(of: "\(root)/proc/cmdline").flatMap { $0.split(separator: " ") }
        let shared: [String] = options.map { String($0) }.filter { option in Self.sharedOptions.contains { option.hasPrefix($0) } }
        kernel = "\(root)/boot/vmlinuz-\(release)"
        commandLine = (["console=hvc0", "quiet"] + shared).joined(separator: " ")
        ramdisk = archive.finished()
    }

    /// An update may have removed the files of the running kernel. Then each other installed kernel will do.
    private static func release(root: String) throws(GuestImageError) -> String {
        let running: [String] = try ServerFiles.lines(of: "\(root)/proc/sys/kernel/osrelease").map { String($0) }
        let found: String? = (running + ServerFiles.names(in: "\(root)/lib/modules").sorted(by: >)).first {
            ServerFiles.exists("\(root)/boot/vmlinuz-\($0)") && ServerFiles.exists("\(root)/lib/modules/\($0)/modules.dep")
        }
        guard let found else {
            throw GuestImageError(
                cause: "The guest of the self-test needs a kernel in /boot with its modules, but the server has none.",
                remedy: "Run `apt-get install --reinstall linux-image-$(uname -r)` on the server.")
        }
        return found
    }

    /// The paths of the drivers that the kernel does not contain. Each comes after the modules that it needs.
    private static func modules(in folder: String) throws(GuestImageError) -> [String] {
        let dependencies: [Substring] = try ServerFiles.lines(of: "\(folder)/modules.dep")
        var paths: [String] = []
        for driver in drivers {
            func isDriver(_ line: Substring) -> Bool {
                let path: Substring.UTF8View.SubSequence = line.utf8.prefix { $0 != UInt8(ascii: ":") }
                return path.split(separator: UInt8(ascii: "/")).last?.starts(with: "\(driver).ko".utf8) == true
            }
            guard let line = dependencies.first(where: isDriver) else {
                if try ServerFiles.lines(of: "\(folder)/modules.builtin").contains(where: isDriver) { continue }
                throw GuestImageError(
                    cause: "The guest of the self-test needs the driver \(driver), but \(folder) lacks it.",
                    remedy: "Boot the server with a kernel of Debian.")
            }
            for name in line.split(whereSeparator: { $0 == ":" || $0 == " " }).reversed() where !paths.contains("\(folder)/\(name)") {
                paths.append("\(folder)/\(name)")
            }
        }
        return paths
    }

    /// The `insmod` of BusyBox does not know each compression.
    private static func unpacked(_ path: String, busyBox: String) throws(GuestImageError) -> [UInt8] {
        if path.hasSuffix(".xz") { return try ServerFiles.output(of: busyBox, ["xzcat", path]) }
        if path.hasSuffix(".gz") { return try ServerFiles.output(of: busyBox, ["zcat", path]) }
        if path.hasSuffix(".zst") { return try ServerFiles.output(of: "/usr/bin/zstd", ["-dcq", path]) }
        return try ServerFiles.bytes(of: path)
    }

    /// The package busybox needs the C library, and busybox-static does not. A program names its loader in its first page.
    private static func libraries(of path: String, _ program: [UInt8]) throws(GuestImageError) -> [String] {
        guard program.prefix(4_096).firstRange(of: Array(loader.utf8)) != nil else { return [] }
        let listing: String = String(decoding: try ServerFiles.output(of: loader, ["--list", path]), as: UTF8.self)
        return listing.split(whereSeparator: \.isWhitespace).filter { $0.hasPrefix("/") }.map { String($0) }
    }
}
