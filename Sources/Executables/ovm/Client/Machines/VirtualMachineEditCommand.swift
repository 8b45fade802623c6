import APIClient
import APIDocuments
import ArgumentParser
import Foundation

/// `ovm vm edit`
struct VirtualMachineEditCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "edit", abstract: "Edit the vm.cfg of a virtual machine.",
        discussion: """
            The command opens the vm.cfg in your editor ($VISUAL, $EDITOR or vi). Save the file and close the editor to apply your \
            changes. While the virtual machine runs, you can change only on_crash, on_reboot, on_poweroff and the description.

            The edit fails if the pool refuses your changes, or if somebody else has changed the vm.cfg in the meantime. The command then \
            saves your version in a file. To continue editing, pass that file to --file. The file replaces the whole vm.cfg and \
            overwrites any change by somebody else. To keep their change, start over without --file.

              ovm vm edit web01
              EDITOR=nano ovm vm edit web01 --reason "new network"
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("Continue a failed edit from the file that was saved.", valueName: "file"),
        completion: .file(extensions: ["cfg"]))
    var file: String?
    @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String

    func run() async throws {
        let (name, file) = (name, file)
        let editor = TextEditor(environment: ProcessInfo.processInfo.environment)
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let machine = try await client.machine(name)
            let former = machine.presentConfiguration ?? ""
            let path = try file ?? TextEditor.newFile(named: machine.name, former)
            guard editor.edit(path) else {
                Console.complain("The editor `\(editor.command)` failed, so nothing was changed. Set EDITOR to another editor.")
                if file == nil, try ConfigurationFile.text(path) == former { TextEditor.delete(path) } else { Self.explain(path, name) }
                throw ExitCode(1)
            }
            let text = try ConfigurationFile.text(path)
            guard text != former else {
                TextEditor.delete(path)
                return try console.confirm(machine, "The configuration of \(machine.name) is unchanged.")
            }
            let change = ChangeMachineRequest(configuration: text, configurationVersion: machine.configurationVersion)
            do {
                let changed = try await client.changeMachine(name, change).machine
                TextEditor.delete(path)
                try console.confirm(changed, "\(changed.name) has the new configuration.")
            } catch let error as ClientError {
                Self.explain(path, name)
                throw error
            }
        }
    }

    /// Prints where the text is, and the command that continues with it.
    private static func explain(_ path: String, _ name: String) {
        Console.note(
            """
            Your edits are saved in \(path).
            To continue editing: ovm vm edit \(name) --file \(path)
            That command overwrites changes that others have made since you began. To keep their changes, run `ovm vm edit \(name)`, \
            and copy your edits from the saved file.

            """)
    }
}
