import ServerEnvironment

/// The largest grant tables that Xen gives a domain. Before 4.18 these are its boot values, and Xen refuses more without a reason.
struct GrantLimits {
    private let options: BootOptions
    private let areBinding: Bool

    /// - Parameter version: as in `4.17.5`.
    init(version: String, commandLine: String) {
        options = BootOptions(commandLine)
        let numbers: [Int] = version.split { !$0.isNumber }.prefix(2).compactMap { Int($0) }
        areBinding = numbers.lexicographicallyPrecedes([4, 18])
    }

    /// Asks Xen only for a machine that sets one of the two keys.
    static func check(_ platform: PlatformPlan) throws(XenRefusal) {
        guard platform.grantFrames != nil || platform.mapTrackFrames != nil else { return }
        let boot: XenBoot
        // The build fails next, with its own reason.
        do { boot = try XenBoot() } catch { return }
        try GrantLimits(version: boot.version, commandLine: boot.commandLine)
            .check(grantFrames: platform.grantFrames, mapTrackFrames: platform.mapTrackFrames)
    }

    func check(grantFrames: Int?, mapTrackFrames: Int?) throws(XenRefusal) {
        try check(grantFrames, key: "max_grant_frames", option: "gnttab_max_frames", standard: 64)
        try check(mapTrackFrames, key: "max_maptrack_frames", option: "gnttab_max_maptrack_frames", standard: 1_024)
    }

    private func check(_ wanted: Int?, key: String, option: String, standard: Int) throws(XenRefusal) {
        let limit: Int = options[option].flatMap(Self.number) ?? standard
        guard areBinding, let wanted, wanted > limit else { return }
        throw XenRefusal(
            cause: "The vm.cfg has `\(key) = \(wanted)`, but the Xen of this server allows at most \(limit).",
            remedy: """
                Lower `\(key)` (`ovm vm edit`). Or add \(option)=\(wanted) to GRUB_CMDLINE_XEN_DEFAULT in /etc/default/grub.d/xen.cfg, run \
                `update-grub`, and reboot the server.
                """)
    }

    /// Xen reads a number as C does.
    private static func number(_ text: String) -> Int? {
        text.lowercased().hasPrefix("0x") ? Int(text.dropFirst(2), radix: 16) : Int(text, radix: text.hasPrefix("0") ? 8 : 10)
    }
}
