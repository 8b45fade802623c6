import APIDocuments
import PoolModel
import VMConfigFile

/// The sentences with which an import says what it leaves out or changes.
struct ImportNotes {
    private(set) var sentences: [String] = []

    mutating func add(_ sentence: String) { sentences.append(sentence) }
    mutating func add(_ more: [String]) { sentences += more }

    /// Adds one sentence for each kind of omission.
    mutating func add(_ omissions: [ImportOmission], of settings: DomainSettings) {
        for kind in ImportOmission.Kind.allCases {
            let subjects = omissions.filter { $0.kind == kind }.map(\.subject)
            // The file of a BIOS has nothing that a guest needs.
            guard !subjects.isEmpty, kind != .variables || settings.firmware == .uefi else { continue }
            add(Self.sentence(about: kind, subjects))
        }
        guard settings.system == .windows, settings.firmware == .uefi, !omissions.contains(where: { $0.kind == .tpm }) else { return }
        add("The machine has no TPM and no Secure Boot. Windows 11 needs both for its installation and its upgrades.")
    }

    private static func sentence(about kind: ImportOmission.Kind, _ subjects: [String]) -> String {
        let list = subjects.map { "\"\($0)\"" }.joined(separator: ", ")
        return switch kind {
        case .device: "These devices are left out: \(list)."
        case .accessory: "These devices have no data, and are left out: \(list)."
        case .setting: "These settings are left out: \(list)."
        case .disk: "These disks are left out, because their data is not in the package: \(list). Attach them before the first start."
        case .unusedDisk: "These disks are left out, because the machine does not use them: \(list)."
        case .medium: "These CDs are left out, because they are not in the package: \(list)."
        case .file: "These files of the package are not used: \(list)."
        case .sharing: "Several machines have shared these disks, and this one gets a copy of its own: \(list)."
        case .tpm: "The TPM is left out. A disk with BitLocker needs its recovery key, and Windows 11 refuses upgrades."
        case .secureBoot: "Secure Boot is left out. The guest boots without it."
        case .variables: "The stored UEFI variables are left out. The firmware looks for a boot loader on the disks instead."
        case .properties:
            "The appliance does not get its OVF properties (\(subjects[0])), such as addresses and passwords. Set them in the guest."
        case .licence: "The package has a licence agreement, which is not shown. Read it in the .ovf file."
        case .running: "The machine was not shut down, so its disks may be damaged. Shut it down in VMware, then copy it again."
        case .checksum: "These files were not checked, because the list of checksums lacks them: \(list)."
        case .state: "Only the present disks are imported. This saved state is left out: \(list)."
        }
    }
}
