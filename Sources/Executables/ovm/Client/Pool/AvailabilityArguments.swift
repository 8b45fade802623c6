import APIClient
import APIDocuments
import ArgumentParser
import PoolModel

/// The options of `ovm pool set` for high availability.
struct AvailabilityArguments: ParsableArguments {
    /// A profile or a time.
    struct Lease: ExpressibleByArgument, Sendable {
        let seconds: Int

        init?(argument: String) {
            let ofProfile = LeaseProfile(rawValue: argument).map { $0.milliseconds / 1_000 }
            guard let seconds = ofProfile ?? QuantityText.seconds(argument).map(Int.init(clamping:)) else { return nil }
            self.seconds = seconds
        }
    }

    @Option(help: "Switch high availability on or off for the whole pool (default in a new pool: on).")
    var ha: AutostartArguments.Switch?
    @Option(
        help: ArgumentHelp(
            """
            How long a server keeps its protected machines without any contact: fast (3s), normal (10s, the default), patient (45s), or 3s \
            to 60s. They start elsewhere 5s later.
            """, valueName: "time"), completion: .list(LeaseProfile.allCases.map(\.rawValue)))
    var haLease: Lease?
    @Option(
        help: ArgumentHelp(
            """
            Where servers renew their leases: auto (the default), a shared repository, or an empty disk of the SAN. With none, a \
            failure of the management network freezes all protected machines.
            """, valueName: "place"))
    var haSlots: String?

    /// Nil without any of the options.
    var request: ChangeAvailabilityRequest? {
        guard ha != nil || haLease != nil || haSlots != nil else { return nil }
        return ChangeAvailabilityRequest(isEnabled: ha.map { $0 == .on }, leaseSeconds: haLease?.seconds, slots: haSlots)
    }
}
