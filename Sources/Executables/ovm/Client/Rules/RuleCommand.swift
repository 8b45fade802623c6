import APIClient
import APIDocuments
import ArgumentParser

/// `ovm rule`
struct RuleCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rule", abstract: "Manage rules that keep virtual machines together or apart.",
        discussion: """
            You choose a rule's virtual machines by name (--vm), by tag (--tag), or both. The pool checks the rules when a virtual machine \
            starts, resumes or migrates. A new rule does not move running virtual machines. `ovm rule ls` shows which running virtual \
            machines break a rule.

            Rules are hard by default: the pool never chooses a server that would break a hard rule. A soft rule is only a preference: the \
            pool chooses a server that breaks as few soft rules as possible.

            A rule has a scope. With the scope `group`, it applies within each group separately, so no user can block the machines of \
            another group. With the scope `pool`, it applies across groups, and only a manager can set or remove its tags. A manager's \
            rule gets `pool` if it has no tags, or if it names machines of several groups. Each other rule gets `group`.

            A new affinity rule does not bring together machines that already run on different servers. To move each machine to the right \
            server, run `ovm vm migrate NAME --to SERVER`.

              ovm rule create spread-web --anti-affinity --tag role=web
              ovm rule create shop --affinity --soft --vm shop01,shop-db
              ovm rule set shop --add shop02
              ovm rule ls
            """,
        subcommands: [Add.self, List.self, Show.self, Change.self, Remove.self])

    /// The members of a rule that bind each other.
    enum Scope: String, CaseIterable, ExpressibleByArgument {
        case group
        case pool

        static var help: ArgumentHelp { "Apply the rule within each group, or across the groups of the pool." }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Add a rule.",
            usage: "ovm rule create <name> (--affinity | --anti-affinity) [<options>]",
            discussion: """
                Choose either --affinity or --anti-affinity. Select the rule's virtual machines by name (--vm) or by tag (--tag). With \
                several --tag options, the rule applies to every virtual machine that has at least one of the tags.

                Running virtual machines are not moved. The rule applies when a virtual machine starts, resumes or migrates.

                A rule is hard by default. The pool never chooses a server that would break a hard rule. With --soft, the rule is only a \
                preference. You cannot add a hard rule that contradicts another hard rule.

                  ovm rule create spread-db --anti-affinity --vm db01,db02,db03
                  ovm rule create spread-web --anti-affinity --soft --tag role=web
                """)

        /// The effect of the rule.
        enum Kind: String, EnumerableFlag {
            case affinity
            case antiAffinity

            static func help(for value: Kind) -> ArgumentHelp? {
                switch value {
                case .affinity: "Keep the virtual machines on one server."
                case .antiAffinity: "Keep the virtual machines on different servers."
                }
            }

            /// The name of this kind in the API.
            var word: String {
                switch self {
                case .affinity: "affinity"
                case .antiAffinity: "anti-affinity"
                }
            }
        }

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The rule's name: 1 to 63 characters (A-Z a-z 0-9 . _ -).") var name: String
        @Flag var kind: Kind
        @Flag(help: "Make the rule a preference, which the pool follows if possible.")
        var soft = false
        @Option(help: ArgumentHelp("The virtual machines to which the rule applies.", valueName: "name,name"), completion: .machineLists)
        var vm: [NameListArgument] = []
        @Option(help: ArgumentHelp("Apply the rule to virtual machines with this tag. Repeatable.", valueName: "key[=value]"))
        var tag: [String] = []
        @Option(help: Scope.help) var scope: Scope?

        func validate() throws {
            guard !vm.isEmpty || !tag.isEmpty else { throw ValidationError("Choose the rule's virtual machines with --vm or --tag.") }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let made = try await client.createRule(
                    CreateRuleRequest(
                        name: name, kind: kind.word, strength: soft ? "soft" : "hard", machines: vm.names, tags: tag.isEmpty ? nil : tag,
                        scope: scope?.rawValue))
                try console.confirm(made, RuleText.sentence(of: made))
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the rules, and the virtual machines that break them.",
            discussion: """
                  ovm rule ls
                  ovm rule ls -o json
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.rules()
                try console.show(list) { RuleText.table(of: list.elements) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a rule with its members and their servers.",
            discussion: """
                  ovm rule show spread-web
                  ovm rule show spread-web --watch
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Argument(help: "The rule's name.", completion: .ruleNames) var name: String

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let rule = try await client.rule(name)
                try console.show(rule) { RuleText.properties(of: rule) }
            }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Change a rule's members, or make the rule hard or soft.",
            discussion: """
                Running virtual machines are not moved. The changed rule applies when a virtual machine starts, resumes or migrates. The \
                pool refuses a change that makes two hard rules contradict each other.

                  ovm rule set spread-web --soft
                  ovm rule set shop --add shop02,shop03 --remove shop01
                  ovm rule set spread-web --hard --add-tag role=proxy --remove-tag role=old
                """)

        /// Whether the rule may be broken.
        enum Strength: String, EnumerableFlag {
            case hard
            case soft

            static func help(for value: Strength) -> ArgumentHelp? {
                switch value {
                case .hard: "Make the rule hard: no virtual machine starts where it would break the rule."
                case .soft: "Make the rule a preference, which the pool follows if possible."
                }
            }
        }

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The rule's name.", completion: .ruleNames) var name: String
        @Flag var strength: Strength?
        @Option(help: ArgumentHelp("Virtual machines to add to the rule.", valueName: "name,name"), completion: .machineLists)
        var add: [NameListArgument] = []
        @Option(help: ArgumentHelp("Virtual machines to remove from the rule.", valueName: "name,name"), completion: .machineLists)
        var remove: [NameListArgument] = []
        @Option(help: ArgumentHelp("Also apply the rule to virtual machines with this tag. Repeatable.", valueName: "key[=value]"))
        var addTag: [String] = []
        @Option(help: ArgumentHelp("Stop applying the rule to virtual machines with this tag. Repeatable.", valueName: "key[=value]"))
        var removeTag: [String] = []
        @Option(help: Scope.help) var scope: Scope?

        func validate() throws {
            guard strength != nil || scope != nil || !add.isEmpty || !remove.isEmpty || !addTag.isEmpty || !removeTag.isEmpty else {
                throw ValidationError("Nothing to change. Add --hard, --soft, --scope, --add, --remove, --add-tag or --remove-tag.")
            }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let former: RuleDocument = try await client.rule(name)
                let rule = try await client.changeRule(
                    name,
                    ChangeRuleRequest(
                        strength: strength?.rawValue, addMachines: add.names, removeMachines: remove.names,
                        addTags: addTag.isEmpty ? nil : addTag, removeTags: removeTag.isEmpty ? nil : removeTag, scope: scope?.rawValue))
                let same: String = Console.sentence(about: "Rule \"\(rule.name)\"", isChanged: false)
                try console.confirm(rule, rule == former ? same : RuleText.sentence(of: rule, "changed"))
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a rule.",
            discussion: """
                  ovm rule delete spread-web --reason "one server is left"
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The rule's name.", completion: .ruleNames) var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                try await client.deleteRule(name)
                try console.confirm(DoneDocument(), "Rule \"\(name)\" was deleted.")
            }
        }
    }
}
