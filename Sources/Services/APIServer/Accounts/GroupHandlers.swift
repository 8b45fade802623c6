import AgentCore
import AgentPorts
import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The groups of accounts, and the owners of virtual machines.
struct GroupHandlers: Handlers {
    static let routes = [
        Route(API.listGroups, listGroups),
        Route(API.createGroup, createGroup),
        Route(API.showGroup, showGroup),
        Route(API.changeGroup, changeGroup),
        Route(API.deleteGroup, deleteGroup),
        Route(API.assignMachine, assignMachine),
    ]

    let api: PoolAPI

    func listGroups(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<GroupDocument>> {
        let page = try ListPage<UInt64>(request)
        return try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            let (groups, next) = page.cut(state.groups.values) { $0.id.number }
            return Page(groups.map { GroupDocument($0, state) }, next: next.map { String($0) })
        }
    }

    func showGroup(_ request: APIRequest) async throws(APIRefusal) -> Reply<GroupDocument> {
        try await reads.answer(request, Self.group(request.parameter("name")))
    }

    func createGroup(_ request: APIRequest, _ wanted: CreateGroupRequest) async throws(APIRefusal) -> Reply<GroupDocument> {
        let definition = GroupDefinition(
            name: try Self.newGroupName(wanted.name),
            quota: try Self.quota(GroupQuota(), wanted.memoryLimitMiB, wanted.virtualCPULimit, wanted.diskLimitMiB))
        return try await writes.write(
            .createGroup(definition), for: request, status: 201,
            headers: [.location(API.showGroup.path(wanted.name))], Self.group(wanted.name))
    }

    /// Changes the limits, and then the name, each with a command of its own.
    func changeGroup(_ request: APIRequest, _ wanted: ChangeGroupRequest) async throws(APIRefusal) -> Reply<GroupDocument> {
        let name = request.parameter("name")
        let newName = try wanted.name.map { (text) throws(APIRefusal) in try Self.newGroupName(text) }
        var newest: Reading<GroupDocument>?
        if wanted.memoryLimitMiB != nil || wanted.virtualCPULimit != nil || wanted.diskLimitMiB != nil {
            try request.checkDryRun(ofCommands: newName == nil ? 1 : 2)
            let written = try await writes.change(for: request) { () async throws(APIRefusal) in
                let read = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in try state.group(atPath: name) }
                let group = read.document
                let quota = try Self.quota(group.quota, wanted.memoryLimitMiB, wanted.virtualCPULimit, wanted.diskLimitMiB)
                return (.group(.named(group.name), .setQuota(quota)), group.changedAt)
            }
            newest = try await writes.lookAfter(written, about: .group(name), Self.group(name))
        }
        if let newName {
            let command = PoolCommand.group(try References.group(named: name), .rename(newName))
            let written = try await writes.write(command, for: request.part(newest == nil ? 0 : 1))
            newest = try await writes.lookAfter(written, about: .group(newName.text), Self.group(newName.text))
        }
        guard let newest else { return try await reads.answer(request, Self.group(name)) }
        return Reply(newest.document, newest)
    }

    func deleteGroup(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.write(.group(try References.group(named: request.parameter("name")), .delete), for: request) {
            _, _ throws(APIRefusal) in DoneDocument()
        }
    }

    /// Gives a virtual machine another owner or another group.
    func assignMachine(_ request: APIRequest, _ wanted: AssignMachineRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        let owner = try wanted.owner.map { (name) throws(APIRefusal) in try References.account(named: name) }
        let group = try wanted.group.map { (name) throws(APIRefusal) in try References.group(named: name) }
        let machine = request.parameter("name")
        return try await writes.write(.machine(try References.machine(request), .assign(owner: owner, group: group)), for: request) {
            state, _ throws(APIRefusal) in
            api.review.completeDocument(of: try state.machine(atPath: machine), state, usable: request.usable)
        }
    }

    private static func group(_ name: String) -> View<GroupDocument> {
        { state, _ throws(APIRefusal) in GroupDocument(try state.group(atPath: name), state) }
    }

    private static func newGroupName(_ text: String) throws(APIRefusal) -> GroupName {
        guard let name = GroupName(text) else {
            throw .badValue("name", text, expected: "1 to 63 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
        }
        return name
    }

    /// Changes a quota. 0 removes a limit, and nil keeps it.
    private static func quota(
        _ former: GroupQuota, _ memory: Int?, _ processors: Int?, _ disk: Int?
    ) throws(APIRefusal) -> GroupQuota {
        var quota = former
        if let memory {
            try RequestValues.check(memory, "group's quota for memory", 0...APILimits.groupMemoryMiB, unit: "MiB")
            quota.memory = memory == 0 ? nil : Mebibytes(memory)
        }
        if let processors {
            try RequestValues.check(processors, "group's quota for virtual CPUs", 0...APILimits.groupVirtualCPUs)
            quota.virtualCPUs = processors == 0 ? nil : processors
        }
        if let disk {
            try RequestValues.check(disk, "group's quota for disk space", 0...APILimits.groupDiskMiB, unit: "MiB")
            quota.disk = disk == 0 ? nil : Mebibytes(disk)
        }
        return quota
    }
}

extension GroupDocument {
    fileprivate init(_ group: AccountGroup, _ state: PoolView) {
        let used = state.usage(of: group.id)
        self.init(
            name: group.name.text, members: state.members(of: group.id).map(\.name), machineCount: state.machines(of: group.id).count,
            memoryLimitMiB: group.quota.memory?.count, virtualCPULimit: group.quota.virtualCPUs, usedMemoryMiB: used.memory.count,
            usedVirtualCPUs: used.virtualCPUs, diskLimitMiB: group.quota.disk?.count, usedDiskMiB: state.volumeSize(of: group.id).count)
    }
}
