import APIDocuments
import OpenSSLTransport
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import VMConfigFile

/// The one review of an object that comes back from a repository or from a backup target.
///
/// The pool accepts everything from an administrator. But here somebody else may have written the text: anybody who can write to the
/// storage, or who has the key of the target. So the administrator must confirm the settings that can make their author root.
///
/// The confirmation is a digest of these settings. So it does not fit a text that was changed after he has read the list.
package struct ReturnReview {
    /// Nobody reads a longer list.
    private static let mostSettings = 256
    private static let hiddenPart: String = " (the hidden part looks like a password, but may be anything)"

    private let state: PoolView
    private let review: HypervisorReview
    /// The paths of the volumes that came back after the state was read.
    private let volumePaths: Set<String>
    private let isDescribed: Bool
    private var name = ""
    /// `shown` has no password.
    private var settings: [(shown: String, exact: String)] = []

    /// - Parameters:
    ///   - made: the paths of the volumes that earlier commands of the same work have made.
    ///   - source: the repository whose description has named the files of the new volumes. A file outside it needs a confirmation.
    package init(
        _ command: PoolCommand, _ state: PoolView, _ review: HypervisorReview, besides made: Set<String> = [],
        describedIn source: RepositoryID? = nil
    ) throws(APIRefusal) {
        self.state = state
        self.review = review
        volumePaths = made
        isDescribed = source != nil
        let own = command.newVolumes.filter { volume in source.map { volume.repository == .numbered($0) } ?? true }
        try add(command, creating: Set(Self.paths(of: own, state)))
    }

    /// The code that confirms the settings. Objects with the same settings have the same code. Nil if there is nothing to confirm.
    package var confirmation: String? { settings.isEmpty ? nil : Self.confirmation(of: settings.map { $0.exact }) }

    /// The code that fits only these texts.
    package static func confirmation(of texts: [String]) -> String {
        let text = texts.map { "\($0.utf8.count) \($0)" }.joined()
        return String(SHA256Digest(of: Array(text.utf8)).hexadecimal.prefix(20))
    }

    /// Returns the refusal that lists the settings. Nil if there are none, or if one of the codes confirms them.
    package func refusal(unlessAmong confirmed: [String]?) -> APIRefusal? {
        guard let confirmation, confirmed?.contains(confirmation) != true else { return nil }
        let shown = settings.flatMap { Self.pieces(of: $0.shown) }
        return APIRefusal(.conflict, .settingsUnconfirmed(name: name, settings: shown, confirmation: confirmation))
    }

    /// A message cuts a long text, and the end of a setting can be its dangerous part.
    private static func pieces(of text: String) -> [String] {
        let bytes = Array(text.utf8)
        let length = PoolLimits.causeBytes / 2
        return stride(from: 0, to: bytes.count, by: length).map { start in
            (start == 0 ? "" : "continued: ") + String(decoding: bytes[start...].prefix(length), as: UTF8.self)
        }
    }

    package static func paths(of newVolumes: [VolumeDefinition], _ state: PoolView) -> [String] {
        newVolumes.compactMap { volume in
            let repository: Repository? =
                switch volume.repository {
                case .named(let name): state.repository(named: name)
                case .numbered(let id): state.repository(id)
                }
            guard let place = repository?.place else { return nil }
            if case .adopted(let file) = volume.origin { return place.path(of: file) }
            return place.path(of: volume.kind.file(named: volume.name, in: place.kind))
        }
    }

    private mutating func add(_ command: PoolCommand, creating created: Set<String>) throws(APIRefusal) {
        switch command {
        case .createMachine(let machine), .restore(.test(_, let machine, _)):
            name = machine.name.text
            try add(machine.hostSettings, in: machine.configuration, creating: created)
            add(machine.requirements.disks, creating: created)
            add(machine.requirements.interfaces, besides: [])
            add(devices: machine.requirements.devices, besides: [])
        case .createTemplate(let template):
            name = template.name.text
            try add(template.hostSettings, in: template.configuration, creating: created)
            add(template.requirements.disks, creating: created)
        case .restore(.replace(.numbered(let id), let change, _, _)): try add(change, of: state.machine(id), creating: created)
        case .machine(.numbered(let id), .change(let whole)):
            if let change = whole.configuration { try add(change, of: state.machine(id), creating: created) }
        case .restore(.create(let inner, _)), .restore(.despiteLock(_, let inner)): try add(inner, creating: created)
        case .createAccount(let account) where account.role == .administrator:
            name = account.name
            let identity = account.externalIdentity.map { " for \(APIRefusal.shown($0.subject)) of \(APIRefusal.shown($0.issuer))" } ?? ""
            let exact = [account.name, account.externalIdentity?.issuer ?? "", account.externalIdentity?.subject ?? ""]
            settings.append(("the role administrator\(identity)", "\(exact) \(account.password?.hash ?? [])"))
        case .device(let device, .create(let change)):
            name = device
            for case .named(let group) in change.groups.added {
                settings.append(("a grant to the group \(Self.quoted(group.text))", "grant \(device) \(group.text)"))
            }
        case .changeSettings(let change): add(change)
        case .alerts(.configure(let change)): try add(change)
        default: break
        }
    }

    private mutating func add(_ change: ConfigurationChange, of machine: VirtualMachine?, creating created: Set<String>) throws(APIRefusal)
    {
        name = machine?.name.text ?? ""
        try add(change.hostSettings, in: change.configuration, creating: created)
        let disks: [MachineDisk] = change.requirements.disks.added(to: machine?.requirements.disks ?? [])
        add(disks, creating: created)
        add(change.requirements.interfaces, besides: machine?.requirements.interfaces ?? [])
        add(devices: change.requirements.devices, besides: machine?.requirements.devices ?? [])
        guard isDescribed, let machine else { return }
        // The machine's users would read the disk of other people.
        for disk in disks where !volumePaths.contains(StoragePath.normalized(disk.path)) {
            guard let volume = state.volume(atPathOnServers: disk.path), !volume.isApproved, volume.madeWith != machine.id,
                volume.group != machine.group || (machine.group == nil && volume.owner != machine.owner)
            else { continue }
            settings.append(("the disk \(Self.quoted(volume.name.text)) of other owners", "volume \(disk.path) \(disk.access.rawValue)"))
        }
    }

    private mutating func add(_ change: PoolSettingsChange) {
        name = state.pool?.name ?? ""
        for path in change.allowedDiskPaths { settings.append(("the user disk path \(Self.quoted(path))", "user path \(path)")) }
        if let address = change.address { settings.append(("the address \(Self.quoted(address))", "address \(address)")) }
        if let text = change.addressName { settings.append(("a certificate for \(Self.quoted(text))", "address name \(text)")) }
        if change.availability?.isOn == false { settings.append(("no high availability", "availability off")) }
        switch change.availability?.slots {
        case .device(let path)?: settings.append(("slots that overwrite the device \(Self.quoted(path))", "slots \(path)"))
        case .withoutSlots?: settings.append(("protection without slots", "no slots"))
        case .automatic?, .repository?, nil: break
        }
    }

    /// The servers connect to these addresses, and send the names and faults of the pool there.
    private mutating func add(_ change: AlertSettingsChange) throws(APIRefusal) {
        name = state.pool?.name ?? ""
        let alerts: AlertSettings
        do { alerts = try AlertSettings().applying(change) } catch { throw APIRefusal(error.refusal) }
        let host = String(decoding: AlertSettings.host(of: alerts.webhook), as: UTF8.self)
        if !alerts.webhook.isEmpty { settings.append(("alerts to a webhook at \(Self.quoted(host))", "webhook \(alerts.webhook)")) }
        for address in alerts.mailTo + [alerts.mailServer, alerts.mailClient?.tokenURL ?? "", alerts.proxy] where !address.isEmpty {
            settings.append(("alerts to \(Self.quoted(address))", "alerts \(address)"))
        }
    }

    private mutating func add(_ hostSettings: [HostSetting]?, in text: String, creating created: Set<String>) throws(APIRefusal) {
        guard hostSettings?.isEmpty != true else { return }
        let configuration = try MachineReading.parse(text)
        var exact = configuration.settings
        // Each restore test has other names for its volumes, and the code must still fit.
        for index in exact.disks.indices where created.contains(exact.disks[index].target) { exact.disks[index].target = "new volume" }
        let shown = try MachineReading.parse(DomainConfigurationText.hidingPasswords(in: text)).settings
        var listed = hostSettings ?? [.invalidConfiguration]
        // Nobody may confirm a setting that he has not seen.
        if listed.contains(where: { if case .more = $0 { true } else { false } }) { listed = review.allHostSettings(of: configuration) }
        guard listed.count <= Self.mostSettings else {
            throw APIRefusal(
                .conflict, cause: "\"\(name)\" comes back with \(listed.count) settings that only an administrator may choose.",
                remedy: "That is too many for a review, so its vm.cfg is probably forged. Use another backup, or correct the description.")
        }
        for setting in listed {
            switch setting {
            case .display: settings.append(("a display that a process of root serves", "display"))
            // The confirmation fits only this whole text.
            case .invalidConfiguration: settings.append(("settings that Xen cannot read", text))
            case .more: preconditionFailure("the list is complete")
            case .key(let word), .disk(let word, _), .interface(let word, _):
                let visible = shown.text(of: setting)
                let isWhole = visible == configuration.settings.text(of: setting)
                let warning = isWhole ? "" : Self.hiddenPart
                settings.append((Self.quoted(visible ?? word) + warning, exact.text(of: setting) ?? word))
            }
        }
    }

    private mutating func add(_ disks: [MachineDisk], creating created: Set<String>) {
        for disk in disks {
            let path = StoragePath.normalized(disk.path)
            guard !created.contains(path), !volumePaths.contains(path), state.needsAdministrator(forDisk: path) else { continue }
            let shown: String = DomainConfigurationText.hidingAddressSecrets(in: disk.path)
            let warning: String = shown == disk.path ? "" : Self.hiddenPart
            settings.append(("the disk \(Self.quoted(shown))\(warning)", "path \(disk.path) \(disk.access.rawValue)"))
        }
    }

    private mutating func add(devices: [String], besides present: [String]) {
        for device in devices where !present.contains(device) { settings.append(("the device \(Self.quoted(device))", "device \(device)")) }
    }

    /// Lists the settings that the pool's `InterfaceReview` accepts only from an administrator.
    private mutating func add(_ interfaces: [InterfaceRequirement], besides present: [InterfaceRequirement]) {
        for interface in interfaces {
            let network = state.network(of: interface)
            let bridge = interface.vlan == nil ? interface.bridge : network?.name.text ?? interface.bridge
            // An interface that the machine still has keeps its present settings.
            guard !present.contains(where: { $0.address == interface.address && $0.bridge == bridge }) else { continue }
            let place = Self.quoted(bridge)
            if interface.settings.isTrusted { settings.append(("a trusted interface in \(place)", "trusted \(bridge)")) }
            for vlan in interface.settings.vlans where interface.settings.isTrusted {
                settings.append(("a trusted interface in \(Self.quoted(vlan))", "trusted \(vlan)"))
            }
            for address in interface.settings.allAddresses where Self.needsAdministrator(address, in: network) {
                settings.append(("the address \(address) in \(place)", "address \(address) \(bridge)"))
            }
        }
    }

    private static func needsAdministrator(_ address: IPAddress, in network: Network?) -> Bool {
        if address.isLinkLocal || network?.nameServers.contains(address) == true { return true }
        guard let range = network?.range(of: address.version) else { return false }
        return !range.contains(address) || range.gateway == address
    }

    /// The text is hostile, and goes to a terminal.
    private static func quoted(_ text: String) -> String {
        let bytes = text.utf8.map { (0x20..<0x7F).contains($0) && $0 != UInt8(ascii: "`") ? $0 : UInt8(ascii: "?") }
        return "`\(String(decoding: bytes, as: UTF8.self))`"
    }
}

extension APIRefusal {
    /// The code with which an administrator can confirm the refused settings. Nil for all other refusals.
    package var confirmation: String? {
        if problem.code == Message.settingsUnconfirmed.code || problem.code == Message.descriptionUnconfirmed.code,
            case .text(let code)? = problem.arguments?["confirmation"]
        {
            code
        } else {
            nil
        }
    }
}
