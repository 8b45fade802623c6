import Adoption
import APIDocuments
import Imports
import MachineDrafts
import MachineLifecycle
import Placement
import PoolModel
import PoolStateMachine
import PoolViews
import VMConfigFile

extension ValueForm {
    private static let pciFunction = "([0-9A-Fa-f]{4}:)?[0-9A-Fa-f]{2}:[01][0-9A-Fa-f][.][0-7]"
    /// 1 to 255.
    private static let usbNumber = "([1-9][0-9]?|1[0-9]{2}|2[0-4][0-9]|25[0-5])"
    private static let usbPort = "\(usbNumber)-\(usbNumber)([.]\(usbNumber))*"

    /// The schema of the values. The sets of words come from the enums that the API uses, so a new case is documented automatically.
    var schema: OpenAPISchema {
        switch self {
        case .whole(let range): .whole(range)
        case .oneOf(let numbers): .oneOf(numbers)
        case .words(let words): text(words: words, example: words.first ?? "")
        case .natural: .whole(0...Int.max)
        case .positive: .whole(1...Int.max)
        case .memory: .whole(1...PoolLimits.memoryMebibytes)
        case .virtualCPUs: .whole(1...PoolLimits.virtualCPUs)
        case .flag: text(words: ["false", "true"], example: "false")

        case .serverName: text(pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$", example: "alpha")
        case .machineName: text(pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,79}$", example: "web01")
        case .newMachineName: like(.machineName, example: "web02")
        // 32 bytes in base64url without padding.
        case .secret: text(pattern: "^[A-Za-z0-9_-]{42}[AEIMQUYcgkosw048]$", example: String(repeating: "A", count: 43))
        // A usual name, or a mail address.
        case .accountName:
            text(
                pattern: "^[A-Za-z0-9]([A-Za-z0-9._-]*|[A-Za-z0-9._+-]*@[A-Za-z0-9][A-Za-z0-9._-]*)$", length: 1...64, example: "anna")
        case .groupName: like(.serverName, example: "shop")
        case .newGroupName: like(.serverName, example: "billing")
        case .newPassword: text(length: PasswordRule.length, example: "correct horse battery")
        // A password that may be wrong.
        case .factorSecret: text(pattern: "^[A-Za-z2-7]{26,103}$", example: "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP")
        case .factorCode: text(example: "287082")
        case .password: text(example: "correct horse battery")
        // A note in one line of ASCII.
        case .label: text(pattern: "^[ -~]{0,\(PoolLimits.tokenLabelBytes)}$", example: "backup script")
        // A SHA-256.
        case .digest:
            text(
                pattern: "^[0-9a-fA-F]{64}$", example: "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")
        // The name of a disk in its domain.
        case .virtualDevice: text(pattern: "^[A-Za-z0-9][A-Za-z0-9/._-]{0,63}$", example: "xvdb")
        // A MAC address, or a position in the list of interfaces.
        case .interfaceName:
            text(
                pattern: "^([0-9]{1,2}|[0-9A-Fa-f]{2}(:[0-9A-Fa-f]{2}){5})$", example: "00:16:3e:2a:4c:8d")
        case .diskElement: text(length: 1...8_192, example: "phy:/dev/vg/data,xvdb,w")
        case .interfaceElement: text(length: 0...8_192, example: "bridge=xenbr0")
        case .mediumPath: text(pattern: "^/[^\u{0}-\u{1F}\u{7F}]{0,4094}$", example: "/OVS/iso_pool/debian.iso")
        case .tagKey: text(pattern: "^[A-Za-z0-9._/-]{1,128}$", example: "owner/team")
        case .tagPrefix: text(pattern: "^[A-Za-z0-9._/-]{0,128}$", example: "owner/")
        // The value of a tag. Its limit is in bytes, which JSON Schema cannot express.
        case .tagValue: text(example: "web")
        case .ruleName: like(.serverName, example: "spread-web")
        // `KEY` or `KEY=VALUE`. The limit of the value is in bytes too.
        case .managersValue: text(pattern: "^([a-z_-]+|tag:[A-Za-z0-9._/-]{1,128})$", example: "preferred-servers")
        case .tagSelector: text(pattern: "^[A-Za-z0-9._/-]{1,128}(=[\\s\\S]*)?$", example: "role=web")
        case .uuid:
            text(
                pattern: "^[0-9a-fA-F]{8}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{12}$", format: "uuid",
                example: "5f0c3a52-6a0e-4f8e-9f43-4a7a1c3f7d10")
        // `HOST:PORT`.
        case .address: text(pattern: "^[A-Za-z0-9._-]{1,240}:[1-9][0-9]{0,3}$", example: "10.0.0.1:4443")
        // Any text without control characters, which paths and queries cannot contain.
        case .printable: text(pattern: "^[^\u{0}-\u{1F}\u{7F}]*$", example: "web")
        // The path of a page of this server.
        case .localPath:
            text(
                pattern: #"^/([!-.0-\[\]-~][!-\[\]-~]*)?$"#, length: 1...LoginCookie.longestPath, example: "/ui/vms/web01")
        // A tag selector in a query.
        case .selectingTag: text(pattern: "^[A-Za-z0-9._/-]{1,128}(=[^\u{0}-\u{1F}\u{7F}]*)?$", example: "role=web")
        case .eventObject: kindAndName(EventFilter.objectKinds, example: "vm/web01")
        case .eventPrincipal: kindAndName(EventFilter.principalKinds, example: "operator/admin")
        case .eventKinds: wordsByCommas(PoolEventKind.allCases.map(\.rawValue), example: "vm-placed,vm-stopping")
        // A time on days 1 to 28, which every month has.
        case .time:
            text(
                pattern: "^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-8])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{3})?Z$",
                format: "date-time", example: "2011-06-28T08:05:09.120Z")
        // The `next` of a page of the pool's state.
        case .stateCursor:
            text(
                pattern: "^[1-9][0-9]{0,17}/((server|vm|rule)/NAME|tag/NAME/[A-Za-z0-9._/-]{1,128})$"
                    .replacing("NAME", with: "[A-Za-z0-9][A-Za-z0-9._-]{0,79}"),
                example: "117/vm/web01")
        case .processorVendor: text(pattern: "^[ -~]{0,\(ProcessorFacts.vendorBytes)}$", example: "GenuineIntel")
        case .processorModel:
            text(
                pattern: "^[ -~]{0,\(ProcessorFacts.modelBytes)}$", example: "Intel(R) Xeon(R) Gold 6130 CPU @ 2.10GHz")
        case .processorFeatures:
            text(
                pattern: "^([0-9a-f]{8}(:[0-9a-f]{8}){0,\(ProcessorFeatures.mostWords - 1)})?$",
                example: "bfebfbff:77fef3ff:2c100800:00000121:0000000f:d39ffffb:00000008:00000100")
        case .entityTags: text(pattern: "^([*]|(W/)?\"[!#-~]*\")?$", example: "\"117-9f86d081884c7d65\"")
        // A reason. Its limit is in bytes.
        case .searchText: text(pattern: "^[^\u{0}-\u{1F}\u{7F}]*$", length: 0...APILimits.searchBytes, example: "web01")
        case .reason: text(example: "planned work on rack 7")
        case .serverNames:
            text(
                pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,62}(,[A-Za-z0-9][A-Za-z0-9._-]{0,62}){0,63}$", example: "alpha")
        case .configuration: text(length: 1...65_536, example: "name = \"web02\"\nmemory = 256\nvcpus = 1\n")
        // The limit of a year is in the description.
        case .usagePeriod: text(pattern: "^([6-9][0-9]|[1-9][0-9]{2,7})s$", example: "86400s")
        case .usageStep: text(pattern: "^(1[5-9]|[2-9][0-9]|[1-9][0-9]{2,7})s$", example: "300s")
        case .bootOrder: text(pattern: "^[acdn]{1,4}$", example: "cd")
        // The limit is in bytes.
        case .description: like(.printable, example: "the shop's database")
        case .configurationVersion: text(pattern: "^[0-9a-f]{1,16}$", example: "9f86d081884c7d65")
        case .backupName: like(.serverName, example: "nightly")
        case .backupIdentifier: text(pattern: "^[0-9a-f]{8,64}$", example: "4f2a9c1e")
        case .timeOfDay: text(pattern: "^([01]?[0-9]|2[0-3]):[0-5][0-9]$", example: "02:00")
        case .repositoryName: like(.serverName, example: "main")
        case .volumeName: text(pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$", example: "web01-disk1")
        case .newVolumeName: like(.volumeName, example: "data01")
        case .templateName: like(.machineName, example: "debian12")
        case .folder: like(.mediumPath, example: "/OVS")
        case .storedPath: text(pattern: "^[^\u{0}-\u{1F}\u{7F}]+$", example: "disks/web01-disk1.img")
        case .thinPool: text(pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,99}/[A-Za-z0-9][A-Za-z0-9._-]{0,99}$", example: "vg0/thin")
        case .networkName: text(pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,14}$", example: "xenbr0")
        case .newNetworkName: like(.networkName, example: "shop")
        case .deviceName: like(.ruleName, example: "dongle")
        case .deviceAddress: text(pattern: "^(\(Self.pciFunction)|\(Self.usbPort))$", length: 3...32, example: "0000:03:00.0")
        case .networkKind: text(words: ["vlan", "bridge", "private"], example: "vlan")
        case .addressSpan: text(pattern: "^[0-9a-fA-F.:]{2,45}(-[0-9a-fA-F.:]{1,45})?$", example: "10.0.0.60-10.0.0.69")
        case .addressRange: text(pattern: "^[0-9a-fA-F.:]{2,45}(-[0-9a-fA-F.:]{1,45})?/[0-9]{1,3}$", example: "10.0.0.5-10.0.0.250/24")
        case .firewallRule: text(pattern: "^(tcp|udp):[0-9]{1,5}(-[0-9]{1,5})?(:[0-9a-fA-F.:/]{2,49})?$", example: "tcp:443")
        case .anyAddress: text(pattern: "^[0-9a-fA-F.:-]{2,45}$", example: "10.0.0.7")
        case .guestUser: text(pattern: "^[a-z][a-z0-9._-]{0,31}$", example: "ovm")
        case .userData: text(length: 0...NetworkLimits.userDataBytes, example: "#cloud-config\npackages: [nginx]\n")
        case .networkConfig: text(length: 0...NetworkLimits.networkConfigBytes, example: "version: 2\nethernets: {eth0: {dhcp4: true}}\n")
        case .searchDomain: text(pattern: "^[A-Za-z0-9][A-Za-z0-9.-]{0,239}$", example: "example.org")
        case .url: text(pattern: "^https?://[!-~]{1,2000}$", example: "https://example.org/debian-12.qcow2")
        case .hostName: text(pattern: "^[A-Za-z0-9][A-Za-z0-9.-]{0,63}$", example: "web02")
        case .publicKey:
            text(
                pattern: "^[ -~]{1,16384}$",
                example: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA anna")
        case .ipAddress: text(pattern: "^[0-9a-fA-F.:]{2,45}$", example: "10.0.0.1")
        case .networkAddress: text(pattern: "^[0-9a-fA-F.:]{2,45}(/[0-9]{1,3})?$", example: "10.0.0.7/24")

        case .serverStatus: words(of: ServerStatusWord.self, example: .active)
        case .role: text(words: ServerRoles.all.words, example: ServerRoles.virtualMachine.words.joined())
        case .domainType: words(of: PoolModel.DomainType.self, example: .pv)
        case .firmware: words(of: Firmware.self, example: .uefi)
        case .processorMode: words(of: ProcessorMode.self, example: .baseline)
        case .guestSystem: words(of: GuestSystem.self, example: .linux)
        case .repositoryKind: words(of: RepositoryKind.self, example: .folder)
        case .repositoryStatus: words(of: RepositoryStatusWord.self, example: .ready)
        case .volumeKind: words(of: VolumeKind.self, example: .disk)
        case .newVolumeKind: text(words: VolumeReading.kinds.map(\.rawValue), example: VolumeKind.disk.rawValue)
        case .volumeStatus: words(of: VolumeStatusWord.self, example: .ready)
        case .adoptedKind: words(of: AdoptedKindWord.self, example: .machine)
        case .adoptionStatus: words(of: AdoptionStatusWord.self, example: .adopted)
        case .imageFormat: words(of: PackageMember.Format.self, example: .qcow2)
        case .packageType: text(words: ImportChoices.types.map(\.rawValue), example: "hvm")
        case .machineStatus: words(of: MachineStatus.self, example: .running)
        case .machineIntent: words(of: MachineIntent.self, example: .running)
        case .machineOperation: words(of: MachineOperation.self, example: .stop)
        case .onPowerOff: words(of: MachineEndAction.self, example: .destroy)
        case .crashAction: text(words: MachineEndActions.crashWords, example: "restart")
        case .endAction: words(of: MachineEndAction.self, example: .restart)
        case .placementRefusal: words(of: PlacementRefusalType.self, example: .notEnoughMemory)
        case .ruleKind: words(of: RuleKind.self, example: .antiAffinity)
        case .author: words(of: Author.self, example: .manager)
        case .ruleScope: words(of: RuleScope.self, example: .group)
        case .ruleStrength: words(of: RuleStrength.self, example: .hard)
        case .tokenStatus: words(of: TokenStatusWord.self, example: .unused)
        case .operatorRole: text(words: OperatorRole.allCases.map(\.word), example: OperatorRole.viewer.word)
        case .accountStatus: words(of: AccountStatusWord.self, example: .active)
        case .taskKind: words(of: PoolTaskKind.self, example: .start)
        case .taskStatus: words(of: PoolTaskState.self, example: .done)
        case .eventKind: words(of: PoolEventKind.self, example: .machinePlaced)
        case .changedObject: text(words: PoolDiff.kinds.map(\.rawValue), example: PoolObjectKind.machine.rawValue)
        case .objectChange: words(of: ObjectChange.self, example: .changed)
        case .poolRefusal: words(of: PoolRefusalType.self, example: .machineStateForbids)
        case .problemType: text(words: ProblemKind.allCases.map(\.type), example: ProblemKind.notFound.type)
        // The object of an event: a kind and a name.
        case .eventTarget: kindAndText(PoolObjectKind.self, example: "vm web01")
        // The originator of an event or task: a kind, and a name or number.
        case .principal: kindAndText(PrincipalKind.self, example: "operator admin")
        }
    }

    /// The regular expression of a text; nil if the form has none.
    var pattern: String? { if case .form(let form) = schema { form.pattern } else { nil } }

    private func text(
        pattern: String? = nil, words: [String] = [], length: ClosedRange<Int>? = nil, format: String? = nil, example: String
    ) -> OpenAPISchema {
        .form(OpenAPITextForm(pattern: pattern, words: words, length: length, format: format, example: example))
    }

    /// Allows the same texts as another form.
    private func like(_ other: ValueForm, example: String) -> OpenAPISchema { text(pattern: other.pattern, example: example) }

    /// Allows the raw values of an enum.
    private func words<Word: CaseIterable & RawRepresentable<String>>(of type: Word.Type, example: Word) -> OpenAPISchema {
        text(words: Word.allCases.map(\.rawValue), example: example.rawValue)
    }

    /// Allows a raw value of an enum, a space, and any text.
    private func kindAndText<Word: CaseIterable & RawRepresentable<String>>(_ type: Word.Type, example: String) -> OpenAPISchema {
        text(pattern: "^(\(Word.allCases.map(\.rawValue).joined(separator: "|"))) [\\s\\S]*$", example: example)
    }

    /// Allows a kind with a slash, a name, or both as `KIND/NAME`.
    private func kindAndName(_ kinds: [String], example: String) -> OpenAPISchema {
        let any = "[^\u{0}-\u{1F}\u{7F}]"
        return text(pattern: "^((\(kinds.joined(separator: "|")))/\(any)*|/\(any)+|[^/\u{0}-\u{1F}\u{7F}]+)$", example: example)
    }

    private func wordsByCommas(_ words: [String], example: String) -> OpenAPISchema {
        let word = "(\(words.joined(separator: "|")))"
        return text(pattern: "^(\(word)(,\(word))*)?$", example: example)
    }
}
