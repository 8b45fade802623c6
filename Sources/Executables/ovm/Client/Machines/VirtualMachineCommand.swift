import ArgumentParser

/// `ovm vm`
struct VirtualMachineCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "vm", abstract: "Manage virtual machines.",
        discussion: """
              ovm vm create web01 --template debian12 --ssh-key ~/.ssh/id_ed25519.pub
              ovm vm explain web01
              ovm vm start web01
            """,
        subcommands: [
            VirtualMachineCreateCommand.self, VirtualMachineCloneCommand.self, VirtualMachineListCommand.self,
            VirtualMachineShowCommand.self, VirtualMachineTopCommand.self, VirtualMachineUsageCommand.self,
            VirtualMachineDiagnoseCommand.self,
            VirtualMachineStartCommand.self, VirtualMachineStopCommand.self, VirtualMachineRebootCommand.self,
            VirtualMachinePauseCommand.self, VirtualMachineUnpauseCommand.self, VirtualMachineSuspendCommand.self,
            VirtualMachineResumeCommand.self, VirtualMachineMigrateCommand.self, VirtualMachineDeleteCommand.self,
            VirtualMachineExplainCommand.self, VirtualMachineSetCommand.self, VirtualMachineEditCommand.self,
            VirtualMachineRenameCommand.self, MachineImportCommand.self, VirtualMachineExportCommand.self,
            VirtualMachineLockCommand.self, VirtualMachineUnlockCommand.self, VirtualMachineDiskCommand.self,
            VirtualMachineDriveCommand.self, VirtualMachineInterfaceCommand.self, VirtualMachineFirewallCommand.self,
            VirtualMachineCloudInitCommand.self, VirtualMachineResetStatusCommand.self,
            VirtualMachineConsoleCommand.self, VirtualMachineDisplayCommand.self, VirtualMachineTagCommand.self,
            VirtualMachineConfigurationCommand.self,
        ])
}
