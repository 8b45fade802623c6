package import APIDocuments

/// Backups, their targets and their plans as text for people.
package enum BackupText {
    /// A table with sentences below it.
    package struct Listing: StyledText {
        fileprivate var table: TextTable
        fileprivate var notes: [String] = []
        /// The sentence that stands for a table without rows.
        fileprivate var emptiness: String?

        package func text(in style: TextStyle) -> String {
            guard style.hasHeadings else { return table.text(in: style) }
            let lines = notes.map { TextTable.printable($0) + "\n" }.joined()
            return (emptiness.map { $0 + "\n" } ?? table.text(in: style) + (notes.isEmpty ? "" : "\n")) + lines
        }
    }

    package static func listing(of list: BackupListDocument) -> Listing {
        var table = TextTable([
            .init("ID"), .init("NAME"), .init("TIME"), .init("PLAN"), .init("SIZE", .right), .init("CONSISTENCY"), .init("TARGET"),
            .init("STATE", isStatus: true), .init("VERIFIED", isWide: true),
            .init("GROUP", isWide: true), .init("DISKS", isWide: true), .init("NOTE"),
        ])
        for backup in list.backups {
            let kind = ["pool": "the pool's description", "disk": "a disk"][backup.kind]
            let note = backup.otherPool.map { "from pool \($0)" } ?? kind ?? (backup.vm == nil ? "deleted" : "")
            let bytes: Int64 = backup.disks.reduce(0) { $0 &+ $1.bytes }
            let verified: String? = backup.verifiedAt.map(QuantityText.time)
            let cells: [String?] = [
                String(backup.id.prefix(8)), backup.vm ?? backup.name, QuantityText.time(backup.time), backup.plan ?? "manual",
                QuantityText.bytes(max(0, bytes)), backup.consistency, backup.target, backup.state, verified, backup.group,
                backup.disks.map(\.name).joined(separator: ","), note,
            ]
            table.add(cells.map { $0 ?? "" })
        }
        return Listing(table: table, emptiness: list.backups.isEmpty && list.faults.isEmpty ? "There are no backups." : nil)
    }

    package static func listing(of folder: BackupFilesDocument) -> Listing {
        var table = TextTable([.init("KIND"), .init("SIZE", .right), .init("NAME")])
        for file in folder.files { table.add([file.kind, file.bytes.map { QuantityText.bytes(max(0, $0)) } ?? "", file.name]) }
        return Listing(table: table, emptiness: folder.files.isEmpty ? "The folder is empty." : nil)
    }

    package static func listing(of machines: [BackupStatusDocument]) -> Listing {
        var table = TextTable([
            .init("VM"), .init("STATUS", isStatus: true), .init("PLAN"), .init("TARGET"), .init("LAST GOOD"), .init("ID"),
            .init("READ", .right), .init("ADDED", .right), .init("READING"),
        ])
        var notes: [String] = []
        for machine in machines {
            if let skipped = machine.skippedDisks { notes.append("\(machine.vm): Its tags leave out \(skipped.joined(separator: ", ")).") }
            if machine.results.isEmpty { table.add([machine.vm, "no plan", "", "", "", "", "", "", ""]) }
            for result in machine.results {
                table.add(row(of: result, machine))
                if let fault = result.fault { notes.append("\(machine.vm): \(fault.whole)") }
            }
        }
        return Listing(table: table, notes: notes, emptiness: machines.isEmpty ? "There are no virtual machines." : nil)
    }

    private static func row(of result: BackupResultDocument, _ machine: BackupStatusDocument) -> [String] {
        let status: String = machine.hasPlan ? result.status : "\(result.status), no plan"
        let reading: String? = result.reading == "changes" ? result.reading : result.reading.map { "all (\($0))" }
        let id: String? = result.backup.map { String($0.prefix(8)) }
        let cells: [String?] = [
            machine.vm, status, result.plans.joined(separator: ","), result.target, result.time.map(QuantityText.time), id,
            result.readMiB.map(QuantityText.memory), result.addedMiB.map(QuantityText.memory), reading,
        ]
        return cells.map { $0 ?? "" }
    }

    package static func listing(of targets: [BackupTargetDocument]) -> Listing {
        var table = TextTable([
            .init("NAME"), .init("STATUS", isStatus: true), .init("ADDRESS"), .init("PLANS"), .init("OBJECT LOCK"), .init("CHECKED"),
            .init("COMPRESSION", isWide: true), .init("TASKS", isWide: true), .init("BANDWIDTH", isWide: true),
        ])
        for target in targets {
            let lock: String = target.objectLockDays.map { QuantityText.count($0, "day") } ?? ""
            let checked: String = target.checkedAt.map(QuantityText.time) ?? "never"
            let tasks: String = target.tasks.map(\.description).joined(separator: ",")
            let bandwidth: String = target.bandwidthMbps.map { "\($0) Mbit/s" } ?? ""
            let status: String = target.fault != nil ? "failed" : target.readOnly ? "read-only" : "ready"
            table.add([
                target.name, status, target.address, target.plans.joined(separator: ","), lock, checked, target.compress ? "on" : "off",
                tasks, bandwidth,
            ])
        }
        let warnings: [String] = targets.flatMap { target in (target.warnings ?? []).map { "\(target.name): \($0.whole)" } }
        return Listing(
            table: table, notes: targets.compactMap { target in target.fault.map { "\(target.name): \($0.whole)" } } + warnings,
            emptiness: targets.isEmpty ? "The pool has no backup target. To add one, read `ovm backup target create --help`." : nil)
    }

    package static func listing(of plans: [BackupPlanDocument]) -> Listing {
        var table = TextTable([
            .init("NAME"), .init("SELECTS"), .init("VMS", .right), .init("SCHEDULE"), .init("KEEP"), .init("TARGETS"), .init("NEXT RUN"),
            .init("OPTIONS"), .init("DUE", .right, isWide: true), .init("ALERT AFTER", isWide: true),
        ])
        for plan in plans {
            let machines: [String] = plan.machines.prefix(4).map { "vm:\($0)" } + (plan.machines.count > 4 ? ["..."] : [])
            let groups: [String] = plan.groups.map { "group:\($0)" }
            let lists: String = plan.all ? "(all)" : (plan.tags + groups + machines).joined(separator: ",")
            let options: [String?] = [plan.freeze ? "freeze" : nil, plan.test ? "test" : nil, plan.notify ? "notify" : nil]
            let next: String = plan.nextRunAt.map(QuantityText.time) ?? "off"
            let targets: [String] = plan.targets ?? []
            table.add([
                plan.name, lists, plan.machineCount.description, schedule(of: plan), retention(of: plan), targets.joined(separator: ","),
                next,
                options.compactMap(\.self).joined(separator: ","), plan.due.description, QuantityText.count(plan.alertAfterHours, "hour"),
            ])
        }
        return Listing(
            table: table, emptiness: plans.isEmpty ? "The pool has no backup plan. To add one, read `ovm backup plan create --help`." : nil)
    }

    package static func properties(of backup: BackupDocument) -> PropertyList {
        var list = listing(of: BackupListDocument(backups: [backup], faults: [])).table.properties
        list.add("disk sizes", backup.disks.map { "\($0.name): \(QuantityText.bytes(max(0, $0.bytes)))" })
        list.add("uuid", backup.uuid)
        list.add("whole id", backup.id)
        return list
    }

    package static func properties(of target: BackupTargetDocument) -> PropertyList {
        var list = listing(of: [target]).table.properties
        list.add("host keys", target.hostKeys)
        list.add("fault", target.fault?.whole)
        list.add("warnings", (target.warnings ?? []).map(\.whole))
        return list
    }

    package static func properties(of plan: BackupPlanDocument) -> PropertyList {
        var list = listing(of: [plan]).table.properties
        list.add("named vms", plan.machines)
        list.add("test text", plan.testText)
        list.add("test timeout", plan.testTimeoutSeconds.map { QuantityText.duration(seconds: Int64($0)) })
        return list
    }

    package static func sentence(of plan: BackupPlanDocument) -> String {
        let what = "\(QuantityText.count(plan.machineCount, "virtual machine")) to \(plan.targets?.joined(separator: " and ") ?? "")"
        guard plan.isEnabled else { return "The plan \(plan.name) is off. To switch it on, run `ovm backup plan set \(plan.name) --on`." }
        let advice =
            plan.machineCount == 0
            ? "The pool alerts until the plan selects a machine." : "To run it now: `ovm backup plan run \(plan.name)`."
        return "The plan \(plan.name) backs up \(what), \(schedule(of: plan)), and keeps \(retention(of: plan)). \(advice)"
    }

    private static func schedule(of plan: BackupPlanDocument) -> String {
        let days = plan.days.count == 7 ? "daily" : plan.days.joined(separator: ",")
        return "\(days) \(plan.everyHours == 24 ? "at" : "every \(plan.everyHours) h from") \(plan.at) \(plan.timeZone)"
    }

    private static func retention(of plan: BackupPlanDocument) -> String {
        let keep = plan.keep
        return [("last", keep.last), ("daily", keep.daily), ("weekly", keep.weekly), ("monthly", keep.monthly)].compactMap { word, count in
            count.flatMap { $0 > 0 ? "\(word)=\($0)" : nil }
        }.joined(separator: ",")
    }
}

extension BackupFaultDocument {
    /// The cause and the advice, for a terminal.
    package var whole: String { cause.followed(by: remedy) }
}

extension BackupFileDocument: NamedDocument {
    package var names: [String] { [name] }
}

extension BackupFilesDocument: NamedDocument {
    package var names: [String] { files.map(\.name) }
}

extension BackupDocument: NamedDocument {
    package var names: [String] { [id] }
}

extension BackupListDocument: NamedDocument {
    package var names: [String] { backups.map(\.id) }
}

extension BackupStatusDocument: NamedDocument {
    package var names: [String] { [vm] }
}

extension BackupTargetDocument: NamedDocument {
    package var names: [String] { [name] }
}

extension BackupPlanDocument: NamedDocument {
    package var names: [String] { [name] }
}
