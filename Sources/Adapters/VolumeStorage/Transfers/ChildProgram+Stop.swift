import SystemBasics
import DiskImages
import PoolModel

extension ChildProgram {
    /// Runs the program to its end.
    ///
    /// - Parameters:
    ///   - input: for texts that other users must not see in the list of processes.
    ///   - time: the program is killed after it.
    ///   - onOutput: receives the program's standard output in parts.
    func run(
        input: String = "", within time: Duration, _ stop: StopSign, onOutput: (UnsafeRawBufferPointer) throws(StorageStop) -> Void
    ) throws(StorageStop) -> End {
        guard input.utf8.count <= Self.inputLimit else { throw .other("The download address is too long. Use a shorter address.") }
        let end = WorkWatch.now() + time
        let check = { () throws(StorageStop) in
            try stop.check()
            guard WorkWatch.now() < end else { throw .other("The program \(path) took too long. Try again later.") }
        }
        switch try run(input: Array(input.utf8), check: check, onOutput: onOutput) {
        case .success(let end): return end
        case .failure(let failure):
            throw .other(
                "The program \(path) cannot be run: \(SystemText.error(failure.code)). Install the program on all servers, then try again.")
        }
    }
}
