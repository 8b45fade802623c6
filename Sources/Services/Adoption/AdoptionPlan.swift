package import AgentPorts
package import APIDocuments
package import MachineDrafts
import OpenSSLTransport
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import PoolViews
package import VMConfigFile

/// The kind of an object in a repository, as the query port shows it.
package enum AdoptedKindWord: String, CaseIterable {
    case machine = "vm"
    case template, iso, disk, file
}

/// The result of the adoption for such an object.
package enum AdoptionStatusWord: String, CaseIterable {
    case new, adopted, present
    case leftOut = "left-out"
}

/// The content of a repository of a pool or of Oracle VM, with the command that adopts each new object.
package struct AdoptionPlan: Sendable {
    /// The new object of a step. Its files stay where they are.
    package enum Request: Sendable {
        case volume(OracleRepository.Volume, VolumeKind)
        case prepared(PoolCommand)
        case described(DescribedObject)
        /// A volume of the pool, whose file has another note or another size.
        case file(of: VolumeID)
    }

    package struct Step: Sendable {
        package var document: AdoptedObjectDocument
        /// Nil if there is nothing to do.
        package var wish: Request?
    }

    /// The findings of the server that sees the repository.
    package struct Content {
        package let survey: RepositorySurvey
        package var descriptions: [String: String] = [:]
        /// This repository, and then the others that can have disks of its machines.
        package var oracle: [OracleSurvey] = []

        package init(survey: RepositorySurvey, descriptions: [String: String] = [:], oracle: [OracleSurvey] = []) {
            self.survey = survey
            self.descriptions = descriptions
            self.oracle = oracle
        }
    }

    package private(set) var steps: [Step] = []
    /// The files that a pool has left in other repositories and that are not adopted yet, by their paths on the servers.
    package var unadopted: [String: RepositoryName] = [:]
    private let repository: Repository
    private let group: GroupReference?
    private let commands: OracleCommands
    private var networks = AdoptedNetworks()
    /// The paths of the files that the earlier steps have made volumes.
    private var volumePaths: Set<String> = []
    /// The steps that are tried again after all others. Another object may bring the disk that they lack.
    private var postponed: Set<Int> = []
    /// The files of this repository that have lost their end.
    private var cut: Set<String> = []
    /// The files of this repository that have old data, each with a newer file.
    private var snapshots: [String: String] = [:]
    private var createdGroups: Set<GroupName> = []

    package init(of repository: Repository, for group: GroupReference?, _ review: HypervisorReview) {
        commands = OracleCommands(repository: repository.id, group: group, review: review)
        self.repository = repository
        self.group = group
    }

    /// Adds one file, whoever has made it.
    package mutating func add(_ path: String, _ survey: RepositorySurvey, _ state: PoolView) {
        guard let file = survey.files.first(where: { $0.file == path || repository.place.path(of: $0.file) == path }) else {
            return leaveOut(path, "The repository has no such regular file. `ovm storage check \(repository.name) --all` lists its files.")
        }
        if let format = file.format {
            return leaveOut(
                path, "The file has the format \(format.rawValue), but the pool's disks are raw. Convert it with `ovm disk import`.")
        }
        guard !leaveOutIfBlocked(file, state) else { return }
        if let volume = state.volume(atPathOnServers: repository.place.path(of: file.file)) {
            return add(volume.kind == .iso ? .iso : .disk, file.file, volume.name.text, .file(of: volume.id))
        }
        snapshots[file.file] = file.snapshot
        let isImage = file.file.lowercased().hasSuffix(".iso")
        var present = OracleRepository.Present(of: repository, state)
        add(present.volume(.init(path: file.file, bytes: file.bytes)), isImage ? .iso : .disk, isImage ? .iso : .disk)
        if file.isCut { steps[steps.count - 1].document.notes.append("\(file.file) is shorter than its partitions or its file system.") }
    }

    /// Adds everything that a pool or Oracle VM has made.
    package mutating func add(_ content: Content, _ mappings: [NetworkMappingRequest], _ state: PoolView) throws(APIRefusal) {
        let survey = content.survey
        for file in survey.files {
            if let volume = state.volume(atPathOnServers: repository.place.path(of: file.file)), volume.isUnadopted, volume.state.job == nil
            {
                add(volume.kind == .iso ? .iso : .disk, file.file, volume.name.text, .file(of: volume.id))
            } else if file.label != nil {
                leaveOutIfBlocked(file, state)
            }
        }
        var ofSnapshots: Set<String> = []
        for file in survey.files {
            let values = Description(text: content.descriptions[Description.name(of: .volume, file: file.file)] ?? "").values
            let described = values[.size].flatMap { Int64($0) } ?? 0
            if file.isCut || (file.bytes - 1) >> 20 + 1 < described { cut.insert(file.file) }
            snapshots[file.file] = file.snapshot
            if values[.kind] == VolumeKind.snapshot.rawValue { ofSnapshots.insert(file.file) }
        }
        // A description is newer than the vm.cfg that Oracle VM has left.
        var present = OracleRepository.Present(of: repository, state)
        for object in DescribedObject.all(in: repository, survey.files, content.descriptions, for: group, state, &present) {
            add(object.word, object.source, object.name, .described(object))
            guard ofSnapshots.contains(object.source) else { continue }
            steps[steps.count - 1].document.notes.append("\(object.name) was a part of a snapshot, and comes back as an ordinary disk.")
        }
        let described = steps.count
        let stores = content.oracle.map { $0.store(with: $0.repository.id == repository.id ? present : .init(of: $0.repository, state)) }
        let found = OracleRepository(
            files: content.oracle.first?.files ?? [], configurations: content.oracle.first?.texts ?? [:],
            location: repository.place.location, identity: repository.place.identity.description, present: present, stores: stores)
        networks = try AdoptedNetworks(mappings, for: found.machines + found.templates, state)
        for image in found.images { add(image, .iso, .iso) }
        for disk in found.sharedDisks {
            let home = state.repositories.first { $0.name.text == disk.repository }
            add(.disk, home?.place.path(of: disk.file.path) ?? disk.file.path, disk.name, disk.isPresent ? nil : .volume(disk, .disk))
        }
        for template in found.templates { add(template, .template, state) }
        for machine in found.machines {
            add(machine, .machine, state)
            // The pool may have lost a disk of a machine that it has, for example because its file was missing for a while.
            if machine.isPresent { for disk in machine.disks where !disk.isPresent { add(disk, .disk, .disk) } }
        }
        let new = Set(steps[..<described].filter { $0.wish != nil }.map { [$0.document.kind, $0.document.name] })
        steps.removeAll { $0.wish == nil && new.contains([$0.document.kind, $0.document.name]) }
        explain(found.problems)
        noteLostLetters(in: content.oracle.first?.texts ?? [:])
        for file in survey.unusable where OracleRepository.contains(file.path) {
            leaveOut(file.path, "\(file.path) cannot be adopted. \(Self.explanation(of: file.fault))")
        }
        if survey.isCut {
            let advice = "Move some files to another repository, then try again."
            leaveOut("/", "The repository has too many files, so ovm did not examine all of them. \(advice)")
        }
    }

    /// Leaves out a file if somebody has tried to make a volume with its path.
    @discardableResult
    private mutating func leaveOutIfBlocked(_ file: StoredFile, _ state: PoolView) -> Bool {
        guard let volume = state.volume(atPathOnServers: repository.place.path(of: file.file)), !volume.wasReady, volume.state.job == nil,
            !volume.isUnadopted
        else { return false }
        let remedy: String = Self.commands(releasing: volume, state).map { "`ovm \($0)`" }.joined(separator: " and ")
        leaveOut(
            file.file,
            "The failed \(volume.nounAndName) has the path of \(file.file). Run \(remedy), which keeps the file. Then adopt again.")
        return true
    }

    /// The commands that take a failed volume out of the pool. They delete no other data, unless a backup has it too.
    private static func commands(releasing volume: Volume, _ state: PoolView) -> [String] {
        func hasNothingToLose(_ volume: Volume) -> Bool { !volume.wasReady || volume.provenance == .backup && volume.formerUse == nil }
        if let template = state.template(having: volume) {
            let others: [Volume] = template.volumes.compactMap { state.volume($0) }.filter { !hasNothingToLose($0) }
            return others.map { "disk clone \($0.name) NAME" } + ["template delete \(template.name)"]
        }
        guard let machine = volume.madeWith.flatMap({ state.machine($0) }) else { return ["disk delete \(volume.name)"] }
        if machine.epoch == .none, state.volumes(of: machine).filter({ $0.madeWith == machine.id }).allSatisfy(hasNothingToLose) {
            return ["vm delete \(machine.name) --disks"]
        }
        return ["vm disk detach \(machine.name) \(volume.name)", "disk delete \(volume.name)"]
    }

    private static func explanation(of fault: UnusableFile.Fault) -> String {
        switch fault {
        case .link:
            "It is a symbolic link. If the link points to a file in another repository, adopt that repository instead."
        case .special: "It is not a regular file."
        case .badName: "Its name has control characters (shown as ?), or is too long. Rename the file, then try again."
        case .unreadableFolder: "The agent cannot open this folder. Check the folder's permissions."
        case .repository: "This folder is a repository of its own."
        case .deepFolder: "This folder is nested too deeply."
        }
    }

    private mutating func add(_ volume: OracleRepository.Volume, _ kind: VolumeKind, _ word: AdoptedKindWord) {
        add(word, volume.file.path, volume.name, volume.isPresent ? nil : .volume(volume, kind))
    }

    private mutating func add(_ machine: OracleRepository.Machine, _ word: AdoptedKindWord, _ state: PoolView) {
        guard !machine.isPresent else { return add(word, machine.folder, machine.name, nil) }
        var machine = machine
        networks.connect(&machine)
        guard machine.obstacles.isEmpty else { return leaveOut(word, machine.folder, machine.name, machine.obstacles) }
        do throws(APIRefusal) {
            let (command, notes) = word == .template ? try commands.template(machine, state) : try commands.machine(machine, state)
            add(word, machine.folder, machine.name, .prepared(command))
            steps[steps.count - 1].document.notes = machine.notes + notes
        } catch {
            leaveOut(word, machine.folder, machine.name, ["\(machine.name): \(error.problem.whole)"])
        }
    }

    private mutating func add(_ kind: AdoptedKindWord, _ source: String, _ name: String, _ wish: Request?) {
        let status: AdoptionStatusWord = wish == nil ? .present : .new
        steps.append(
            Step(document: .init(kind: kind.rawValue, source: source, name: name, status: status.rawValue), wish: wish))
    }

    private mutating func leaveOut(_ path: String, _ cause: String) { leaveOut(.file, path, nil, [cause]) }

    private mutating func leaveOut(_ kind: AdoptedKindWord, _ source: String, _ name: String?, _ causes: [String]) {
        let status = AdoptionStatusWord.leftOut.rawValue
        steps.append(Step(document: .init(kind: kind.rawValue, source: source, name: name, status: status, notes: causes), wish: nil))
    }

    private mutating func noteLostLetters(in texts: [String: String]) {
        for place in steps.indices where steps[place].wish != nil {
            let path: String = "\(steps[place].document.source)/vm.cfg"
            guard texts[path]?.contains("\u{FFFD}") == true else { continue }
            steps[place].document.notes.append(
                "\(path) has letters that are not in UTF-8, and the pool cannot read them. To keep them, save the file as UTF-8 first.")
        }
    }

    /// Adds each problem to the object that it is about. A problem without an object is the reason why a file is left out.
    private mutating func explain(_ problems: [OracleRepository.Problem]) {
        let places = Dictionary(steps.indices.map { (steps[$0].document.source, $0) }) { first, _ in first }
        for problem in problems {
            let folder = problem.path.split(separator: "/").prefix(2).joined(separator: "/")
            if let place = places[problem.path] ?? places[folder] {
                steps[place].document.notes.append(problem.message)
            } else {
                let isMachine = problem.path.hasPrefix("VirtualMachines/") && problem.path == "\(folder)/vm.cfg"
                leaveOut(isMachine ? .machine : .file, problem.path, nil, [problem.message])
            }
        }
    }

    // MARK: Carrying out

    package var document: AdoptionDocument {
        let remaining = steps.count { $0.document.status == AdoptionStatusWord.new.rawValue }
        return AdoptionDocument(objects: steps.map(\.document), remaining: remaining, bridges: networks.documents)
    }

    /// - Parameter task: the number of the command's entry. That task checks the files, if the object has any.
    package mutating func adopted(_ step: Int, by command: PoolCommand, as task: TaskID, _ state: PoolView) {
        steps[step].document.status = AdoptionStatusWord.adopted.rawValue
        volumePaths.formUnion(ReturnReview.paths(of: command.newVolumes, state))
        if case .createMachine(let machine) = command, machine.volumes.isEmpty { return }
        if case .restore = command, command.newVolumes.isEmpty { return }
        if case .machine = command { return }
        steps[step].document.task = task.number
    }

    package mutating func refused(_ step: Int, by refusal: APIRefusal) {
        steps[step].document.status = AdoptionStatusWord.leftOut.rawValue
        steps[step].document.notes.append("\(steps[step].document.name ?? steps[step].document.source): \(refusal.problem.whole)")
        steps[step].document.confirmation = refusal.confirmation
    }

    /// The order in which to ask for the commands. Each step comes twice.
    package var order: [Int] { Array(steps.indices) + steps.indices }

    /// Returns the command of a step. Nil if there is nothing to do now, or if the object is left out because no code confirms it.
    package mutating func command(of step: Int, confirmed: [String]?, _ state: PoolView) -> PoolCommand? {
        guard let wish = steps[step].wish, steps[step].document.status == AdoptionStatusWord.new.rawValue else { return nil }
        do throws(APIRefusal) {
            var notes: [String] = []
            let command = try command(for: wish, state, notes: &notes)
            try requireWhole(command.newVolumes)
            let described: DescribedObject? = if case .described(let object) = wish { object } else { nil }
            // This question comes first, because the list of the next one depends on the objects that are adopted before.
            if let described,
                let refusal = OriginReview(described.evidence, state).refusal(
                    of: described.name, asking: described.grants(state), unlessAmong: confirmed)
            {
                refused(step, by: refusal)
                return nil
            }
            let others: [RepositoryName] = described == nil ? [] : awaitedRepositories(of: command)
            notes += others.map { "\(steps[step].document.name ?? ""): One of its disks is in \"\($0)\". Adopt that repository too." }
            if !postponed.contains(step) { steps[step].document.notes += notes }
            let source: RepositoryID? = described == nil ? nil : repository.id
            let review = try ReturnReview(command, state, commands.review, besides: volumePaths, describedIn: source)
            guard let refusal = review.refusal(unlessAmong: confirmed) else {
                guard let described, described.hasDisplayPassword else { return command }
                // The review has seen a mask, so that its code fits the next request too. VNC uses 8 characters.
                let password: String = Base64URL.encode(Cryptography.randomBytes(6))
                return try described.command(commands.review, state, notes: &notes, password: password)
            }
            // A machine with new volumes in two repositories must begin in one of them, and that needs the confirmation.
            if let other = others.first, command.newVolumes.isEmpty {
                throw APIRefusal(
                    .conflict, cause: "The machine needs all its disks.",
                    remedy:
                        "Now run `ovm storage adopt \(other)`, also if you have done so before. Then adopt \"\(repository.name)\" again.")
            }
            if !postponed.insert(step).inserted { refused(step, by: refusal) }
        } catch {
            refused(step, by: error)
        }
        return nil
    }

    /// The other repositories in which a new machine has files that are not adopted yet.
    private func awaitedRepositories(of command: PoolCommand) -> [RepositoryName] {
        switch command {
        case .restore(.create(let creation, _)): awaitedRepositories(of: creation)
        case .createMachine(let machine): Set(machine.requirements.diskPaths.compactMap { unadopted[StoragePath.normalized($0)] }).sorted()
        default: []
        }
    }

    private func requireWhole(_ volumes: [VolumeDefinition]) throws(APIRefusal) {
        for volume in volumes where volume.repository == .numbered(repository.id) || volume.repository == .named(repository.name) {
            if case .adopted(let file) = volume.origin, let snapshot = snapshots[file] {
                throw APIRefusal(
                    .conflict,
                    cause: "The file \(APIRefusal.shown(file)) has old data. Later changes are in \(APIRefusal.shown(snapshot)).",
                    remedy: """
                        Merge the newest snapshot with `qemu-img convert -O raw SNAPSHOT merged.img`, and put merged.img in the place of \
                        the old file. Move the snapshots out of the repository. Then adopt again.
                        """)
            }
            guard case .adopted(let file) = volume.origin, cut.contains(file) else { continue }
            throw APIRefusal(
                .conflict, cause: "The file \(APIRefusal.shown(file)) is shorter than its disk was.",
                remedy: "Copy the whole file, or accept it with `ovm storage adopt \(repository.name) --file PATH`. Then adopt again.")
        }
    }

    /// Returns the commands for the groups that a step needs first. A new group has no members, so it gives nobody a right.
    package mutating func newGroups(of step: Int) -> [PoolCommand] {
        guard group == nil, case .described(let object)? = steps[step].wish else { return [] }
        let names = object.namedGroups.subtracting(createdGroups).sorted()
        createdGroups.formUnion(names)
        steps[step].document.notes += names.map { "The pool gets the group \"\($0)\", without members and without a quota." }
        return names.map { .createGroup(GroupDefinition(name: $0)) }
    }

    /// Leaves out the objects that an adoption would leave out. This is for a dry run.
    package mutating func review(confirmed: [String]?, _ state: PoolView) {
        for step in order {
            guard let command = command(of: step, confirmed: confirmed, state) else { continue }
            volumePaths.formUnion(ReturnReview.paths(of: command.newVolumes, state))
            _ = newGroups(of: step)
            steps[step].wish = nil
        }
    }

    private func command(for wish: Request, _ state: PoolView, notes: inout [String]) throws(APIRefusal) -> PoolCommand {
        switch wish {
        case .described(let object): return try object.command(commands.review, state, notes: &notes)
        case .file(let volume): return .volume(.numbered(volume), .adoptFile)
        case .volume(let volume, let kind): return .createVolume(try commands.definition(of: volume, kind))
        case .prepared(let command): return command
        }
    }
}

extension OracleRepository.Present {
    fileprivate init(of repository: Repository, _ state: PoolView) {
        self.init()
        for volume in state.volumes(of: repository.id) { volumes[volume.file] = volume.name.text }
        for template in state.templates {
            templateNames.insert(template.name.text)
            for disk in template.volumes.compactMap({ state.volume($0) }) where disk.repository == repository.id {
                templates[disk.file] = template.name.text
            }
        }
        for machine in state.machines {
            machines[machine.uuid.description] = machine.name.text
            machineNames.insert(machine.name.text)
        }
        volumeNames = Set(state.volumes.map(\.name.text))
    }
}
