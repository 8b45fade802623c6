import APIClient
import APIDocuments
import ArgumentParser

/// `ovm backup plan`
struct BackupPlanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan", abstract: "Manage the plans that back up virtual machines.",
        discussion: """
            Administrators manage the plans. A plan selects machines by their tags, groups or names. An alert opens when the last good \
            backup of a machine is too old, or when a plan selects no machine.

              ovm backup plan create nightly --tag env=prod --at 02:00 --keep daily=7,weekly=4
              ovm backup plan ls
            """,
        subcommands: [Add.self, List.self, Show.self, Change.self, Run.self, Remove.self])

    /// The values of a plan. The pool checks them.
    struct PlanOptions: ParsableArguments {
        @Option(help: ArgumentHelp("Select the machines with this tag. You can repeat the option.", valueName: "key[=value]"))
        var tag: [String] = []
        @Option(help: ArgumentHelp("Add these machines to the plan.", valueName: "vm,vm"), completion: .machineLists)
        var vm: [NameListArgument] = []
        @Option(
            help: ArgumentHelp("Add these groups to the plan, with their present and future machines.", valueName: "group,group"),
            completion: .groupLists)
        var group: [NameListArgument] = []
        @Flag(inversion: .prefixedNo, help: "Select all machines.") var all: Bool?
        @Option(
            help: ArgumentHelp("The targets, with commas between them. A new plan has the pool's only one.", valueName: "targets"),
            completion: .targetLists)
        var to: [NameListArgument] = []
        @Option(help: ArgumentHelp("The time of the day. A new plan has 02:00.", valueName: "hh:mm")) var at: String?
        @Option(help: ArgumentHelp("The period: 1h, 2h, 3h, 4h, 6h, 8h, 12h or 24h. A new plan has 24h.", valueName: "time"))
        var every: TimeArgument?
        @Option(help: ArgumentHelp("The days, such as mon,thu, or all.", valueName: "days")) var days: [NameListArgument] = []
        @Option(help: ArgumentHelp("The time zone, such as Europe/Berlin. A new plan has that of the servers.", valueName: "zone"))
        var timeZone: String?
        @Option(
            help: ArgumentHelp("The numbers for last, daily, weekly and monthly. A new plan has daily=7,weekly=4.", valueName: "counts"))
        var keep: [NameListArgument] = []
        @Flag(inversion: .prefixedNo, help: "Ask each guest's qemu-ga to freeze its file systems for the moment.") var freeze: Bool?
        @Flag(inversion: .prefixedNo, help: "Send one message after each run to the recipients of alerts.") var notify: Bool?
        @Flag(inversion: .prefixedNo, help: "Restore each machine once a week, and boot it without a network.") var test: Bool?
        @Option(help: ArgumentHelp("The text on the console with which a test passes. At first it is \"login:\".", valueName: "text"))
        var testText: String?
        @Option(help: ArgumentHelp("The time that a guest has in a test. At first it is 5m.", valueName: "time"))
        var testTimeout: TimeArgument?
        @Option(help: ArgumentHelp("The age of a backup at which the alert opens, such as 48h, or auto.", valueName: "time"))
        var alertAfter: String?
        @Flag(help: "Let the plan run by itself. A new plan is on.") var on = false
        @Flag(help: "Do not let the plan run by itself.") var off = false

        var hasLists: Bool { !tag.isEmpty || !vm.isEmpty || !group.isEmpty }

        func validate() throws { _ = try request() }

        func request() throws -> ChangeBackupPlanRequest {
            guard all != true || !hasLists else { throw ValidationError("--all cannot be combined with --tag, --vm or --group.") }
            guard !on || !off else { throw ValidationError("Give either --on or --off.") }
            var request = ChangeBackupPlanRequest()
            request.all = all
            request.tags = tag.isEmpty ? nil : tag
            request.addMachines = vm.names
            request.addGroups = group.names
            request.targets = to.names
            request.isEnabled = on || off ? on : nil
            request.at = at
            request.timeZone = timeZone
            request.freeze = freeze
            request.notify = notify
            request.days = days.names == ["all"] ? ["mon", "tue", "wed", "thu", "fri", "sat", "sun"] : days.names
            request.test = test
            request.testText = testText
            request.testTimeoutSeconds = testTimeout.map { Int($0.seconds) }
            request.everyHours = try every.map { try Self.hours($0, of: "--every") }
            request.alertAfterHours = try alertAfter.map {
                $0 == "auto" ? 0 : try Self.hours(TimeArgument(argument: $0), of: "--alert-after")
            }
            request.keep = try keep.names.map(Self.retention)
            return request
        }

        private static func hours(_ time: TimeArgument?, of option: String) throws -> Int {
            guard let time, time.seconds % 3_600 == 0 else { throw ValidationError("\(option) needs whole hours, such as 12h.") }
            return Int(time.seconds / 3_600)
        }

        private static func retention(_ parts: [String]) throws -> BackupRetentionDocument {
            var keep = BackupRetentionDocument()
            let counts: [Substring: WritableKeyPath<BackupRetentionDocument, Int?>] = [
                "last": \.last, "daily": \.daily, "weekly": \.weekly, "monthly": \.monthly,
            ]
            for words in parts.map({ $0.split(separator: "=") }) {
                guard words.count == 2, let path = counts[words[0]], keep[keyPath: path] == nil, let count = Int(words[1]) else {
                    throw ValidationError("Write --keep like last=3,daily=7,weekly=4,monthly=12, with each word at most once.")
                }
                keep[keyPath: path] = count
            }
            return keep
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Add a backup plan.",
            discussion: """
                --keep counts backups, not time: daily=7 keeps the newest backup of each of the last 7 days that have one. The plan never \
                deletes the last backup of a machine. Each run also saves the pool's accounts, groups, rules, templates and plans.

                  ovm backup plan create nightly --tag env=prod --at 02:00 --keep daily=7,weekly=4 --to offsite
                  ovm backup plan create shop --group shop --vm db01,db02
                  ovm backup plan create weekly --all --days sun --keep weekly=8,monthly=12 --test
                """)

        @Argument(help: "The name of the plan.") var name: String
        @OptionGroup var plan: PlanOptions
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func validate() throws {
            guard plan.all != nil || plan.hasLists else { throw ValidationError("Select the machines with --tag, --vm, --group or --all.") }
        }

        func run() async throws {
            let given = try plan.request()
            var request = AddBackupPlanRequest(name: name, tags: plan.tag)
            request.all = given.all ?? false
            request.machines = given.addMachines
            request.groups = given.addGroups
            request.targets = given.targets
            request.keep = given.keep
            request.isEnabled = given.isEnabled
            request.freeze = given.freeze
            request.notify = given.notify
            request.at = given.at
            request.everyHours = given.everyHours
            request.days = given.days
            request.timeZone = given.timeZone
            request.test = given.test
            request.testText = given.testText
            request.testTimeoutSeconds = given.testTimeoutSeconds
            request.alertAfterHours = given.alertAfterHours
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let added = try await client.call(BackupAPI.addBackupPlan, body: request)
                try console.confirm(added, BackupText.sentence(of: added))
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the backup plans.",
            discussion: """
                  ovm backup plan ls
                  ovm backup plan ls -o wide
                """)

        @OptionGroup var options: ReadingOptions

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let list = try await client.readAll(BackupAPI.listBackupPlans)
                try console.show(list) { BackupText.listing(of: list.elements) }
            }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Change a backup plan.",
            discussion: """
                Values that you do not name stay as they are. --tag, --to and --keep replace all former ones. Smaller numbers of --keep \
                delete backups after the next run.

                  ovm backup plan set nightly --at 03:30 --keep daily=14
                  ovm backup plan set nightly --off
                """)

        @Argument(help: "The plan.", completion: .planNames) var name: String
        @OptionGroup var plan: PlanOptions
        @Option(
            name: .customLong("remove-vm"), help: ArgumentHelp("Remove these machines from the plan.", valueName: "vm,vm"),
            completion: .machineLists)
        var removeVM: [NameListArgument] = []
        @Option(help: ArgumentHelp("Remove these groups from the plan.", valueName: "group,group"), completion: .groupLists)
        var removeGroup: [NameListArgument] = []
        @Flag(help: "Remove all former tags from the plan.") var removeTags = false
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        private func request() throws -> ChangeBackupPlanRequest {
            var request = try plan.request()
            request.removeMachines = removeVM.names
            request.removeGroups = removeGroup.names
            if removeTags { request.tags = plan.tag }
            return request
        }

        func validate() throws {
            guard try request() != ChangeBackupPlanRequest() else { throw ValidationError("Name at least one value, such as --at.") }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let changed = try await client.call(BackupAPI.changeBackupPlan, name, body: try request())
                try console.confirm(changed, BackupText.sentence(of: changed))
            }
        }
    }

    struct Run: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "run", abstract: "Run a backup plan now, and wait for its backups.",
            discussion: """
                The run goes on without this command. The pool tries a failed backup twice more, ten minutes apart.

                Exit status 1: a backup has failed, or the plan selects no machine.

                  ovm backup plan run nightly
                """)

        @Argument(help: "The plan.", completion: .planNames) var name: String
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let plan = try await client.call(BackupAPI.runBackupPlan, name)
                guard !wait.noWait else { return try console.confirm(plan, "The plan \(name) runs. Follow it with `ovm backup status`.") }
                var (due, said) = (plan.due, 0)
                while due > 0 {
                    if due != said { Console.note("\(name): \(QuantityText.count(due, "backup")) to go\n") }
                    try await Task.sleep(for: .milliseconds(500))
                    (said, due) = (due, try await client.readAll(BackupAPI.listBackupPlans).elements.first { $0.name == name }?.due ?? 0)
                }
                var list = try await client.readAll(BackupAPI.listBackupStatus)
                list.elements.removeAll { !$0.results.contains { $0.plans.contains(name) } }
                if ReportCollector.takesResults {
                    try report(plan, list.elements)
                } else {
                    try console.show(list) { BackupText.listing(of: list.elements) }
                }
                let faults = try await client.readAll(BackupAPI.listBackupTargets).elements.filter {
                    $0.plans.contains(name) && $0.fault != nil
                }
                for target in faults { Console.complain(TextTable.printable("\(target.name): \(target.fault?.whole ?? "")")) }
                let hasFailed = list.elements.flatMap(\.results).contains { $0.plans.contains(name) && $0.fault != nil }
                if hasFailed || !faults.isEmpty { throw ExitCode.failure }
            }
        }

        /// The result for programs is the plan, as with --no-wait. Each failed backup is an error.
        private func report(_ begun: BackupPlanDocument, _ machines: [BackupStatusDocument]) throws {
            var plan = begun
            plan.due = 0
            try ReportCollector.add(result: plan)
            for machine in machines {
                for result in machine.results where result.plans.contains(name) {
                    if let fault = result.fault { ReportCollector.add(.fault(CommandFault(fault.whole, object: machine.vm))) }
                }
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Remove a backup plan. Its backups stay until you delete them.",
            discussion: """
                  ovm backup plan delete nightly
                """)

        @Argument(help: "The plan.", completion: .planNames) var name: String
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let done = try await client.call(BackupAPI.removeBackupPlan, name)
                try console.confirm(done, "The backup plan \(name) was removed. Its backups stay until you delete them.")
            }
        }
    }
}

extension BackupPlanCommand {
    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a backup plan.", discussion: "  ovm backup plan show nightly")

        @OptionGroup var options: ReadingOptions
        @Argument(help: "The name from `ovm backup plan ls`.", completion: .planNames) var name: String

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let all = try await client.readAll(BackupAPI.listBackupPlans).elements
                let found = try ListedObject(name, of: "backup plan", among: all) { $0.name }
                try console.show(found) { BackupText.properties(of: found.document) }
            }
        }
    }
}
