import APIDocuments
import AgentPorts
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import VMConfigFile

/// A machine, template or volume that a pool has left in a repository, and that this pool does not have.
package struct DescribedObject: Sendable {
    private enum Content: Sendable {
        case volume(VolumeDefinition)
        case machine(UniqueIdentifier)
        case template
        /// A machine that a recovered pool has with an older vm.cfg.
        case newer(VirtualMachineID)
    }

    package let word: AdoptedKindWord
    package let source: String
    package let name: String
    private let content: Content
    private let description: Description
    private let place: RepositoryPlace
    /// The repositories in which its other disks may be.
    private let repositories: [Repository]
    private let group: GroupReference?
    /// The new volumes that were made with it.
    private let volumes: [VolumeDefinition]
    /// The stored descriptions that give it or its volumes a setting or a right, by their names.
    let evidence: [String: String]

    /// Finds the objects: single volumes first, because machines use them. A file counts only if a pool has written its note.
    ///
    /// - Parameters:
    ///   - group: the group of an object whose own group does not exist in this pool. With nil, the object keeps the name of its own.
    ///   - present: gets the new objects.
    static func all(
        in repository: Repository, _ files: [StoredFile], _ texts: [String: String], for group: GroupReference?, _ state: PoolView,
        _ present: inout OracleRepository.Present
    ) -> [DescribedObject] {
        func ownGroup(_ description: Description) -> GroupReference? {
            guard let name = description.values[.group].flatMap(GroupName.init) else { return group }
            return state.group(named: name).map { .numbered($0.id) } ?? group ?? .named(name)
        }
        let repositories = state.repositories
        var children: [String: [VolumeDefinition]] = [:]
        var parentsOfKnown: Set<String> = []
        // The descriptions that give a volume a group or an approval, by its file.
        var granting: [String: String] = [:]
        func evidence(of volumes: [VolumeDefinition]) -> [String: String] {
            var found: [String: String] = [:]
            for volume in volumes { found[Description.name(of: .volume, file: volume.file)] = granting[volume.file] }
            return found
        }
        for file in files {
            guard let label = file.label else { continue }
            let stored: String = texts[Description.name(of: .volume, file: file.file)] ?? ""
            let description = Description(text: stored)
            let parent = description.values[.parent] ?? ""
            guard present.volumes[file.file] == nil else {
                parentsOfKnown.insert(parent)
                continue
            }
            let name = OracleRepository.Present.take(description.values[.name] ?? label.name.text, from: &present.volumeNames)
            present.volumes[file.file] = name
            // Snapshots are not described, so their parts come back as disks. The disks from a rollback have such a note too.
            var volume = VolumeDefinition(
                name: VolumeName(name) ?? label.name, kind: label.kind == .snapshot ? .disk : label.kind,
                repository: .numbered(repository.id),
                origin: .adopted(file: file.file),
                group: ownGroup(description))
            volume.isPrivate = description.values[.approved] != "true"
            if !volume.isPrivate || description.values[.group] != nil { granting[file.file] = stored }
            children[parent, default: []].append(volume)
        }
        var parents: [DescribedObject] = []
        var texts = texts
        for key in children.keys where texts[key] == nil { texts[key] = texts[Description.replaced + key] }
        for (key, text) in texts.sorted(by: { $0.key > $1.key }) where key.hasPrefix("machine-") || key.hasPrefix("template-") {
            let description = Description(text: text)
            let (content, word, name): (Content, AdoptedKindWord, String)
            if let uuid = description.values[.uuid].flatMap({ UniqueIdentifier($0) }) {
                if let machine = state.machine(withUUID: uuid), repository.outdatedMachines.contains(machine.id),
                    !key.hasPrefix(Description.replaced)
                {
                    parents.append(
                        DescribedObject(
                            word: .machine, source: key, name: machine.name.text, content: .newer(machine.id), description: description,
                            place: repository.place, repositories: repositories, group: nil, volumes: [], evidence: [key: text]))
                }
                guard present.machines[uuid.description] == nil else { continue }
                name = OracleRepository.Present.take(description.values[.name] ?? "", from: &present.machineNames)
                content = .machine(uuid)
                word = .machine
                present.machines[uuid.description] = name
            } else {
                guard let disks = children[key], !parentsOfKnown.contains(key) else { continue }
                (content, word) = (.template, .template)
                name = OracleRepository.Present.take(description.values[.name] ?? "", from: &present.templateNames)
                for disk in disks { present.templates[disk.file] = name }
            }
            let own = children[key] ?? []
            children[key] = Array(own.dropFirst(PoolLimits.volumesPerCommand))
            let taken: [VolumeDefinition] = Array(own.prefix(PoolLimits.volumesPerCommand))
            parents.append(
                DescribedObject(
                    word: word, source: key, name: name, content: content, description: description, place: repository.place,
                    repositories: repositories, group: ownGroup(description), volumes: taken,
                    evidence: evidence(of: taken).merging([key: text]) { first, _ in first }))
        }
        let singles = children.values.joined().sorted { $0.name < $1.name }.map { volume in
            DescribedObject(
                word: volume.kind == .iso ? .iso : .disk, source: volume.file, name: volume.name.text, content: .volume(volume),
                description: Description([:]), place: repository.place, repositories: repositories, group: volume.group, volumes: [],
                evidence: evidence(of: [volume]))
        }
        return singles + parents
    }

    /// The groups of the object and its volumes that were not found in the pool.
    var namedGroups: Set<GroupName> { Set(([group] + volumes.map(\.group)).compactMap { $0?.name }) }

    /// The rights that the object gets from its descriptions, for the administrator who must confirm them.
    func grants(_ state: PoolView) -> [String] {
        var groups: Set<String> = []
        for case let reference? in [group] + volumes.map(\.group) {
            if case .numbered(let id) = reference { groups.insert(state.groups[id]?.name.text ?? "") }
            if let named = reference.name { groups.insert(named.text) }
        }
        var grants: [String] = groups.sorted().map { "the group \(APIRefusal.shown($0))" }
        if evidence.values.contains(where: { Description(text: $0).values[.approved] == "true" }) {
            grants.append("the use by all accounts")
        }
        let spec: MachineSpec = MachineSpec(text: description.values[.spec] ?? "") ?? MachineSpec()
        if spec.startOrder != MachineSpec().startOrder { grants.append("the start order \(spec.startOrder)") }
        grants += spec.tags.prefix(RestoreCommand.mostTags).map { "the tag \(APIRefusal.shown($0))" }
        let settings: DomainSettings
        do throws(APIRefusal) { settings = try MachineReading.parse(try configuration()).settings } catch { return grants }
        for interface in settings.interfaces {
            let vlan: String = interface.vlan.map { ", VLAN \(APIRefusal.shown($0))" } ?? ""
            let network: String = APIRefusal.shown(interface.bridge ?? MachineReading.defaultBridge)
            grants.append("the network \(network)\(vlan)\(interface.mac.map { " with \($0)" } ?? "")")
        }
        let known: [Volume] = settings.disks.compactMap(\.hostPath).compactMap { state.volume(atPathOnServers: $0) }
        return grants + known.filter { !$0.isApproved }.map { "the disk \"\($0.name)\" of this pool" }
    }

    /// Whether its display needs a password.
    var hasDisplayPassword: Bool { DomainConfigurationText.secrets(in: description.configuration).contains(where: \.isOfDisplay) }

    /// - Parameters:
    ///   - notes: gets the differences between a machine and its description, in sentences.
    ///   - password: the new password of its display. A password in a description is no secret, so it never comes back.
    func command(
        _ review: HypervisorReview, _ state: PoolView, notes: inout [String], password: String = DomainConfigurationText.secretMask
    ) throws(APIRefusal) -> PoolCommand {
        switch content {
        case .volume(let volume):
            guard volume.kind == .templateDisk else { return .createVolume(volume) }
            // Its template is lost.
            return .createVolume(
                VolumeDefinition(name: volume.name, kind: .disk, repository: volume.repository, origin: volume.origin, group: group))
        case .machine(let uuid):
            var lacks: [String] = []
            let text: String = try configuration(password: password, knowing: nil, lacks: &lacks)
            defer { notes += lacks }
            let read = try MachineReading(text, named: name)
            // The next run adopts a volume that the vm.cfg does not have any more.
            let paths = Set(read.requirements.diskPaths.map(StoragePath.normalized))
            let definition = MachineDefinition(
                name: read.name, uuid: uuid, configuration: text, requirements: read.requirements, preferredServers: [],
                configuredName: read.configuredName, group: group, hostSettings: review.hostSettings(of: read.configuration),
                volumes: volumes.filter { paths.contains(place.path(of: $0.file)) })
            return command(for: definition, state, notes: &notes)
        case .newer(let id):
            guard let machine = state.machine(id) else { throw APIRefusal(PoolRefusal(.changedMeanwhile, .machineIsGone)) }
            var wanted: ChangeMachineRequest = ChangeMachineRequest()
            notes = ["\(name) gets the newer vm.cfg from the repository. Disks that it no longer has stay in the pool."]
            wanted.configuration = try configuration(password: password, knowing: machine, lacks: &notes)
            return .changeMachine(id, MachineChange(configuration: try ConfigurationEdit.change(wanted, of: machine, review).change))
        case .template:
            let text: String = try configuration(password: password, knowing: nil, lacks: &notes)
            let read = try MachineReading(text, named: name)
            var disks: [VolumeDefinition] = []
            for path in read.requirements.diskPaths { disks.append(try disk(at: path, number: disks.count + 1)) }
            return .createTemplate(
                TemplateDefinition(
                    name: read.name, description: description.values[.summary] ?? "", configuration: text, requirements: read.requirements,
                    volumes: disks, group: group, hostSettings: review.hostSettings(of: read.configuration),
                    spec: try MachineSpec.ofTemplate(description.values[.spec] ?? "").text))
        }
    }

    private func command(for definition: MachineDefinition, _ state: PoolView, notes: inout [String]) -> PoolCommand {
        notes = ["The machine gets only its vm.cfg. Its firewall, addresses, tags and other settings cannot be read."]
        guard let spec = MachineSpec(text: description.values[.spec] ?? "") else { return .createMachine(definition) }
        // Only an administrator can adopt a machine with its MAC addresses.
        let root = Principal.root(state.activeServers.first?.id ?? ServerID(1))
        do {
            let machine = try ReturningMachine(definition, spec, isCopy: false, owner: nil, by: root, state)
            notes = machine.notes
            return machine.command
        } catch {
            return .createMachine(definition)
        }
    }

    /// A template needs all its disks at once, also those in other repositories.
    private func disk(at path: String, number: Int) throws(APIRefusal) -> VolumeDefinition {
        if let own = volumes.first(where: { place.path(of: $0.file) == path }) { return own }
        guard let other = repositories.first(where: { $0.place != place && path.hasPrefix($0.place.path(of: "")) }) else {
            throw APIRefusal(
                .conflict, cause: "The disk \(APIRefusal.shown(path)) of template \"\(name)\" is missing.",
                remedy: "Restore the file, or add its repository with `ovm storage create`. Then adopt the repository again.")
        }
        var disk = VolumeDefinition(
            name: try VolumeReading.name("\(name)-template\(number)"), kind: .templateDisk, repository: .numbered(other.id),
            origin: .adopted(file: String(path.dropFirst(other.place.path(of: "").count))), group: group)
        disk.isPrivate = description.values[.approved] != "true"
        return disk
    }

    /// The vm.cfg with the secrets that the pool still has.
    ///
    /// - Parameter lacks: gets a sentence for each secret that does not come back.
    private func configuration(password: String, knowing machine: VirtualMachine?, lacks: inout [String]) throws(APIRefusal) -> String {
        var text: String = try configuration()
        guard !DomainConfigurationText.secrets(in: text).isEmpty else { return text }
        text = DomainConfigurationText.replacingDisplayPasswords(in: text, with: DomainConfigurationText.secretMask)
        var settings: DomainSettings = try MachineReading.parse(text).settings
        if let machine {
            settings = settings.withSecrets(of: try MachineReading.parse(machine.configuration).settings)
            text = settings.canonicalText()
        }
        let lost: (disks: [String], keys: [String]) = settings.lostSecrets
        let others: [String] = lost.keys.filter { !ConfigurationSecret.displayKeys.contains($0) }
        let places: [String] = lost.disks.map { "the disk \($0)" } + others.map { "`\($0)`" }
        // Nobody can edit the vm.cfg of a template, and each new machine would get the mask as its password.
        if case .template = content {
            guard !places.isEmpty else { return DomainConfigurationText.replacingDisplayPasswords(in: text, with: password) }
            lacks.append(
                """
                Template \(name) has lost the part with a key or a password in \(places.joined(separator: ", and in ")), because a \
                repository keeps no secret. If a new machine needs that part, add it with `ovm vm edit MACHINE`.
                """)
            text = DomainConfigurationText.replacingDisplayPasswords(in: settings.canonicalText(), with: password)
            return try MachineReading.parse(text).settings.withoutLostSecrets().canonicalText()
        }
        if !places.isEmpty {
            lacks.append(
                """
                \(name) lacks the key or the password in \(places.joined(separator: ", and in ")), because a repository keeps no secret. \
                Before a start, replace each `\(DomainConfigurationText.secretMask)` with `ovm vm edit \(name)`, or run `ovm pool restore`.
                """)
        }
        guard others.count < lost.keys.count else { return text }
        lacks.append("\(name) gets a new password for its display. `ovm vm show \(name) --config` shows it.")
        return DomainConfigurationText.replacingDisplayPasswords(in: text, with: password)
    }

    /// The vm.cfg, with the present paths if its repositories are mounted somewhere else now.
    private func configuration() throws(APIRefusal) -> String {
        let places = (description.values[.places] ?? "").split(separator: "\t").compactMap {
            line -> (former: String, now: RepositoryPlace)? in
            let words = line.split(separator: " ", maxSplits: 1)
            return repositories.first { words.count == 2 && $0.place.identity.description == words[0] }.map { (String(words[1]), $0.place) }
        }.sorted { $0.former.count > $1.former.count }
        guard places.contains(where: { $0.former != $0.now.path(of: "") }) else { return description.configuration }
        var settings = try MachineReading.parse(description.configuration).settings
        for index in settings.disks.indices {
            guard let path = settings.disks[index].hostPath.map(StoragePath.normalized),
                let home = places.first(where: { path.hasPrefix($0.former) })
            else { continue }
            settings.disks[index].target = home.now.path(of: String(path.dropFirst(home.former.count)))
        }
        return settings.canonicalText()
    }
}

extension VolumeDefinition {
    fileprivate var file: String { if case .adopted(let file) = origin { file } else { "" } }
}
