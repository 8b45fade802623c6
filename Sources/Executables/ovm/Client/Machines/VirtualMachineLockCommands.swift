import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm lock`
struct VirtualMachineLockCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lock", abstract: "Protect virtual machines from being stopped, changed or deleted.",
        discussion: """
            Nobody can stop, reboot, pause, suspend, change, rename or delete a locked virtual machine, not even with --force. You can \
            still start, resume and migrate it, and the pool starts it again after a power cut. To remove the lock, use `ovm vm unlock`.

            `ovm pool reboot --shut-down` also restarts a locked machine that cannot migrate.

              ovm vm lock db01 --reason "month-end closing"
              ovm vm lock --tag team=billing
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var selection: MachineSelectionArguments

    func run() async throws { try await LockRun.run(isOn: true, options, reason, selection) }
}

/// `ovm vm unlock`
struct VirtualMachineUnlockCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unlock", abstract: "Unlock virtual machines, so that they can be stopped, changed and deleted.",
        discussion: """
            To see who locked a virtual machine and why, run `ovm event ls --object vm/NAME`.

              ovm vm unlock db01
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var selection: MachineSelectionArguments

    func run() async throws { try await LockRun.run(isOn: false, options, reason, selection) }
}

private enum LockRun {
    static func run(
        isOn: Bool, _ options: ClientOptions, _ reason: ReasonOption, _ selection: MachineSelectionArguments
    ) async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            guard let name = selection.single() else {
                let names = try await selection.confirmed(client, console, BulkConfirmation(verb: isOn ? "lock" : "unlock"))
                return try await MachineBulk.show(names, console) { name throws(ClientError) in
                    try await client.changeLock(name, isOn: isOn)
                }
            }
            let machine = try await client.changeLock(name, isOn: isOn)
            try console.confirm(machine, "\(machine.name) is \(machine.isLocked ? "locked" : "unlocked").")
        }
    }
}
