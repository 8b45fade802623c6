import CLinuxFiles
import Glibc

/// Runs another program to its end, on the calling thread. The caller gets its output, and can stop it.
package struct ChildProgram {
    package struct End: Hashable {
        /// The exit status, or 128 and the number of the signal that ended the program.
        package let status: Int32
        /// The last part of its error output.
        package let errors: String
    }

    private static let errorLimit = 4_096
    /// LVM would write a warning for each open file of the agent.
    private static let environment = ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", "LVM_SUPPRESS_FD_WARNINGS=1"]
    /// The limit for an input that comes from outside, in bytes.
    package static let inputLimit = 32 * 1_024
    /// The file under which the program finds its second input.
    package static let secondInputPath = "/dev/fd/3"

    package let path: String
    /// The longest time between two calls of `check`, in milliseconds.
    package var pause: Int32 = 100
    private let arguments: [String]
    private let kill: @Sendable (Int32) -> Void

    /// - Parameter kill: replaces SIGKILL, for a program that would leave other processes behind.
    package init(path: String, arguments: [String], kill: (@Sendable (Int32) -> Void)? = nil) {
        self.path = path
        self.arguments = arguments
        self.kill = kill ?? { _ = Glibc.kill($0, SIGKILL) }
    }

    /// - Parameters:
    ///   - input: the standard input, for texts that other users must not see in the list of processes.
    ///   - secondInput: another such text of at most `inputLimit` bytes, for a program that needs its standard input for data.
    ///   - check: called about ten times a second. If it throws, the program is killed.
    ///   - onOutput: receives the standard output in parts.
    ///   - onStart: gets the number of the process. No other process has that number until the last `check`.
    /// - Returns: the end of the program, or the value of `errno` if it was not started.
    package func run<Stop: Error>(
        input: [UInt8] = [], secondInput: [UInt8]? = nil, check: () throws(Stop) -> Void,
        onOutput: (UnsafeRawBufferPointer) throws(Stop) -> Void, onStart: (Int32) -> Void = { _ in }
    ) throws(Stop) -> Result<End, SystemFailure> {
        precondition(secondInput?.count ?? 0 <= Self.inputLimit, "the second input of \(path) was too long")
        var second: [Int32] = [-1, -1]
        var source: [Int32] = [-1, -1]
        var output: [Int32] = [-1, -1]
        var errors: [Int32] = [-1, -1]
        defer { for descriptor in source + second + output + errors where descriptor >= 0 { close(descriptor) } }
        // Both ends of the first pipe stay open here, so writing causes no signal.
        guard ovm_pipe(&source) == 0, ovm_pipe(&output) == 0, ovm_pipe(&errors) == 0, fcntl(source[1], F_SETFL, O_NONBLOCK) == 0
        else { return .failure(SystemFailure(code: errno)) }
        if let secondInput {
            guard ovm_pipe(&second) == 0, write(second[1], secondInput, secondInput.count) == secondInput.count else {
                return .failure(SystemFailure(code: errno))
            }
            close(second.removeLast())
        }
        let streams = ProgramStart.Streams.descriptors(
            input: source[0], output: output[1], errors: errors[1], secondInput: secondInput == nil ? nil : second[0])
        let process: pid_t
        switch ProgramStart(path: path, arguments: arguments, environment: Self.environment, streams: streams).start() {
        case .success(let started): process = started
        case .failure(let failure): return .failure(failure)
        }
        onStart(process)
        for descriptor in [output[1], errors[1]] { close(descriptor) }
        (output[1], errors[1]) = (-1, -1)
        do throws(Stop) {
            let text = try exchange(input[...], &source[1], output[0], errors[0], check, onOutput)
            // A hostile program may go on without its outputs.
            while true {
                if let status = ProgramStart.status(of: process, WNOHANG) {
                    return .success(End(status: status, errors: String(decoding: text, as: UTF8.self)))
                }
                try check()
                poll(nil, 0, 1)
            }
        } catch {
            kill(process)
            _ = ProgramStart.status(of: process, 0)
            throw error
        }
    }

    /// Writes the input, and reads until the program has closed its outputs. Returns the last part of the error output.
    ///
    /// - Parameter source: takes the input. It is -1 after it was closed.
    private func exchange<Stop: Error>(
        _ input: ArraySlice<UInt8>, _ source: inout Int32, _ output: Int32, _ errorOutput: Int32, _ check: () throws(Stop) -> Void,
        _ onOutput: (UnsafeRawBufferPointer) throws(Stop) -> Void
    ) throws(Stop) -> [UInt8] {
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 16 * 1_024, alignment: 16)
        defer { buffer.deallocate() }
        var errors: [UInt8] = []
        var open = [pollfd(fd: output, events: Int16(POLLIN), revents: 0), pollfd(fd: errorOutput, events: Int16(POLLIN), revents: 0)]
        open.append(pollfd(fd: source, events: Int16(POLLOUT), revents: 0))
        var input = input
        while open[0].fd >= 0 || open[1].fd >= 0 {
            try check()
            guard poll(&open, nfds_t(open.count), pause) > 0 else { continue }
            if open[2].revents != 0 {
                input = input.dropFirst(max(0, input.withUnsafeBytes { write(source, $0.baseAddress, $0.count) }))
                if input.isEmpty {
                    _ = close(source)
                    source = -1
                    open[2].fd = -1
                }
            }
            for index in 0..<2 where open[index].revents != 0 {
                let count = Glibc.read(open[index].fd, buffer.baseAddress, buffer.count)
                if count < 0, errno == EINTR { continue }
                guard count > 0 else {
                    open[index].fd = -1
                    continue
                }
                let part = UnsafeRawBufferPointer(rebasing: buffer[..<count])
                if index == 0 { try onOutput(part) } else { errors = (errors + part).suffix(Self.errorLimit) }
            }
        }
        return errors
    }

}
