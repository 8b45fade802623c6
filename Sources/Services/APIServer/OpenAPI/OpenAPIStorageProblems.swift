import PoolModel

extension OpenAPIProblems {
    /// The conflicts of the storage, by operation. They are copies of the state machine's refusals, and a test compares them.
    static let storageConflicts: [String: PoolRefusal] = [
        "createRepository": repositoryNameTaken, "changeRepository": repositoryNameTaken,
        "acceptStorage": PoolRefusal(.repositoryInUse, .newerStorageInUse(vm: "web01", repository: "main", server: "alpha")),
        "removeRepository": PoolRefusal(.repositoryInUse, .repositoryUsedByMachine(repository: "main", vm: "web01")),
        "createVolume": PoolRefusal(.volumeNameTaken, .volumeExists(kind: VolumeKind.disk, volume: "data01")),
        "changeVolume": busyVolume, "changeTemplate": busyVolume,
        "deleteVolume": PoolRefusal(
            .volumeInUse,
            .volumeCannotBeDeleted(
                kind: VolumeKind.disk, volume: "web01-disk1", cause: Message.usedByMachine(vm: "web01"),
                remedy: Message.detachDiskFirst(vm: "web01", disk: "web01-disk1"))),
        "createTemplate": PoolRefusal(.templateNameTaken, .templateExists(template: "debian12")),
        "deleteTemplate": PoolRefusal(
            .volumeInUse, .volumeBeingCopied(task: 12, kind: VolumeKind.templateDisk, volume: "debian12-template1")),
        "importMachine": PoolRefusal(.machineNameTaken, .machineExists(vm: "web02")),
        "cloneMachine": PoolRefusal(.machineNameTaken, .machineExists(vm: "web02")),
    ]

    private static let repositoryNameTaken = PoolRefusal(.repositoryNameTaken, .repositoryExists(repository: "main"))
    private static let busyVolume = PoolRefusal(.volumeStateForbids, .volumeBusy(task: 12, kind: VolumeKind.disk, volume: "web01-disk1"))
}
