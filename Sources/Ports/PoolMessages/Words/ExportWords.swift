import PoolModel

/// The words of the messages about exports.
enum ExportWords {
    static let all: [Message: String] = [
        .exportBegan: "Virtual machine {vm} is being exported in the format {format} (task {task}).",
        .exportDiskInvalid: """
        The disks of virtual machine {vm} have changed meanwhile, or it has one disk twice. => Export the machine again, and choose each \
        disk once[ with `--disk`].
        """,
        .exportIsReady: "The export is ready to be downloaded.",
        .exportLostServer: "The export was given up, because the server that copied the disks was lost. => Export the machine again.",
        .exportNeedsFolder: """
        Repository "{repository}" is a thin pool, and cannot store the files of an export. => Choose a repository that is a folder[: `ovm \
        storage ls` lists them, and `ovm storage create FOLDER` adds one].{@storage-ls}
        """,
        .exportNotShared: """
        The export "{volume}" cannot be approved for shared use, because it has the data of one virtual machine. => Instead, create a \
        template from that machine, and approve the template.
        """,
        .exportOutOfReach: """
        No server with the role `utility` sees both the disks of virtual machine {vm} and repository "{repository}". => Choose a \
        repository that the server of the disks sees[: `ovm storage ls` lists the servers of each repository].{@storage-ls}
        """,
        .exportRunning: """
        Task {task} is already exporting virtual machine {vm}. => Wait until the task has ended[: `ovm task watch {task}`].{@task-watch \
        {task}}
        """,
        .exportWithoutMachine: "Only the export of a virtual machine can make such a file. => Export a machine[: `ovm vm export NAME`].",
        .tooManyExports: "The limit for exports that run at once is {limit}. => Wait until one has ended[: `ovm task ls`].{@task-ls}",
    ]
}
