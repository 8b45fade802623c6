import Glibc
import SystemBasics

/// FUSE exports of `qemu-storage-daemon`, for simulated hosts and tests. They share one kernel, which may have no RBD.
struct SimulatedCephDevices: CephDevices {
    let runFolder: String
    let location: String

    /// It has a mount point, a pid file and a record for each device.
    private var folder: String { "\(runFolder)/\(CephConnection.fileName(of: location)).devices" }

    func list() throws(StorageStop) -> [CephDevice] {
        guard let records = try OpenFolder.open(folder) else { return [] }
        var devices: [CephDevice] = []
        for name in try records.names() where name.hasSuffix(".json") {
            guard let bytes = try records.read(name, limit: 4_096), let device = SmallDocument.decode(CephDevice.self, bytes) else {
                continue
            }
            devices.append(device)
        }
        return devices
    }

    func attach(_ name: String, id: String, _ client: CephClient) throws(StorageStop) {
        _ = try OpenFolder.local(runFolder)
        let records = try OpenFolder.local(folder)
        let token = String(UInt64.random(in: .min ... .max), radix: 16)
        let path = try records.make(token).path
        let words = name.split(separator: "@")
        let image = words.count == 2 ? "\(words[0]),snapshot=\(words[1]),read-only=on" : name
        let options: [String] = client.login.options.map { "\($0.key) = \($0.value)\n" }
        try records.write(Array("[global]\n\(options.joined())".utf8), to: "\(token).conf")
        defer { unlink("\(path).conf") }
        let login = "pool=\(client.login.pool),user=\(client.login.user),conf=\(path).conf"
        let end = try run(
            "qemu-storage-daemon",
            [
                "--daemonize", "--pidfile", "\(path).pid", "--blockdev", "driver=rbd,node-name=d,cache.direct=on,\(login),image=\(image)",
                "--export", "type=fuse,id=e,node-name=d,allow-other=off,mountpoint=\(path),writable=\(words.count == 2 ? "off" : "on")",
            ])
        guard end.status == 0 else {
            try records.remove(token)
            throw .other("The simulated host cannot attach \(name) (\(end.errors)). Install the packages qemu-block-extra and fuse3.")
        }
        let address: String = CephLogin.isWord(name) ? try client.images.watchers(of: name).last ?? "" : ""
        let device: CephDevice = CephDevice(name: name, image: id, address: address, path: path, prefersEncryption: client.login.isVersion2)
        try records.write(SmallDocument.encode(device), to: "\(token).json")
    }

    func detach(_ device: CephDevice) throws(StorageStop) -> Bool {
        if try run("fusermount3", ["-u", device.path]).errors.contains("busy") { return false }
        // The daemon locks its pid file until it has closed the image.
        let descriptor = open("\(device.path).pid", O_RDWR | O_CLOEXEC)
        if descriptor >= 0 {
            let file = OpenFile(descriptor: descriptor, path: "\(device.path).pid")
            let digits = try file.read(limit: 16).filter { $0 > 0x20 }
            let process = Int32(String(decoding: digits, as: UTF8.self)) ?? 0
            for round in 0...1_000 {
                guard process > 1, lockf(file.descriptor, F_TEST, 0) != 0 else { break }
                if round.isMultiple(of: 1_000) { kill(process, round == 0 ? SIGTERM : SIGKILL) }
                usleep(10_000)
            }
            withExtendedLifetime(file) {}
        }
        for ending in ["", ".pid", ".json"] { unlink(device.path + ending) }
        return true
    }

    func refresh(_ device: CephDevice, bytes: Int64?) -> Bool {
        do throws(StorageStop) {
            let file = try OpenFile.device(at: device.path, writable: false)
            _ = try file.read(limit: 512)
            guard let bytes else { return true }
            return try file.length() == bytes
        } catch { return false }
    }

    private func run(_ program: String, _ arguments: [String]) throws(StorageStop) -> ChildProgram.End {
        try ChildProgram(path: "/usr/bin/\(program)", arguments: arguments).run(within: .seconds(60), StopSign()) {
            (_) throws(StorageStop) in
        }
    }
}
