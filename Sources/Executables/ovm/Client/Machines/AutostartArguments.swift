import APIClient
import ArgumentParser

/// The options for the automatic start of a virtual machine after its server was off.
struct AutostartArguments: ParsableArguments {
    /// The two states.
    enum Switch: String, ExpressibleByArgument, CaseIterable, Sendable {
        case on
        case off
    }

    enum Protection: String, ExpressibleByArgument, CaseIterable, Sendable {
        case on
        case off
        case auto
    }

    @Option(
        help: """
            Restart the virtual machine automatically after a server failure (see above). The default for a new virtual machine is 'on'.
            """)
    var autostart: Switch?
    @Option(
        help: ArgumentHelp(
            "The start order after a power cut, from 0 (first) to 9 (last). The default for a new virtual machine is 5.",
            valueName: "number"))
    var startOrder: Int?
    @Option(
        help: ArgumentHelp(
            "How long this virtual machine must run before the pool starts those with a higher --start-order (0s to 10m; default: 0s).",
            valueName: "time"))
    var startDelay: DelayArgument?

    @Option(
        help: """
            Start the virtual machine on another server when its server fails. With 'auto', the default, the pool does so if all disks \
            are shared. 'on' is refused if a condition is not met.
            """)
    var protect: Protection?

    var isOn: Bool? { autostart.map { $0 == .on } }
    var delaySeconds: Int? { startDelay.map { Int(clamping: $0.seconds) } }
    var isEmpty: Bool { autostart == nil && startOrder == nil && startDelay == nil && protect == nil }
}

/// A time on the command line that may be zero, such as `0s` or `30s`.
struct DelayArgument: ExpressibleByArgument, Sendable {
    let seconds: Int64

    init?(argument: String) {
        guard let count = QuantityText.seconds(argument) else { return nil }
        seconds = count
    }
}
