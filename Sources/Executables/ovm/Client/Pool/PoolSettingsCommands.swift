import APIClient
import APIDocuments
import ArgumentParser

/// `ovm pool settings`
struct PoolSettingsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "settings", abstract: "Show the pool's settings.",
        discussion: """
            To change the settings, use `ovm pool set`. To see who changed them, when and why, use `ovm event ls --kind setting-changed`.

              ovm pool settings
              ovm pool settings -o yaml
            """)

    @OptionGroup var options: ReadingOptions

    func run() async throws {
        try await ClientSession.read(options) { client, console in
            let settings = try await client.settings()
            try console.show(settings) { PoolText.properties(of: settings) }
        }
    }
}

/// `ovm pool set`
struct PoolSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Change the pool's settings.",
        discussion: """
            If the pool refuses one of your changes, no setting is changed. Changing --cpu-overcommit does not affect virtual machines \
            that are already running.

            Voting servers elect the master, and a majority of them must store each change. When you change --voter-limit, the pool adds \
            or removes voting servers one at a time. The master always remains a voting server.

            `ovm server ls` shows which servers vote. With --voters you choose them, for example one in each room. The pool then replaces \
            none of them, and ignores --voter-limit.

              ovm pool set --cpu-overcommit 6
              ovm pool set --voter-limit 3 --voter-replacement 10m --reason "two sites"
              ovm pool set --voters xen1,xen4,xen7
              ovm pool set --voter-limit 7 --if-match 4711    # see --if-match below

            With --address, browsers and scripts reach the pool at one IP address, also after a server has failed. Choose a free address \
            in the subnet of the servers (see docs/how-to/pool-address.md).

              ovm pool set --address 10.0.0.10/24 --address-name pool.example.org
              ovm pool set --address none

            High availability starts the virtual machines of a failed server on other servers. It is on wherever its conditions are met \
            (see `ovm pool status`, and docs/how-to/high-availability.md). You can change --ha-lease and --ha-slots while machines run.

              ovm pool set --ha-lease patient
              ovm pool set --ha-slots /dev/mapper/leases

            By default, only administrators can attach files from outside the pool's repositories as disks. Use --allow-disk-path to let \
            accounts with the role `user` or `manager` attach files from a folder. These accounts can then read and overwrite every file \
            in the folder, so store nothing private there. The folder must be neither inside nor above a repository or a backup target.

            Use --disallow-disk-path to withdraw this permission. Disks that are already attached stay attached.

              ovm pool set --allow-disk-path /srv/users
              ovm pool set --disallow-disk-path /srv/old

            The pool keeps its own time, which `ovm pool status` shows. If that time is ahead of the real time, accounts can expire too \
            early. To correct the pool's time, synchronize all server clocks, wait 30 seconds, and run the command below. If your own \
            account has already expired, use an account that has no expiry date.

              ovm pool set --correct-time
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Option(
        help: ArgumentHelp("The maximum number of virtual CPUs per physical CPU, 1 to 64 (default in a new pool: 4).", valueName: "ratio"))
    var cpuOvercommit: Int?
    @Option(
        help: ArgumentHelp("The maximum number of voting servers: 1, 3, 5 or 7 (default in a new pool: 5).", valueName: "count"),
        completion: .list(["1", "3", "5", "7"]))
    var voterLimit: Int?
    @Option(
        help: ArgumentHelp(
            "The voting servers: 1, 3, 5 or 7 names with commas between them. `auto` lets the pool choose.", valueName: "names"))
    var voters: String?
    @Option(
        help: ArgumentHelp(
            "How long a voting server may be unreachable before it is replaced: 10s to 30d (default in a new pool: 10m).",
            valueName: "time"))
    var voterReplacement: TimeArgument?
    @Option(
        help: ArgumentHelp("Allow users to attach this block device, or the files in this folder, as disks. Repeatable.", valueName: "path")
    )
    var allowDiskPath: [String] = []
    @Option(help: ArgumentHelp("Stop allowing users to attach disks from this device or folder. Repeatable.", valueName: "path"))
    var disallowDiskPath: [String] = []
    @Option(
        help: """
            Require a second factor for each login with a password. Accounts without one set it up at their next login. Tokens that a \
            password alone may have made end.
            """)
    var requireSecondFactor: AutostartArguments.Switch?
    @Option(help: ArgumentHelp("The pool's own IP address, which the master holds. `none` removes it.", valueName: "address/prefix"))
    var address: String?
    @Option(help: ArgumentHelp("A DNS name of the pool's address, for its certificate. `none` removes it.", valueName: "name"))
    var addressName: String?
    @Option(
        help: ArgumentHelp(
            """
            The subnet for migrations, such as 10.0.1.0/24. Each server uses its own address in it, which `ovm server show` displays. \
            `none` removes it.
            """, valueName: "subnet"))
    var migrationNetwork: String?
    @OptionGroup var availability: AvailabilityArguments
    @OptionGroup var capacity: CapacityOptions
    // The former names of the two options above still work.
    @Option(help: .private) var release: [String] = []
    @Option(help: .private) var unrelease: [String] = []
    @Flag(help: "Set the pool's time back to the real time (see above).")
    var correctTime = false
    @Option(
        help: ArgumentHelp(
            """
            Avoid overwriting somebody else's change. Pass the number that `ovm pool settings` shows as 'last change'. The command fails \
            if the settings have changed since then.
            """, valueName: "number"))
    var ifMatch: UInt64?

    private var allowed: [String] { allowDiskPath + release }
    private var disallowed: [String] { disallowDiskPath + unrelease }

    func validate() throws {
        guard availability.request == nil else { return }
        if capacity.change != nil || requireSecondFactor != nil || address != nil || addressName != nil || migrationNetwork != nil {
            return
        }
        let hasPaths = !(allowed + disallowed).isEmpty
        guard cpuOvercommit != nil || voterLimit != nil || voters != nil || voterReplacement != nil || hasPaths || correctTime else {
            throw ValidationError(
                "Nothing to change. Add an option, such as --cpu-overcommit. `ovm pool set --help` lists all options.")
        }
    }

    func run() async throws {
        var change = ChangeSettingsRequest(
            overcommitRatio: cpuOvercommit, voterLimit: voterLimit, voterReplacementSeconds: voterReplacement?.seconds,
            allowDiskPaths: allowed.isEmpty ? nil : allowed, disallowDiskPaths: disallowed.isEmpty ? nil : disallowed,
            correctTime: correctTime ? true : nil)
        change.highAvailability = availability.request
        change.capacity = capacity.change
        change.requireSecondFactor = requireSecondFactor.map { $0 == .on }
        change.address = address == "none" ? "" : address
        change.addressName = addressName == "none" ? "" : addressName
        change.migrationNetwork = migrationNetwork == "none" ? "" : migrationNetwork
        change.voters = voters.map { $0 == "auto" ? [] : $0.split(separator: ",", omittingEmptySubsequences: false).map(String.init) }
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let settings = try await client.changeSettings(change, expected: ifMatch)
            if correctTime {
                let time = try await client.pool().document.time
                Console.note("The pool's time is now \(QuantityText.time(time)).\n")
            }
            try console.show(settings) { PoolText.properties(of: settings) }
        }
    }
}
