package import APIDocuments

/// Virtual machines as text for people.
package enum MachineText {
    package static func table(of machines: [MachineDocument]) -> TextTable {
        var columns: [TextTable.Column] = [
            .init("NAME"), .init("STATUS", isStatus: true), .init("SERVER"), .init("TYPE"), .init("MEMORY", .right), .init("VCPUS", .right),
            .init("PREFERRED"), .init("TASK", .right), .init("OWNER", isWide: true), .init("GROUP", isWide: true),
            .init("WANTED", isWide: true), .init("TAGS", .right, isWide: true), .init("EPOCH", .right, isWide: true),
            .init("ID", .right, isWide: true), .init("UUID", isWide: true),
        ]
        let hasAddresses = machines.contains { $0.addresses != nil }
        if hasAddresses { columns.insert(.init("ADDRESS"), at: 3) }
        // This column exists only in a pool that protects machines.
        let hasProtection = machines.contains { ["protected", "pending"].contains($0.protection?.status) }
        if hasProtection { columns.append(.init("PROTECTED")) }
        // This column exists only if a machine should run and does not.
        let hasBlockedReasons = machines.contains { $0.blockedReason != nil }
        if hasBlockedReasons { columns.append(.init("WHY NOT RUNNING")) }
        var table = TextTable(columns)
        for machine in machines {
            var cells = [
                machine.name, status(of: machine), machine.server ?? "", machine.requirements.domainType,
                QuantityText.memory(mebibytes: machine.requirements.memoryMiB), String(machine.requirements.virtualCPUs),
                preferred(machine), machine.task.map(String.init) ?? "", machine.owner ?? "", machine.group ?? "",
                machine.intent, String(machine.tagCount), String(machine.epoch), String(machine.id), machine.uuid,
            ]
            let reserved = machine.reservedAddresses ?? []
            let addresses = (machine.addresses ?? []).prefix(2).map { reserved.contains($0) ? "\($0)(reserved)" : $0 }
            let rest = (machine.addresses?.count ?? 0) - 2
            if hasAddresses { cells.insert(addresses.joined(separator: ",") + (rest > 0 ? ",+\(rest)" : ""), at: 3) }
            if hasProtection { cells.append(ProtectionText.cell(of: machine.protection)) }
            table.add(hasBlockedReasons ? cells + [machine.wholeBlockedReason ?? ""] : cells)
        }
        return table
    }

    /// - Parameter tags: the tags of the virtual machine; nil shows only their number.
    package static func properties(of machine: MachineDocument, tags: [TagDocument]? = nil) -> PropertyList {
        let needs = machine.requirements
        var list = PropertyList()
        list.add("name", "\(machine.name) (\(machine.id))")
        let devices = MachineDevices(of: machine)
        list.add("description", devices?.description)
        list.add("uuid", machine.uuid)
        list.add("status", status: status(of: machine))
        list.add("cause", machine.wholeCause)
        list.add("not started yet", machine.wholeBlockedReason)
        if machine.isLocked {
            list.add("locked", "The machine cannot be stopped, changed or deleted until you run `ovm vm unlock \(machine.name)`.")
        }
        list.add("set by a manager", machine.setByManager.map { "\($0.joined(separator: ", ")) (only a manager can change that)" })
        list.add("wanted", machine.intent)
        list.add("booted", machine.bootedAt.map(QuantityText.time))
        list.add("at next start", savedChange(of: machine))
        list.add("owner", machine.owner)
        list.add("group", machine.group)
        list.add("server", machine.server)
        list.add(
            "unmanaged domain",
            (machine.unmanagedDomains ?? []).map { "Domain \($0.domain) on \($0.server) was started outside the pool's control." }
        )
        list.add("saved state", machine.savedState.map { "on \(words($0))" })
        list.add("suspends to", machine.suspendsTo.map(words))
        list.add("migrates to", machine.migration.map(words))
        list.add("leftovers on", machine.leftoversOn ?? [])
        list.add("preferred servers", preferred(machine))
        list.add("devices", needs.devices ?? [])
        list.add("type", needs.domainType)
        list.add("firmware", machine.firmware)
        list.add("operating system", machine.os)
        list.add("generation ID", machine.generationID)
        let memory = QuantityText.memory(mebibytes: needs.memoryMiB)
        let isGrowing = needs.maximumMemoryMiB > needs.memoryMiB
        list.add("memory", isGrowing ? "\(memory), up to \(QuantityText.memory(mebibytes: needs.maximumMemoryMiB)) while it runs" : memory)
        let isMultiplying = needs.maximumVirtualCPUs > needs.virtualCPUs
        list.add(
            "virtual CPUs", isMultiplying ? "\(needs.virtualCPUs), up to \(needs.maximumVirtualCPUs) while it runs" : "\(needs.virtualCPUs)"
        )
        ProcessorText.add(featuresOf: machine, to: &list)
        list.add("limits", LimitText.parts(of: machine.limits))
        list.add("limit not in force", machine.limitFault?.whole)
        list.add("boots from", devices?.bootOrder.map(bootDevices))
        list.add(
            "interfaces", devices?.interfaces ?? needs.interfaces.map { "\($0.bridge), \(QuantityText.rate(kilobits: $0.rateKbps))" })
        if machine.firewall != nil, !needs.interfaces.isEmpty { list.add("firewall", NetworkText.firewall(of: machine)) }
        list.add(
            "cloud-init",
            machine.cloudInit.map { "host name \($0.hostName), user \($0.user), \(QuantityText.count($0.keys.count, "SSH key"))" })
        list.add("log in", NetworkText.login(to: machine))
        list.add("disks", devices?.disks ?? needs.diskPaths)
        if needs.newImageMiB > 0 { list.add("disks to create", QuantityText.memory(mebibytes: needs.newImageMiB)) }
        list.add("when it ends", "power-off: \(needs.onPowerOff), reboot: \(needs.onReboot), crash: \(needs.onCrash)")
        list.add("on watchdog", needs.onWatchdog)
        list.add("automatic start", automaticStart(of: machine))
        list.add("protection", machine.protection.map(ProtectionText.line))
        list.add("tags", tags.map(lines) ?? [String(machine.tagCount)])
        list.add("rules", machine.rules ?? [])
        list.add("task", machine.task.map(String.init))
        list.add("allows", machine.operations.joined(separator: ", "))
        let notes = (machine.notes ?? []).map(\.whole)
        list.add("warnings", (machine.warnings ?? []).map { "vm.cfg:\($0.line):\($0.column): \($0.message)" } + notes)
        return list
    }

    /// Returns one line with the owner and the group.
    package static func belonging(_ machine: MachineDocument) -> String {
        "\(machine.name): owner \(machine.owner ?? "none"), group \(machine.group ?? "none")\n"
    }

    /// Returns one line with the new values after a change. The effects of `--cpu host` follow it.
    package static func changes(by request: ChangeMachineRequest, of machine: MachineDocument) -> String {
        var (request, changes) = (request, [String]())
        let reach = request.cpu == nil ? [] : ProcessorText.reach(of: machine)
        if request.discardNextStart == true { changes.append("saved change discarded") }
        if request.newGenerationID == true { changes.append("generation ID \(machine.generationID ?? "switched off in the vm.cfg")") }
        if request.atNextStart == true, let saved = savedChange(of: machine) {
            changes.append("saved for its next stop or reboot (\(saved))")
            request.memoryMiB = nil
            request.virtualCPUs = nil
            request.maximumMemoryMiB = nil
            request.maximumVirtualCPUs = nil
            request.devices = nil
            request.bootOrder = nil
            request.cpu = nil
            request.display = nil
            request.firmware = nil
            request.os = nil
        }
        if request.memoryMiB != nil { changes.append("memory \(QuantityText.memory(mebibytes: machine.requirements.memoryMiB))") }
        if request.virtualCPUs != nil { changes.append("virtual CPUs \(machine.requirements.virtualCPUs)") }
        changes += configurationChanges(by: request, of: machine)
        if request.preferredServers != nil { changes.append("preferred servers \(preferred(machine))") }
        if request.autostart != nil || request.startOrder != nil || request.startDelaySeconds != nil {
            changes.append("automatic start \(automaticStart(of: machine))")
        }
        if request.protect != nil, let protection = machine.protection { changes.append(ProtectionText.line(of: protection)) }
        if request.limits != nil { changes.append(LimitText.summary(of: machine.limits)) }
        if let rules = request.addRules, !rules.isEmpty { changes.append("added to \(rules.joined(separator: ", "))") }
        if let rules = request.removeRules, !rules.isEmpty { changes.append("removed from \(rules.joined(separator: ", "))") }
        if request.memoryMiB != nil || request.virtualCPUs != nil, let saved = savedChange(of: machine) {
            changes.append("its saved change has this size too (it has: \(saved))")
        }
        let task = machine.task.map { " (task \($0) has not finished)" } ?? ""
        let lines = ["\(machine.name): \(changes.joined(separator: ", "))\(task)"] + reach
        return lines.map { TextTable.printable($0) + "\n" }.joined()
    }

    /// The differences between a machine and its saved change. Nil if it has none.
    package static func savedChange(of machine: MachineDocument) -> String? {
        guard let later = machine.nextStart else { return nil }
        var changes: [String] = []
        let needs = machine.requirements
        if later.memoryMiB != needs.memoryMiB { changes.append("memory \(QuantityText.memory(mebibytes: later.memoryMiB))") }
        if later.maximumMemoryMiB != needs.maximumMemoryMiB {
            changes.append("maximum memory \(QuantityText.memory(mebibytes: later.maximumMemoryMiB))")
        }
        if later.virtualCPUs != needs.virtualCPUs { changes.append("virtual CPUs \(later.virtualCPUs)") }
        if later.maximumVirtualCPUs != needs.maximumVirtualCPUs { changes.append("maximum virtual CPUs \(later.maximumVirtualCPUs)") }
        if let order = later.bootOrder, order != machine.bootOrder { changes.append("boots from \(bootDevices(order))") }
        if let mode = later.cpu, mode != machine.cpu { changes.append("CPU features \(mode)") }
        if let firmware = later.firmware, firmware != machine.firmware { changes.append("firmware \(firmware)") }
        if let system = later.os, system != machine.os { changes.append("operating system \(system)") }
        if later.asksForDisplay != machine.asksForDisplay { changes.append("VNC \(later.asksForDisplay ? "on" : "off")") }
        let disks = MachineDevices(of: machine)?.disks ?? []
        let laterDisks = MachineDevices(of: machine, atNextStart: true)?.disks ?? []
        changes += disks.filter { !laterDisks.contains($0) }.map { "without \($0)" }
        changes += laterDisks.filter { !disks.contains($0) }.map { "with \($0)" }
        if later.networks != needs.interfaces.map(\.bridge) {
            changes.append(later.networks.isEmpty ? "no interface" : "interfaces in \(later.networks.joined(separator: " and "))")
        }
        if later.devices != needs.devices { changes.append(PassthroughText.change(to: later.devices ?? [])) }
        let rest = later.configuration == machine.configuration ? "no difference any more" : "an edited vm.cfg"
        let list = changes.isEmpty ? rest : changes.joined(separator: ", ")
        return later.blockedReason.map { "\(list). A reboot would not apply it now: \($0)" } ?? list
    }

    private static func configurationChanges(by request: ChangeMachineRequest, of machine: MachineDocument) -> [String] {
        var changes: [String] = []
        let needs = machine.requirements
        if request.maximumMemoryMiB != nil {
            changes.append("maximum memory \(QuantityText.memory(mebibytes: needs.maximumMemoryMiB))")
        }
        if request.maximumVirtualCPUs != nil { changes.append("maximum virtual CPUs \(needs.maximumVirtualCPUs)") }
        if let order = request.bootOrder { changes.append("boots from \(bootDevices(order))") }
        if request.onCrash != nil { changes.append("on crash: \(needs.onCrash)") }
        if let mode = request.cpu { changes.append("CPU features \(mode)") }
        if let firmware = request.firmware { changes.append("firmware \(firmware)") }
        if let system = request.os { changes.append("operating system \(system)") }
        if let isOn = request.display { changes.append("VNC \(isOn ? "on" : "off")") }
        if let text = request.description { changes.append(text.isEmpty ? "no description" : "description \"\(text)\"") }
        if let devices = request.devices { changes.append(PassthroughText.change(to: devices)) }
        if request.configuration != nil { changes.append("new vm.cfg") }
        return changes
    }

    /// `disk, CD` for `cd`.
    static func bootDevices(_ letters: String) -> String {
        let names: [Character: String] = ["a": "floppy", "c": "disk", "d": "CD", "n": "network"]
        return letters.map { names[$0] ?? String($0) }.joined(separator: ", ")
    }

    private static func automaticStart(of machine: MachineDocument) -> String {
        guard machine.autostart else { return "off" }
        let delay = Int64(machine.startDelaySeconds)
        return "on, order \(machine.startOrder)"
            + (delay > 0 ? ", delays the next start order by \(QuantityText.duration(seconds: delay))" : "")
    }

    private static func words(_ savedState: SavedStateDocument) -> String {
        savedState.sharedRoot.map { "the shared storage \($0)" }
            ?? "the local disk of \(savedState.server), so only \(savedState.server) can resume the virtual machine"
    }

    private static func words(_ migration: MigrationDocument) -> String {
        let limit = migration.bandwidthMiB.map { ", at most \($0) MiB/s" } ?? ""
        let pause: String = migration.maxPauseMilliseconds.map { ", with a pause of at most \($0) ms" } ?? ""
        return "\(migration.to), \(migration.isLive ? "while it runs" : "paused")\(limit)\(pause)"
    }

    /// The warning before a viewer waits for the display of a machine that has no domain; nil if it has one.
    package static func warning(beforeDisplayOf machine: MachineDocument) -> String? {
        guard machine.server == nil else { return nil }
        let command = machine.status == "Suspended" ? "resume" : "start"
        return """
            \(machine.name) is not running, so it has no display yet. Keep this terminal open. Run `ovm vm \(command) \(machine.name)` \
            in another terminal, then connect the viewer.
            """
    }

    /// The maximum number of tags in the output.
    private static let shownTags = 16

    private static func lines(of tags: [TagDocument]) -> [String] {
        guard !tags.isEmpty else { return ["none"] }
        let more = tags.count > shownTags ? ["\(tags.count - shownTags) more"] : []
        return tags.prefix(shownTags).map { "\($0.key)=\($0.value)" } + more
    }

    /// The status and the server as a sentence, for the message after an operation.
    package static func sentence(of machine: MachineDocument) -> String {
        let place = machine.server.map { " on \($0)" } ?? ""
        // "Is Error" would not be English, and "is Unknown" would mislead.
        guard ["Error", "Unknown", "Frozen"].contains(machine.status) else { return "\(machine.name) is \(machine.status)\(place)." }
        return "\(machine.name) has the status \(machine.status)\(place). `ovm vm show \(machine.name)` shows the cause."
    }

    /// The status with its remarks: the servers of unmanaged domains, a pending automatic start, and a lock.
    static func status(of machine: MachineDocument) -> String {
        let servers = (machine.unmanagedDomains ?? []).map(\.server)
        var words = [machine.status]
        if !servers.isEmpty {
            words.append("an unmanaged copy runs on \(servers.joined(separator: " and "))")
        } else if machine.waitsForDisks == true {
            words.append("waiting for its disks")
        } else if machine.blockedReason != nil {
            words.append("waiting to start")
        }
        if machine.isLocked { words.append("locked") }
        return words.joined(separator: ", ")
    }

    static func preferred(_ machine: MachineDocument) -> String {
        machine.preferredServers.isEmpty ? "any" : machine.preferredServers.joined(separator: ",")
    }
}

extension MachineDocument {
    /// The cause and its advice, for a terminal.
    package var wholeCause: String? { cause?.followed(by: remedy) }
    package var wholeBlockedReason: String? { blockedReason?.followed(by: blockedRemedy) }
}
