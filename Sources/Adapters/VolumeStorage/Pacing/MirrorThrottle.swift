import Glibc
import ServerEnvironment
import Synchronization

/// The kernel's `raid1_resync_throttle`: the percentage of the time in which all mirrors of this server together may copy.
///
/// The slowest wish counts. A value that the operator has set stays the upper bound, and comes back after the last mirror.
final class MirrorThrottle: Sendable {
    private struct State {
        var wishes: [String: Int] = [:]
        /// The operator's value.
        var bound: Int = 100
        /// Nil while the kernel has the operator's value.
        var written: Int?
    }

    private static let name: String = "raid1_resync_throttle"

    private let parameters: String
    /// It has a file with the operator's value while the kernel has another one.
    private let runFolder: String
    private let state: Mutex<State> = Mutex(State())

    init(_ settings: VolumeStorageSettings) {
        parameters = "\(settings.system)/module/dm_mirror/parameters"
        runFolder = settings.runFolder
    }

    /// - Parameter percent: nil ends the wish of this device.
    /// - Returns: the value that is in force.
    @discardableResult
    func wish(_ percent: Int?, for device: String) throws(StorageStop) -> Int {
        try state.withLock { (state) throws(StorageStop) -> Int in
            state.wishes[device] = percent
            return try apply(&state)
        }
    }

    /// Puts back the operator's value, if a killed agent has left its own.
    func repair() throws(StorageStop) {
        try state.withLock { (state) throws(StorageStop) -> Void in _ = try apply(&state) }
    }

    private func apply(_ state: inout State) throws(StorageStop) -> Int {
        // The first table of a mirror loads the module.
        guard let present: Int = number(in: parameters) else { return 100 }
        let recorded: Int? = number(in: runFolder)
        if state.written == nil {
            state.bound = recorded ?? present
        } else if state.written != present {
            state.bound = present
        }
        let wanted: Int = min(state.bound, state.wishes.values.min() ?? .max)
        if wanted < state.bound, recorded != state.bound {
            try OpenFolder.making(runFolder, mode: 0o700).write(Array("\(state.bound)\n".utf8), to: Self.name)
        }
        if wanted != present { try OpenFolder.open(parameters)?.open(Self.name, O_WRONLY | O_TRUNC)?.write(Array("\(wanted)\n".utf8)) }
        state.written = wanted < state.bound ? wanted : nil
        if state.written == nil, recorded != nil { try OpenFolder.open(runFolder)?.remove(Self.name) }
        return wanted
    }

    /// The kernel treats all values from 100 on alike.
    private func number(in folder: String) -> Int? { SystemFile.line("\(folder)/\(Self.name)").flatMap { Int($0) }.map { min($0, 100) } }
}
