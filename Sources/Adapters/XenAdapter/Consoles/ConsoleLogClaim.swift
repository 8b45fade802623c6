import PoolModel

/// The record that the console logs of a domain name belong to a machine.
///
/// It is an empty file beside the logs. All facts are in the file's name, so one listing of the folder reads all claims.
struct ConsoleLogClaim: Hashable {
    let pool: PoolID
    let machine: VirtualMachineID
    let name: String

    var fileName: String { "ovm-owner+\(pool)+\(machine.number)+\(name)" }
}

extension ConsoleLogClaim {
    /// Returns nil for the name of any other file.
    init?(fileName: String) {
        let parts = fileName.split(separator: "+", maxSplits: 3).map(String.init)
        guard parts.count == 4, parts[0] == "ovm-owner", let pool = PoolID(parts[1]), let number = UInt64(parts[2]) else { return nil }
        self.init(pool: pool, machine: VirtualMachineID(number), name: parts[3])
    }
}
