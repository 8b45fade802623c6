package import APIDocuments

/// Servers as text for people.
package enum ServerText {
    package static func table(of servers: [ServerDocument]) -> TextTable {
        var table = TextTable([
            .init("NAME"), .init("STATUS", isStatus: true), .init("ROLES"), .init("MASTER"), .init("VOTES"), .init("VMS", .right),
            .init("MEMORY", .right),
            .init("FREE", .right), .init("XEN"), .init("OVM"), .init("REBOOT"), .init("QUERY"), .init("VCPUS", .right, isWide: true),
            .init("FREE VCPUS", .right, isWide: true),
            .init("CPU", isWide: true), .init("PEERS", isWide: true),
            .init("ID", .right, isWide: true),
        ])
        for server in servers {
            table.add([
                server.name, server.status, roles(of: server, separator: ","), server.isMaster ? "yes" : "",
                server.isVoter == true ? "yes" : "", String(server.machineCount),
                QuantityText.memory(mebibytes: server.capacity.memoryMiB), free(on: server),
                server.facts?.hypervisor ?? "-", server.session?.agentVersion ?? "-", MaintenanceText.reboot(of: server) ?? "",
                server.apiAddress, String(server.capacity.virtualCPUs), freeProcessors(on: server),
                server.facts?.processor?.model ?? "-",
                server.peerAddress, String(server.id),
            ])
        }
        return table
    }

    static func roles(of server: ServerDocument, separator: String) -> String {
        server.roles.isEmpty ? "witness" : server.roles.joined(separator: separator)
    }

    package static func properties(of server: ServerDocument) -> PropertyList {
        var list = PropertyList()
        list.add("name", "\(server.name) (\(server.id))")
        list.add("status", status: server.status + (server.isMaster ? ", Server Pool Master" : ""))
        list.add("votes", server.isVoter.map { $0 ? "yes" : "no" })
        list.add("to do", server.blockedReason?.followed(by: server.remedy))
        list.add("to do", (server.failedChecks ?? []).map { "\($0.cause) \($0.remedy)" })
        if let time = server.facts?.slowWriteMilliseconds {
            list.add(
                "to do",
                "A disk write takes \(time) ms, which would slow down a failover. Move the agent's data directory to a faster disk.")
        }
        list.add("warning", server.majorityWarning.map { $0.cause.followed(by: $0.remedy) })
        list.add("reboot", MaintenanceText.reboot(of: server))
        list.add("evacuated", server.evacuated?.joined(separator: ", "))
        list.add("roles", roles(of: server, separator: ", "))
        list.add("addresses", "peers \(server.peerAddress), query \(server.apiAddress)")
        list.add("migrations", server.facts?.migrationAddress)
        // People compare this when they log in from a new computer.
        list.add("key", server.key)
        list.add("joined", QuantityText.time(server.joinedAt))
        if let session = server.session {
            list.add("agent", "\(session.agentVersion), session \(session.number), \(session.isOpen ? "running" : "stopped")")
            list.add("boot", session.boot)
        }
        if let hardware = server.hardware { list.add("hardware", hardware) }
        if let initiator = server.initiator { list.add("initiator", initiator) }
        list.add("lease", server.lease.map(ProtectionText.line))
        list.add("virtual machines", String(server.machineCount))
        for machine in server.machines ?? [] {
            list.add(
                "", "\(machine.name) (\(machine.status))" + (machine.blockedReason.map { " cannot move to another server. \($0)" } ?? ""))
        }
        list.add(
            "unmanaged domains", (server.unmanagedDomains ?? []).map { "\($0.vm) (domain \($0.domain)): not started by the pool" })
        if !isLost(server) { list.add("free", text(of: server.free)) }
        if let missing = server.overcommittedMiB {
            let excess = QuantityText.memory(mebibytes: missing)
            list.add("overcommitted", "the reserved memory exceeds the capacity by \(excess); no virtual machine can start on this server")
        }
        list.add("capacity", text(of: server.capacity))
        if let facts = server.facts { add(facts, to: &list) }
        list.add("baseline hides", server.hiddenFeatures?.joined(separator: ", "))
        let gaps = (server.processorGaps ?? []).map { ($0.vendor == nil ? "with --cpu host, " : "") + ProcessorText.line(of: $0) }
        list.add("no live migration", gaps)
        return list
    }

    /// Such a server can take no machine, so nothing on it counts as free.
    private static func isLost(_ server: ServerDocument) -> Bool { ["dead", "fenced", "unreachable"].contains(server.status) }

    static func freeProcessors(on server: ServerDocument) -> String { isLost(server) ? "-" : String(server.free.virtualCPUs) }

    /// The free memory. It is negative if more memory is reserved than the server has.
    package static func free(on server: ServerDocument) -> String {
        guard !isLost(server) else { return "-" }
        guard let missing = server.overcommittedMiB else { return QuantityText.memory(mebibytes: server.free.memoryMiB) }
        return "-" + QuantityText.memory(mebibytes: missing)
    }

    /// The message after a change of maintenance, with the virtual machines that are still on the server.
    package static func maintenance(of server: ServerDocument) -> TextBlocks {
        let name = TextTable.printable(server.name)
        guard server.inMaintenance else { return TextBlocks(["\(name) is no longer in maintenance.\n"]) }
        let machines = server.machines ?? []
        // The count includes incoming migrations and their leftovers, but the list does not.
        let migrations = "`ovm task ls` shows unfinished migrations."
        guard !machines.isEmpty else {
            let rest =
                server.machineCount == 0
                ? "No virtual machine is left on the server."
                : "A migration still uses the server, so do not switch it off yet. \(migrations)"
            return TextBlocks(["\(name) is in maintenance. \(rest)\n"])
        }
        let stuck = machines.filter { $0.blockedReason != nil }
        if let remedy = server.blockedReason?.followed(by: server.remedy) {
            var table = TextTable([.init("VIRTUAL MACHINE"), .init("STATUS", isStatus: true)])
            for machine in machines { table.add([machine.name, machine.status]) }
            let status = server.status == "dead" ? "was declared dead earlier" : "is also \(server.status)"
            let text =
                "\(name) is now in maintenance. Its virtual machines cannot migrate, because \(name) \(status). \(remedy)"
            return TextBlocks([TextTable.printable(text) + "\n", table])
        }
        var table = TextTable([.init("VIRTUAL MACHINE"), .init("STATUS", isStatus: true), .init("FITS ON ANOTHER SERVER")])
        for machine in machines {
            let answer: String = machine.blockedReason.map { "No. \($0)" } ?? "Yes."
            table.add([machine.name, machine.status, answer])
        }
        let count = QuantityText.count(server.machineCount, "virtual machine")
        var outlook = machines.count == 1 ? "\(machines[0].name) would fit on another server." : "Each of them would fit on another server."
        var advice = "To move the running machines, run `ovm server maintenance on \(name) --evacuate`."
        if let first = stuck.first?.name {
            let many = stuck.count == machines.count ? "any of them" : "\(stuck.count) of them"
            outlook = "No other server can take \(stuck.count == 1 ? first : many)."
        }
        if server.machineCount > machines.count { outlook = "The table shows only \(machines.count) of them. \(outlook) \(migrations)" }
        // The check gives advice only about a running machine.
        if let running = stuck.first(where: { $0.status == "Running" }) {
            advice = "For advice, run `ovm vm migrate \(running.name) --dry-run`."
        }
        let heading = "Server \(name) is in maintenance, but still has \(count). \(outlook)"
        return TextBlocks([TextTable.printable(heading) + "\n", table, TextTable.printable(advice) + "\n"])
    }

    private static func add(_ facts: ServerFactsDocument, to list: inout PropertyList) {
        let total = QuantityText.memory(mebibytes: facts.totalMemoryMiB)
        list.add(
            "memory",
            "\(total), of which Xen, Domain-0 and unmanaged domains use \(QuantityText.memory(mebibytes: facts.reservedMemoryMiB))")
        list.add("processors", String(facts.processors) + (facts.processor.map { ", \(ProcessorText.layout(of: $0))" } ?? ""))
        if let processor = facts.processor { ProcessorText.add(processor, to: &list) }
        list.add("hypervisor", "\(facts.hypervisor) (\(facts.domainTypes.joined(separator: ", ")))")
        list.add("cards", facts.cards.map { "\($0.name), \(QuantityText.rate(kilobits: $0.speedKbps))" })
        list.add("bridges", facts.bridges.map { $0.cards.isEmpty ? $0.name : "\($0.name) on \($0.cards.joined(separator: ", "))" })
        list.add(
            "storage",
            facts.storageRoots.map { root in
                if let identity = root.identity { return "\(root.path), \(identity)" }
                return "\(root.path), \(QuantityText.memory(mebibytes: root.capacityMiB)), \(root.isShared ? "shared" : "local")"
            })
    }

    private static func text(of resources: ResourcesDocument) -> String {
        let memory = QuantityText.memory(mebibytes: resources.memoryMiB)
        return "\(memory), \(resources.virtualCPUs) virtual CPUs, \(QuantityText.rate(kilobits: resources.networkKbps))"
    }
}
