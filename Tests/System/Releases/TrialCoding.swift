import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import WireFormat

/// The coder of the program that trial.py builds.
struct TrialCoding: PoolCoding {
    let newestFormat = WirePoolCoding().newestFormat + 1

    func minimumFormat(of command: PoolModel.PoolCommand) -> Int {
        if case .server(_, .rename) = command { newestFormat } else { command.minimumFormat }
    }

    func bytes(of entry: PoolEntry) -> [UInt8] { WirePoolCoding().bytes(of: entry) }
    func bytes(of entry: RaftEntry) -> [UInt8] { WirePoolCoding().bytes(of: entry) }
    func bytes(of parts: PoolStateParts) -> [UInt8] { WirePoolCoding().bytes(of: parts) }
    func decode(_ data: [UInt8]) throws(PoolStateDecodingError) -> PoolState { try WirePoolCoding().decode(data) }
}
