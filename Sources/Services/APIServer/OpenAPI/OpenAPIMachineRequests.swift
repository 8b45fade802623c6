import PoolModel

extension OpenAPIDocument {
    private typealias Property = OpenAPIProperty

    private static let changedRules = OpenAPISchema.items(.form(.ruleName), 0...PoolLimits.rulesPerChange)
    private static let startOrder = Property.optional("startOrder", .whole(PoolLimits.startOrders))
    private static let startDelay = Property.optional("startDelaySeconds", .whole(PoolLimits.startDelaySeconds))

    /// The bodies of requests about virtual machines.
    static let machineRequestObjects = [
        OpenAPIObject(
            "MachineDisk", "A disk or CD drive of a virtual machine. An empty drive has no `path`.",
            [Property("device", .text), .optional("path", .text), Property("isCDROM", .boolean), Property("isReadOnly", .boolean)]),
        OpenAPIObject(
            "MachineInterface", "A network interface of a virtual machine.",
            [Property("mac", .text), Property("bridge", .text), Property("rateKbps", .integer)]),
        OpenAPIObject(
            "CreateMachine",
            "A new virtual machine. `name` defaults to the name in the vm.cfg, and `preferredServers` to all servers. After its server "
                + "was off, the pool starts the machine again, unless `autostart` is false. `startOrder`: the position in the restart "
                + "order, 0 (first) to 9 (last), default 5. `startDelaySeconds`: the delay before the next `startOrder`, default 0. "
                + "`group` defaults to your only group. Without `configuration`, send `name`, and `memoryMiB` or `template`. `disks`: the "
                + "first sizes are for the template's disks. `cd`: an ISO file. `networks`: the bridge of each interface. `start`: the "
                + "machine starts as soon as its disks are ready.",
            [
                .optional("configuration", .form(.configuration)), .optional("preferredServers", preferredServers),
                .optional("name", .form(.newMachineName)), .optional("autostart", .boolean), startOrder, startDelay,
                .optional("group", .form(.groupName)),
            ] + draftProperties),
        OpenAPIObject(
            "ChangeMachine",
            "A change of a virtual machine. Absent values stay unchanged. `force`: a running machine may lose over half of its memory. "
                + "`bootOrder`, `display` and the maxima change only while the machine is off. `configuration` is a whole new vm.cfg. "
                + "Send the `configurationVersion` that you have read: if the vm.cfg has changed since then, the request is refused.",
            [
                .optional("name", .form(.newMachineName)), .optional("memoryMiB", .whole(1...PoolLimits.memoryMebibytes)),
                .optional("virtualCPUs", .whole(1...PoolLimits.virtualCPUs)), .optional("preferredServers", preferredServers),
                .optional("addRules", changedRules), .optional("removeRules", changedRules), .optional("force", .boolean),
                .optional("autostart", .boolean), startOrder, startDelay,
                .optional("maximumMemoryMiB", .whole(1...PoolLimits.memoryMebibytes)),
                .optional("maximumVirtualCPUs", .whole(1...PoolLimits.virtualCPUs)), .optional("bootOrder", .form(.bootOrder)),
                .optional("onCrash", .form(.endAction)), .optional("display", .boolean), .optional("description", .form(.description)),
                .optional("configuration", .form(.configuration)), .optional("configurationVersion", .form(.configurationVersion)),
            ]),
        OpenAPIObject(
            "StopMachine",
            "Options of a stop or reboot. `timeoutSeconds`: the domain is destroyed after this time. With only `force`, it is destroyed "
                + "immediately.",
            [.optional("force", .boolean), .optional("timeoutSeconds", .whole(1...86_400))]),
        OpenAPIObject(
            "AttachDisk", "A disk as in the `disk` list of a vm.cfg: TARGET,FORMAT,VDEV,ACCESS.",
            [Property("disk", .form(.diskElement))]),
        OpenAPIObject(
            "AttachInterface", "A network interface as in the `vif` list of a vm.cfg.",
            [Property("interface", .form(.interfaceElement))]),
        OpenAPIObject(
            "InsertMedium", "The medium for a CD drive: the path of a file or device on the server.",
            [Property("path", .form(.mediumPath))]),
    ]
}
