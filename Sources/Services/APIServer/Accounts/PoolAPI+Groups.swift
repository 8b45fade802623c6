import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

extension PoolAPI {
    func listGroups(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let page = try ListPage<UInt64>(request)
        return try await answerAside(request) { state, _ throws(APIRefusal) in
            let (groups, next) = page.cut(state.groups.values) { $0.id.number }
            return GroupListDocument(groups: groups.map { GroupDocument($0, state) }, next: next.map { String($0) })
        }
    }

    func showGroup(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await answer(request, Self.group(request.parameter("name")))
    }

    func createGroup(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(CreateGroupRequest.self, from: body)
        let definition = GroupDefinition(
            name: try Self.newGroupName(wanted.name),
            quota: try Self.quota(GroupQuota(), wanted.memoryLimitMiB, wanted.virtualCPULimit, wanted.diskLimitMiB))
        return try await write(
            .createGroup(definition), for: request, body: body, status: 201,
            headers: [APIReply.Header("Location", "/v1/groups/\(PercentText.encode(wanted.name))")], Self.group(wanted.name))
    }

    /// Changes the limits, and then the name, each with a command of its own.
    func changeGroup(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(ChangeGroupRequest.self, from: body)
        let name = request.parameter("name")
        var changes: [GroupRequest] = []
        if wanted.memoryLimitMiB != nil || wanted.virtualCPULimit != nil || wanted.diskLimitMiB != nil {
            let former = try await look(request, .linearizable) { state, _ throws(APIRefusal) in try state.group(atPath: name).quota }
            let quota = try Self.quota(former.document, wanted.memoryLimitMiB, wanted.virtualCPULimit, wanted.diskLimitMiB)
            changes.append(.setQuota(quota))
        }
        if let name = wanted.name { changes.append(.rename(try Self.newGroupName(name))) }
        var newest: Reading<GroupDocument>?
        for (number, change) in changes.enumerated() {
            let written = try await write(.group(try Self.group(named: name), change), for: request.part(number), body: body)
            let present = if case .rename(let new) = change { new.text } else { name }
            newest = try await lookAfter(written, Self.group(present))
        }
        guard let newest else { return try await answer(request, Self.group(name)) }
        return reply(newest.document, newest)
    }

    func deleteGroup(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await write(.group(try Self.group(named: request.parameter("name")), .delete), for: request) {
            _, _ throws(APIRefusal) in DoneDocument()
        }
    }

    /// Gives a virtual machine another owner or another group.
    func assignMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(AssignMachineRequest.self, from: body)
        let owner = try wanted.owner.map { (name) throws(APIRefusal) in try Self.account(named: name) }
        let group = try wanted.group.map { (name) throws(APIRefusal) in try Self.group(named: name) }
        let machine = request.parameter("name")
        return try await write(.machine(try Self.machine(request), .assign(owner: owner, group: group)), for: request, body: body) {
            state, _ throws(APIRefusal) in self.completeDocument(of: try state.machine(atPath: machine), state, for: request)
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
            try check(memory, "group's quota for memory", 0...APILimits.groupMemoryMiB, unit: "MiB")
            quota.memory = memory == 0 ? nil : Mebibytes(memory)
        }
        if let processors {
            try check(processors, "group's quota for virtual CPUs", 0...APILimits.groupVirtualCPUs)
            quota.virtualCPUs = processors == 0 ? nil : processors
        }
        if let disk {
            try check(disk, "group's quota for disk space", 0...APILimits.groupDiskMiB, unit: "MiB")
            quota.disk = disk == 0 ? nil : Mebibytes(disk)
        }
        return quota
    }
}

extension PoolView {
    func group(atPath text: String) throws(APIRefusal) -> AccountGroup {
        guard let group = GroupName(text).flatMap({ group(named: $0) }) else {
            throw .notFound("group", text, among: groups.values.map(\.name.text), list: "GET /v1/groups")
        }
        return group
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
