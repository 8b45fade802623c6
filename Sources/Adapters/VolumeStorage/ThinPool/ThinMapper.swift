import Glibc
import ServerEnvironment

/// Makes devices that show only the beginning of a thin volume. `whole` is the path of LVM's device. Each call can be repeated.
protocol ThinMapper: Sendable {
    func canMap(_ whole: String) -> Bool
    /// Nil if the volume has no such device.
    func device(over whole: String) -> String?
    /// Makes the device, or changes its length.
    func map(_ bytes: Int64, of whole: String, isWritable: Bool) throws(StorageStop)
    /// A device that is open goes with its last user.
    func unmap(_ whole: String) throws(StorageStop)
}

/// Makes the devices `ovm_thin-MAJOR-MINOR` with `dmsetup`. The device keeps its volume open, so no other volume gets that number.
struct KernelThinMapper: ThinMapper {
    /// udev may wait for other storage. So this type makes and deletes the nodes itself.
    private static let withoutUdev: [String] = ["--noudevsync", "--noudevrules"]

    private func number(of whole: String) -> String? {
        var status: stat = stat()
        guard stat(whole, &status) == 0, status.st_mode & S_IFMT == S_IFBLK else { return nil }
        return status.deviceNumber
    }

    private func name(over number: String) -> String { "ovm_thin-" + number.replacing(":", with: "-") }

    private func exists(over number: String) -> Bool {
        let folder: String = "/sys/dev/block/\(number)/holders"
        return SystemFile.names(in: folder, limit: 256).contains { SystemFile.line("\(folder)/\($0)/dm/name") == name(over: number) }
    }

    func canMap(_ whole: String) -> Bool { number(of: whole) != nil }

    func device(over whole: String) -> String? {
        guard let number: String = number(of: whole), exists(over: number) else { return nil }
        return "/dev/mapper/\(name(over: number))"
    }

    func map(_ bytes: Int64, of whole: String, isWritable: Bool) throws(StorageStop) {
        guard let number: String = number(of: whole) else { throw .system("open \(whole)", ENOENT) }
        let device: String = name(over: number)
        let action: String = "make a device for \(whole)"
        let sectors: Int64 = KernelLUNMapper.wholeBlocks(bytes, ofDevice: "/sys/dev/block/\(number)") / 512
        let table: String = KernelLUNMapper.table(of: [0..<sectors * 512], on: number)
        let options: [String] = Self.withoutUdev + (isWritable ? [] : ["--readonly"])
        if exists(over: number) {
            try SANProgram.dmsetup.output(["reload", device] + options, input: table, to: action)
            try SANProgram.dmsetup.output(["resume", "--nolockfs", "--noflush", device] + Self.withoutUdev, to: action)
        } else {
            // With such a UUID, LVM does not look for the guest's volume groups on the device.
            try SANProgram.dmsetup.output(["create", device, "--uuid", "LVM-\(device)"] + options, input: table, to: action)
        }
        try SANProgram.dmsetup.output(["mknodes", device], to: action)
    }

    func unmap(_ whole: String) throws(StorageStop) {
        guard let number: String = number(of: whole), exists(over: number) else { return }
        let command: [String] = ["remove", name(over: number)] + Self.withoutUdev
        if SANProgram.dmsetup.run(command + ["--retry"]).status != 0 {
            try SANProgram.dmsetup.output(command + ["--deferred"], to: "remove the device of \(whole)")
        }
        unlink("/dev/mapper/\(name(over: number))")
    }
}
