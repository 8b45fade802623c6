import AgentPorts
import PoolModel

/// A disk or a CD that a descriptor names.
struct PackageImage {
    enum Content {
        /// A disk image of any format, which may be compressed.
        case image
        /// Raw data. Its guest has written the first bytes, so they say nothing about a format.
        case raw
        case cd
    }

    let content: Content
    /// Nil for an empty disk.
    let bytes: ForeignBytes?
    /// The size of the disk in the descriptor, in bytes.
    var statedSize: Int64?

    var name: String { bytes?.name ?? "empty-\((statedSize ?? 0) >> 20)M" }

    init(_ content: Content, _ bytes: ForeignBytes, statedSize: Int64? = nil) {
        self.content = content
        self.bytes = bytes
        self.statedSize = statedSize
    }

    /// An empty disk. The size is rounded up to whole mebibytes.
    init(emptyOf size: Int64) {
        content = .raw
        bytes = nil
        statedSize = (min(size, JoinedBytes.longest) + 0xF_FFFF) & ~0xF_FFFF
    }
}

/// The result of a descriptor of any format. A reader adds one size of the machine after the other.
struct DescribedPackage {
    private(set) var machines: [PackagedMachine] = []
    private(set) var images: [PackageImage] = []
    private let descriptor: ForeignBytes

    init(of descriptor: ForeignBytes) { self.descriptor = descriptor }

    /// Adds a machine, and brings its foreign values within the limits of the pool's state.
    ///
    /// - Parameter drives: nil for an empty drive.
    mutating func add(_ described: PackagedMachine, disks: [PackageImage], drives: [ForeignBytes?]) throws(VolumeError) {
        var machine = described
        let most = PackagedMachine.mostElements
        guard max(disks.count, drives.count, machine.interfaces.count) <= most, machines.count < PackagedMachine.mostSizes else {
            throw tooMany
        }
        guard machine.memory.count <= PoolLimits.memoryMebibytes, machine.virtualCPUs <= PoolLimits.virtualCPUs else {
            throw descriptor.refusal(
                "asks for more than \(PoolLimits.virtualCPUs) virtual CPUs or \(PoolLimits.memoryMebibytes >> 20) TiB of memory",
                "Correct these values in that file.")
        }
        for disk in disks {
            guard disk.bytes == nil || !machine.disks.contains(disk.name) else {
                throw descriptor.refusal(
                    "uses the file \(PlainText.shown(disk.name)) for two disks",
                    "If these are two files of different folders, rename one of them, and correct its name in the descriptor.")
            }
            machine.disks.append(try add(disk))
        }
        for drive in drives {
            machine.drives.append(try drive.map { (file) throws(VolumeError) in try add(PackageImage(.cd, file)) } ?? "")
        }
        (machine.name, machine.size) = (PlainText.stored(machine.name), PlainText.stored(machine.size))
        machine.summary = PlainText.stored(machine.summary, bytes: PoolLimits.descriptionBytes)
        if machine.uuid == UniqueIdentifier(high: 0, low: 0) { machine.uuid = nil }
        let omissions = machine.omissions
        machine.omissions = []
        machines.append(machine)
        omit(omissions, from: machines.count - 1)
    }

    /// Adds omissions to one machine, or to all.
    mutating func omit(_ omissions: [ImportOmission], from only: Int? = nil) {
        for index in machines.indices where index == only ?? index {
            machines[index].omissions = Self.bounded(machines[index].omissions + omissions)
        }
    }

    /// The last element of a full list stands for the rest. The parts that stop the import come first, so no warning can hide one.
    private static func bounded(_ all: [ImportOmission]) -> [ImportOmission] {
        let warnings = all.filter { !$0.kind.stopsImport && $0.kind != .setting } + all.filter { $0.kind == .setting }
        var kept: [ImportOmission] = []
        for found in all.filter(\.kind.stopsImport) + warnings {
            var subject = PlainText.stored(found.subject)
            if found.kind.stopsImport {
                subject = PlainText.unique(subject.isEmpty ? found.kind.rawValue : subject, among: kept.map(\.subject))
            }
            let omission = ImportOmission(found.kind, subject)
            guard !kept.contains(omission) else { continue }
            guard kept.count < PackagedMachine.mostElements - 1 else {
                return kept + [found.kind.stopsImport ? ImportOmission(found.kind, "all further parts") : ImportOmission(.setting, "...")]
            }
            kept.append(omission)
        }
        return kept
    }

    /// Adds an image without a machine.
    @discardableResult
    mutating func add(_ image: PackageImage) throws(VolumeError) -> String {
        if let known = images.first(where: { $0.name == image.name }) {
            guard known.content == image.content else {
                throw descriptor.refusal("uses the file \(PlainText.shown(image.name)) in two ways", "Export the machine again.")
            }
            return image.name
        }
        guard images.count < PoolLimits.packageMembers else { throw tooMany }
        images.append(image)
        return image.name
    }

    private var tooMany: VolumeError {
        descriptor.refusal(
            "has more than \(PackagedMachine.mostElements) disks, drives or interfaces, or more than \(PackagedMachine.mostSizes) sizes or machines",
            "Export the machine with fewer of them.")
    }
}

extension GuestSystem {
    /// Recognises the system by the words of any hypervisor, such as `windows2019srv-64` or `Oracle Linux 7`.
    init?(describedAs words: String) {
        let text = words.lowercased()
        let linux = "linux rhel centos ubuntu debian suse sles fedora photon coreos rocky alma redhat oracle asianux mandr arch gentoo"
        if text.hasPrefix("win") || text.contains("windows") {
            self = .windows
        } else if linux.split(separator: " ").contains(where: text.contains) {
            self = .linux
        } else {
            return nil
        }
    }
}

extension UniqueIdentifier {
    /// Reads 32 hexadecimal digits with any blanks, dashes and braces between them.
    init?(loosely text: String) {
        let digits = text.filter { !" -{}".contains($0) }
        guard digits.utf8.count == 32, digits.allSatisfy(\.isHexDigit), let high = UInt64(digits.prefix(16), radix: 16),
            let low = UInt64(digits.suffix(16), radix: 16)
        else { return nil }
        self.init(high: high, low: low)
    }
}
