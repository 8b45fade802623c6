import Foundation
import PoolStateMachine
import RaftCore
import WireFormat

// `make freeze` keeps the values of the round trips as samples of the release. Otherwise `record` only encodes.

private func recorded(_ bytes: [UInt8], as kind: String) -> [UInt8] {
    if let folder = ProcessInfo.processInfo.environment["OVM_RECORDS"] {
        let line = "\(kind) \(Data(bytes).base64EncodedString())\n"
        _ = FileManager.default.createFile(atPath: "\(folder)/\(UUID().uuidString).samples", contents: Data(line.utf8))
    }
    return bytes
}

extension WireEntryCoding {
    func record(_ entry: RaftEntry) -> [UInt8] { recorded(encode(entry), as: "Entry") }
}

extension WireStateSnapshotCoding {
    func record(_ state: PoolState) -> [UInt8] { recorded(encode(state), as: "PoolStateSnapshot") }
}

extension PeerFrameCoding {
    static func record(_ frame: PeerFrame) throws(WireError) -> [UInt8] { recorded(try encode(frame), as: "PeerFrame") }
}
