import FoundationEssentials
import Glibc
import SystemBasics

/// The reason why a server cannot build the guest. Both texts are whole sentences.
package struct GuestImageError: Error, Hashable, Sendable {
    package let cause: String
    package let remedy: String
}

/// Reads the files and runs the programs from which the guest is built. Each call blocks.
enum ServerFiles {
    private static let sizeLimit: Int = 32 << 20
    private static let pieceBytes: Int = 64 << 10
    private static let timeout: Duration = .seconds(120)

    static func exists(_ path: String) -> Bool { access(path, R_OK) == 0 }

    /// Empty if the folder does not exist.
    static func names(in folder: String) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: folder) } catch { return [] }
    }

    static func bytes(of path: String) throws(GuestImageError) -> [UInt8] {
        do throws(FileStream.Failure) {
            let file: FileStream = try FileStream(reading: path)
            defer { file.close() }
            // Linux refuses a read of some megabytes from /proc/sys.
            var bytes: [UInt8] = []
            while case let piece = try file.read(upTo: pieceBytes), !piece.isEmpty {
                bytes += piece
            }
            return bytes
        } catch {
            throw GuestImageError(
                cause: "The guest of the self-test needs the file \(path), but the server cannot read it (\(error.reason)).",
                remedy: "Install the package of that file again.")
        }
    }

    static func lines(of path: String) throws(GuestImageError) -> [Substring] {
        String(decoding: try bytes(of: path), as: UTF8.self).split(separator: "\n")
    }

    static func output(of program: String, _ arguments: [String], mayBeEmpty: Bool = false) throws(GuestImageError) -> [UInt8] {
        let deadline: ContinuousClock.Instant = ContinuousClock.now + timeout
        let command: String = ([program] + arguments).joined(separator: " ")
        func failure(_ reason: String) -> GuestImageError {
            GuestImageError(
                cause: "The server cannot build the guest of the self-test, because `\(command)` has failed (\(reason)).",
                remedy: "Run that command on the server, and fix its error.")
        }
        var output: [UInt8] = []
        let end = try ChildProgram(path: program, arguments: arguments).run { () throws(GuestImageError) in
            if ContinuousClock.now >= deadline { throw failure("it did not end in time") }
        } onOutput: { part throws(GuestImageError) in
            output += part
            if output.count > sizeLimit { throw failure("its output is too large") }
        }
        switch end {
        case .success(let end) where end.status == 0:
            // The `xzcat` of BusyBox takes a file of a few wrong bytes for an empty archive.
            guard mayBeEmpty || !output.isEmpty else { throw failure("it has printed nothing") }
            return output
        case .success(let end): throw failure("status \(end.status)")
        case .failure(let error): throw failure(String(cString: strerror(error.code)))
        }
    }
}
