import APIClient
import APIDocuments
import ArgumentParser
import FoundationEssentials
import PoolModel
import VMConfigFile

/// `ovm vm edit`
struct VirtualMachineEditCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "edit", abstract: "Edit the vm.cfg of a virtual machine.",
        discussion: """
            The command opens the vm.cfg in your editor ($VISUAL, $EDITOR or vi). Save the file and close the editor to apply your \
            changes. While the virtual machine runs, you can change only on_crash, on_watchdog, on_reboot, on_poweroff \
            and the description. With \
            --at-next-start, you can change everything except its type.

            The pool may refuse your edits, for example if somebody else changed the vm.cfg while you were editing. \
            The command then saves your edits in a file and tells you how to continue.

              ovm vm edit web01
              EDITOR=nano ovm vm edit web01 --reason "new network"
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("Continue with the edits that were saved in this file. Needs --based-on.", valueName: "file"),
        completion: .file(extensions: ["cfg"]))
    var file: String?
    @Option(
        help: ArgumentHelp(
            "With -f: the version of the vm.cfg that you edited. Copy the version from the message about your saved edits.",
            discussion: "If the vm.cfg has changed since then, the pool refuses your edits.", valueName: "version"))
    var basedOn: String?
    @Flag(help: "Save the edits for the next stop or reboot.") var atNextStart = false
    @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String

    func validate() throws {
        guard (basedOn == nil) != (file == nil) else { return }
        throw ValidationError(
            "--file and --based-on work only together. Use both to continue an unfinished edit, or neither for a new edit.")
    }

    func run() async throws {
        let name = name
        let file = file
        let basedOn = basedOn
        let editor = TextEditor(environment: ProcessInfo.processInfo.environment)
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let machine = try await client.machine(name)
            let former = (atNextStart ? machine.nextStart?.configuration : nil) ?? machine.presentConfiguration ?? ""
            let path = try file ?? TextEditor.newFile(named: machine.name, former)
            let draft = Draft(machine: name, path: path, version: basedOn ?? machine.configurationVersion, isForNextStart: atNextStart)
            guard draft.version == machine.configurationVersion else { throw draft.reportConflict() }
            guard editor.edit(path) else {
                Console.complain("The editor `\(editor.command)` failed, so nothing was changed. Set EDITOR to another editor.")
                if file == nil, try InputFile.text(path) == former { TextEditor.delete(path) } else { draft.explain() }
                throw ExitCode(1)
            }
            let text = try InputFile.text(path)
            guard text != former else {
                TextEditor.delete(path)
                return try console.confirm(machine, "The configuration of \(machine.name) is unchanged.")
            }
            if let complaint = Self.unknownKey(in: text, addedTo: former) {
                Console.complain(complaint)
                draft.explain()
                throw ExitCode(1)
            }
            var change = ChangeMachineRequest(configuration: text, configurationVersion: draft.version)
            change.atNextStart = atNextStart ? true : nil
            do {
                let changed = try await client.changeMachine(name, change).machine
                TextEditor.delete(path)
                let result =
                    changed.nextStart == nil ? "has the new configuration" : "gets the new configuration at its next stop or reboot"
                try console.confirm(changed, "\(changed.name) \(result).")
                let warnings: [ConfigurationWarningDocument]? = changed.nextStart == nil ? changed.warnings : changed.nextStart?.warnings
                Console.warn(warnings?.map { "vm.cfg:\($0.line):\($0.column): \($0.message)" })
                Console.warn(changed.notes?.map(\.whole))
            } catch ClientError.problem(let problem) {
                guard problem.refusal != PoolRefusalType.changedMeanwhile.rawValue else { throw draft.reportConflict() }
                defer { draft.explain() }
                throw ClientSession.exit(with: ClientError.problem(problem))
            } catch {
                draft.explain()
                throw error
            }
        }
    }

    /// The refusal of a key or a device's parameter that the edit has added, and that has no effect. The files of other programs keep
    /// those that they came with.
    private static func unknownKey(in text: String, addedTo former: String) -> String? {
        let edited: DomainConfiguration
        let kept: DomainConfiguration
        do {
            edited = try DomainConfigurationText.parse(text, file: "vm.cfg")
            kept = try DomainConfigurationText.parse(former, file: "vm.cfg")
        } catch {
            // The pool reports an error of the syntax.
            return nil
        }
        guard let key = edited.unknownKeys.first(where: { !kept.unknownKeys.contains($0) }) else {
            // With `brigde=inner`, an interface would move to the default network.
            let added: String? = unknownParameters(of: edited).first { !unknownParameters(of: kept).contains($0) }
            return added.map { TextTable.printable("\($0) is unknown, so your edits were not applied. Correct it, or remove it.") }
        }
        let hint: String = NearestName.find(key, among: edited.likelyKeys).map { "Did you mean `\($0)`? " } ?? ""
        return TextTable.printable(
            "The key `\(key)` is unknown, so your edits were not applied. \(hint)Correct the key, or begin its line with #.")
    }

    /// The subjects of the parser's warnings about them, such as `The interface parameter "brigde"`.
    private static func unknownParameters(of configuration: DomainConfiguration) -> [String] {
        configuration.warnings.compactMap { (warning: ConfigurationWarning) -> String? in
            warning.message.firstRange(of: " is unknown, so ovm ignores it.").map { String(warning.message[..<$0.lowerBound]) }
        }
    }
}

/// The file with the edited text, while the pool has not accepted it.
private struct Draft {
    let machine: String
    let path: String
    /// The version of the vm.cfg with which the edit began.
    let version: String?
    let isForNextStart: Bool

    /// Prints where the text is, and the command that continues with it.
    func explain() {
        let basis = (version.map { " --based-on \($0)" } ?? "") + (isForNextStart ? " --at-next-start" : "")
        Console.note("Your edits are saved in \(path).\nTo continue editing: ovm vm edit \(machine) --file \(path.shellWord)\(basis)\n")
    }

    /// Returns the error that ends the command. It offers no command that continues, because that would undo the other change.
    func reportConflict() -> ExitCode {
        Console.complain(
            """
            Somebody else changed the vm.cfg of \(machine) while you were editing, so your edits were not applied. Your edits are saved \
            in \(path). Run `ovm vm edit \(machine)` again, and copy your edits from that file.
            """)
        return ExitCode(1)
    }
}
