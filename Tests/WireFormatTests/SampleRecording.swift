import Foundation
import PoolModel
import PoolStateMachine
import RaftCore
import WireFormat

// `make freeze` keeps the values of the round trips as samples of the release. Otherwise `record` only encodes.
// The kind of a command ends with its `minimumFormat`, which `make freeze` checks.

private func recorded(_ bytes: [UInt8], as kind: String) -> [UInt8] {
    if let folder = ProcessInfo.processInfo.environment["OVM_RECORDS"] {
        let line = "\(kind) \(Data(bytes).base64EncodedString())\n"
        _ = FileManager.default.createFile(atPath: "\(folder)/\(UUID().uuidString).samples", contents: Data(line.utf8))
    }
    return bytes
}

extension WireEntryCoding {
    func record(_ entry: RaftEntry) -> [UInt8] {
        guard case .command(let logged) = entry.content else { return recorded(encode(entry), as: "Entry") }
        return recorded(encode(entry), as: "Entry:\(logged.command.minimumFormat)")
    }
}

extension WireStateSnapshotCoding {
    func record(_ state: PoolState) -> [UInt8] { recorded(encode(state), as: "PoolStateSnapshot") }
}

extension PeerFrameCoding {
    static func record(_ frame: PeerFrame) throws(WireError) -> [UInt8] { recorded(try encode(frame), as: "PeerFrame") }
}
