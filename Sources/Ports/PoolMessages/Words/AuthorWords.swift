import PoolModel

/// The words of the messages about values that a manager or a user has set.
enum AuthorWords {
    private static let setting: String = """
        {setting=cap?CPU cap (`cap`)|{setting=cpu_weight?CPU weight (`cpu_weight`)|{setting=disk_iops?limit `disk_iops`|\
        {setting=disk_mib_per_second?limit `disk_mib_per_second`|{setting=vif_mbit_per_second?limit `vif_mbit_per_second`|\
        {setting=protection?protection|preferred servers}}}}}}
        """

    static let all: [Message: String] = [
        .backupLacksMedia: """
        The backup does not have these files, because they are in CD drives: {files}. Keep a copy of them.
        """,
        .deletedMachinesExceedQuota: """
        Backup plans have saved {used} of deleted machines of the group {group}. The limit is {factor} times the group's disk quota of \
        {quota}, so a user cannot delete virtual machine {vm}. => Ask an administrator to delete backups that nobody needs, or ask a \
        manager to delete the machine.
        """,
        .deletionLeavesPlan: """
        A manager has put virtual machine {vm} into the backup plan "{plan}" by the tag "{tag}", so only a manager can delete the machine. \
        => Ask someone with the role `manager`.
        """,
        .deletionLeavesRule: """
        A manager has put virtual machine {vm} into a hard rule, so only a manager can delete the machine. => Ask someone with the role \
        `manager`.
        """,
        .deletionNeedsManager: """
        A manager has set the \(setting) of virtual machine {vm}, so only a manager can delete the machine. => Ask someone with the \
        role `manager`.
        """,
        .guestRunsForMigration: """
        The paused virtual machine {vm} runs for a while, so that it can leave server {server} before its reboot. The pool pauses the \
        machine again after the migration.
        """,
        .leavingPlanNeedsManager: """
        The backup plan "{plan}" selects virtual machine {vm} by {tag?the tag "{tag}"|its group}, and only a manager can change that. => \
        Ask someone with the role `manager`.
        """,
        .leavingRuleNeedsManager: """
        A manager has put virtual machine {vm} into a hard rule{tag? by the tag "{tag}", and only a manager can change that tag| that \
        applies within its group, so only a manager can give it another group}. => Ask someone with the role `manager`.
        """,
        .lockedByManager: """
        A manager has locked virtual machine {vm}, and only a manager can unlock it. => Ask someone with the role `manager`.
        """,
        .pauseDuringReboot: """
        Virtual machine {vm} cannot be paused now, because it must leave server {server} for a reboot. => Pause the machine after it has \
        migrated.
        """,
        .restoredMachineLacksTag: """
        Virtual machine {vm} has not got its tag "{tag}" back. => Ask someone with the role `manager` to set the tag.
        """,
        .restoredMachineLeftPlan: """
        The backup plan "{plan}" does not back up virtual machine {vm}, because the machine has not got a tag back. => Ask someone with \
        the role `manager` to set the tag.
        """,
        .ruleNoLongerBinds: """
        The hard rule "{rule}" applies only within a group, so it no longer binds virtual machine {vm} to the members in its former \
        group. => A manager can give the rule the scope `pool`.
        """,
        .ruleSetByManager: """
        A manager has set the rule "{rule}", and only a manager can change or delete it. => Ask someone with the role `manager`.
        """,
        .ruleYieldsToManager: "A user had set the rule, and it contradicts a hard rule of a manager.",
        .savedCapApplied: """
        Virtual machine {vm} has got the {others>1?limits|{others=1?limits|CPU cap}} that a manager has saved for it. The rest of its \
        saved change still waits.
        """,
        .setByManager: """
        A manager has set the \(setting) of virtual machine {vm}, and only a manager can change that. => Keep the present value, or \
        ask someone with the role `manager`.
        """,
        .skippingDiskNeedsManager: """
        A tag that begins with `no-backup.` would leave a disk of virtual machine {vm} out of the backup plan "{plan}". Only a manager can \
        do that. => Ask someone with the role `manager`.
        """,
    ]
}
