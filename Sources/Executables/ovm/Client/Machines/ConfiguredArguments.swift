import APIClient
import ArgumentParser

/// The options of `ovm vm set` that change the vm.cfg.
struct ConfiguredArguments: ParsableArguments {
    /// The actions after a crash (xl.cfg(5), `on_crash`).
    enum CrashAction: String, ExpressibleByArgument, CaseIterable, Sendable {
        case auto, destroy, restart, preserve
        case coredumpDestroy = "coredump-destroy"
        case coredumpRestart = "coredump-restart"
    }

    enum Features: String, ExpressibleByArgument, CaseIterable, Sendable {
        case baseline, host
    }

    @Option(
        help: ArgumentHelp(
            "The boot order: c is disk, d is CD, n is network. For example, `--boot dc` tries the CD first, then the disk.",
            valueName: "letters"))
    var boot: String?
    @Option(help: "What to do if the guest crashes. `auto` restarts it only if it is protected.")
    var onCrash: CrashAction?
    @Option(
        help: ArgumentHelp("The limit up to which you can later raise --memory without a restart, such as 16G or +4G.", valueName: "size"),
        transform: SizeChange.init(text:))
    var maxmem: SizeChange?
    @Option(help: ArgumentHelp("The limit up to which you can later raise --vcpus without a restart.", valueName: "count"))
    var maxvcpus: Int?
    @Option(help: "The guest gets the CPU features that all servers have, or all those of its own server. `host` can limit migrations.")
    var cpu: Features?
    @Option(help: "Turn the VNC display on or off (see `ovm vm vnc`).")
    var vnc: AutostartArguments.Switch?
    @Option(help: ArgumentHelp("A description of the virtual machine; \"\" removes it.", valueName: "text"))
    var description: String?

    var isEmpty: Bool {
        boot == nil && onCrash == nil && maxmem == nil && maxvcpus == nil && cpu == nil && vnc == nil && description == nil
    }
}
