/// Judges the files that lie beside a descriptor, and that it does not name.
enum CompanionFiles {
    private static let harmless = [
        ".mf", ".cert", ".vmx~", ".nvram", ".log", ".vmsd", ".vmxf", ".hlog", ".scoreboard", "-ctk.vmdk", "-aux.xml", ".plist", ".ds_store",
        "/nvram", "/readme", "/readme.txt",
    ]
    private static let images = [".vmdk", ".iso", ".img", ".raw", ".qcow2", ".vhd", ".vhdx", ".avhd", ".avhdx", ".vdi"]

    /// Logs, lists of snapshots and the like are nothing that a guest has.
    static func isHarmless(_ path: String) -> Bool { ends(path, with: harmless) }

    static func isImage(_ path: String) -> Bool {
        !isHarmless(path) && images.contains { ends(path, with: [$0, "\($0).gz", "\($0).zst"]) }
    }

    /// Whether it is the swap file or a lock of a machine that runs.
    static func showsUse(_ path: String) -> Bool { ends(path, with: [".vswp", ".lck"]) }

    private static func ends(_ path: String, with endings: [String]) -> Bool {
        let name = "/\(path.lowercased())"
        return endings.contains { name.hasSuffix($0) }
    }
}
