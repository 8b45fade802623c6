import APIClient
import ArgumentParser

/// The options for the automatic start of a virtual machine after its server was off.
struct AutostartArguments: ParsableArguments {
    /// The two states.
    enum Switch: String, ExpressibleByArgument, CaseIterable, Sendable {
        case on
        case off
    }

    @Option(
        help: "Restart the virtual machine after its server lost power or was declared dead. Default for new virtual machines: on.")
    var autostart: Switch?
    @Option(
        help: ArgumentHelp(
            "The position in the restart order, from 0 (first) to 9 (last). Default for new virtual machines: 5.",
            valueName: "number"))
    var startOrder: Int?
    @Option(
        help: ArgumentHelp(
            "How long the pool waits before it starts the next machines in the order, 0s to 10m. A new machine has 0s.",
            valueName: "time"))
    var startDelay: DelayArgument?

    var isOn: Bool? { autostart.map { $0 == .on } }
    var delaySeconds: Int? { startDelay.map { Int(clamping: $0.seconds) } }
    var isEmpty: Bool { autostart == nil && startOrder == nil && startDelay == nil }
}

/// A time on the command line that may be zero, such as `0s` or `30s`.
struct DelayArgument: ExpressibleByArgument, Sendable {
    let seconds: Int64

    init?(argument: String) {
        guard let count = QuantityText.seconds(argument) else { return nil }
        seconds = count
    }
}
