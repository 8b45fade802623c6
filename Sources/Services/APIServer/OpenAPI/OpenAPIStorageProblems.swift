import PoolModel

extension OpenAPIProblems {
    /// The conflicts of the storage, by operation. They are copies of the state machine's refusals, and a test compares them.
    static let storageConflicts: [String: PoolRefusal] = [
        "createRepository": repositoryNameTaken, "changeRepository": repositoryNameTaken,
        "removeRepository": PoolRefusal(
            .repositoryInUse,
            """
            Repository "main" cannot be removed, because virtual machine web01 uses a disk in this repository. Detach that disk, or delete \
            web01.
            """),
        "createVolume": PoolRefusal(
            .volumeNameTaken, "There is already a disk named \"data01\". Choose another name, or look at that disk: `ovm disk show data01`."
        ),
        "changeVolume": busyVolume, "changeTemplate": busyVolume,
        "deleteVolume": PoolRefusal(
            .volumeInUse,
            """
            Disk "web01-disk1" cannot be deleted, because virtual machine web01 uses it. \
            Detach the disk: `ovm vm disk detach web01 web01-disk1`.
            """),
        "createTemplate": PoolRefusal(
            .templateNameTaken,
            "There is already a template named \"debian12\". Choose another name, or look at that template: `ovm template show debian12`."),
        "deleteTemplate": PoolRefusal(
            .volumeInUse,
            "Task 12 is copying template disk \"debian12-template1\". Wait for the task (`ovm task watch 12`), then try again."),
        "cloneMachine": PoolRefusal(
            .machineNameTaken,
            "There is already a virtual machine named web02. Choose another name, or look at that machine: `ovm vm show web02`."),
    ]

    private static let repositoryNameTaken = PoolRefusal(
        .repositoryNameTaken,
        "There is already a repository named \"main\". Choose another name, or look at that repository: `ovm storage show main`.")
    private static let busyVolume = PoolRefusal(
        .volumeStateForbids, "Task 12 is working on disk \"web01-disk1\". Wait until the task ends: `ovm task watch 12`.")
}
