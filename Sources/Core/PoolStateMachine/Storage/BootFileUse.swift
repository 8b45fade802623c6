package import PoolModel
import VMConfigFile

extension MachineTable {
    /// The oldest machine that has this file as its kernel or its ramdisk.
    func booting(from path: String) -> VirtualMachine? {
        stored.lazy.map(\.machine).filter { $0.bootFiles.contains(path) }.min { $0.id < $1.id }
    }
}

extension PoolState {
    /// Whether a machine boots from this path, or would do so after a rollback or as the clone of a template.
    func namesBootFile(_ path: String) -> Bool {
        let others: [String] = snapshots.all.values.map(\.configuration) + templates.values.map(\.configuration)
        return machines.booting(from: path) != nil || others.contains { ownBootFiles(in: $0).contains(path) }
    }
}

extension VirtualMachine {
    /// The kernel and the ramdisk that somebody has put on the server for this machine.
    package var bootFiles: [String] { ownBootFiles(in: configuration) }
}

private func ownBootFiles(in configuration: String) -> [String] {
    // Few machines have one, and parsing takes much longer than this search.
    guard ["kernel", "ramdisk"].contains(where: { configuration.contains(bytes: Array($0.utf8)) }) else { return [] }
    do { return try DomainConfigurationText.parse(configuration, file: "vm.cfg").settings.ownBootFiles } catch { return [] }
}
