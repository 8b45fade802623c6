import APIClient
import APIDocuments
import ArgumentParser
import PoolModel

/// `ovm alert threshold`
struct ThresholdCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "threshold", abstract: "Open an alert when virtual machines are above a limit.",
        discussion: """
            Managers set the thresholds. One alert has all selected machines that are above the limit of a threshold.

              ovm alert threshold set busy --figure cpu-percent --above 90 --for 30m --tag env=prod
              ovm alert threshold ls
            """,
        subcommands: [Put.self, List.self, Show.self, Remove.self])

    struct Put: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "set", abstract: "Add a threshold, or replace all values of one.",
            discussion: """
                The threshold selects each machine that has one of the tags, is in one of the groups, or is named. Without --tag, \
                --group and --vm, it selects all machines.

                  ovm alert threshold set busy --figure cpu-percent --above 90 --for 30m --tag env=prod
                  ovm alert threshold set old-snapshots --figure snapshot-days --above 7
                """)

        @Argument(help: "The name of the threshold.", completion: .thresholdNames) var name: String
        @Option(help: "The figure. Its name ends with the unit.") var figure: ThresholdFigure
        @Option(help: ArgumentHelp("The limit, in the unit of the figure.", valueName: "number")) var above: Int
        @Option(
            name: .customLong("for"),
            help: ArgumentHelp("The time above the limit, from 1m to 24h. Default: 10m. Not for snapshot-days.", valueName: "time"))
        var time: TimeArgument?
        @Option(help: ArgumentHelp("Select the machines with this tag. You can repeat the option.", valueName: "key[=value]"))
        var tag: [String] = []
        @Option(help: ArgumentHelp("Select the machines of these groups.", valueName: "group,group"), completion: .groupLists)
        var group: [NameListArgument] = []
        @Option(help: ArgumentHelp("Select these machines.", valueName: "vm,vm"), completion: .machineLists)
        var vm: [NameListArgument] = []
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func validate() throws {
            if let time, time.seconds % 60 != 0 { throw ValidationError("--for needs whole minutes, such as 30m.") }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let threshold: ThresholdDocument = try await client.call(AlertAPI.setThreshold, name, body: request)
                try console.confirm(threshold, ThresholdText.sentence(of: threshold))
            }
        }

        private var request: SetThresholdRequest {
            var request: SetThresholdRequest = SetThresholdRequest(figure: figure.rawValue, above: above)
            request.minutes = time.map { Int($0.seconds / 60) }
            // An option with an empty list selects nothing, and the pool refuses that.
            request.all = tag.isEmpty && group.isEmpty && vm.isEmpty
            request.tags = tag
            request.groups = group.names
            request.machines = vm.names
            return request
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "ls", abstract: "List the thresholds.", discussion: "  ovm alert threshold ls")

        @OptionGroup var options: ReadingOptions

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let list: Page<ThresholdDocument> = try await client.readAll(AlertAPI.listThresholds)
                try console.show(list) { ThresholdText.listing(of: list.elements) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "show", abstract: "Show a threshold.", discussion: "  ovm alert threshold show busy")

        @OptionGroup var options: ReadingOptions
        @Argument(help: "The name from `ovm alert threshold ls`.", completion: .thresholdNames) var name: String

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let all: [ThresholdDocument] = try await client.readAll(AlertAPI.listThresholds).elements
                let found = try ListedObject(name, of: "alert threshold", among: all) { $0.name }
                try console.show(found) { ThresholdText.properties(of: found.document) }
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a threshold. Its alert ends.", discussion: "  ovm alert threshold delete busy")

        @Argument(help: "The threshold.", completion: .thresholdNames) var name: String
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let done: DoneDocument = try await client.call(AlertAPI.deleteThreshold, name)
                try console.confirm(done, "The threshold \(name) was deleted.")
            }
        }
    }
}

extension ThresholdFigure: ExpressibleByArgument {}
