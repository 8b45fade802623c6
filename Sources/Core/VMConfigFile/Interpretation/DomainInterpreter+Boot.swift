extension DomainInterpreter {
    /// Reads the command line. `cmdline` replaces `root` and `extra`, which xl otherwise joins as `root=ROOT EXTRA`.
    mutating func readCommandLine(into settings: inout DomainSettings) throws(DomainConfigurationError) {
        let root = try text("root")
        let extra = try text("extra")
        settings.rootDevice = root?.value
        settings.extraArguments = extra?.value
        settings.wholeCommandLine = try text("cmdline")?.value
        guard settings.wholeCommandLine != nil else { return }
        for (key, ignored) in [("root", root), ("extra", extra)] {
            if let ignored { warnings.add("The key `\(key)` is ignored, because `cmdline` replaces it.", at: ignored.position) }
        }
    }

    mutating func readBoot(_ domainType: DomainType) throws(DomainConfigurationError) -> String? {
        guard let boot = try text("boot") else { return nil }
        if !boot.value.utf8.allSatisfy({ "acdn".utf8.contains($0) }) {
            warnings.add(
                """
                The boot order \(DisplayText.quoted(boot.value)) is not valid. Use only these letters: c (disk), d (CD), n (network), a \
                (floppy).
                """,
                at: boot.position)
        }
        return boot.value
    }
}
