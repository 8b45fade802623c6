import ArgumentParser
import FoundationEssentials
import Glibc
import SystemBasics

/// The operator's text editor, and the file that it works on.
struct TextEditor {
    /// The command, as a shell reads it.
    let command: String
    private let environment: [String: String]

    private static let prefix = "ovm-edit-"
    private static var folder: String { FileManager.default.temporaryDirectory.path }

    /// Chooses the editor: `VISUAL`, `EDITOR`, or vi.
    init(environment: [String: String]) {
        command = ["VISUAL", "EDITOR"].compactMap { environment[$0] }.first { !$0.isEmpty } ?? "vi"
        self.environment = environment
    }

    /// Writes the text to a new file that only its owner can read, because a vm.cfg may contain a password.
    ///
    /// - Throws: `ExitCode(1)`, with the cause on standard error.
    static func newFile(named stem: String, _ text: String) throws -> String {
        // mkstemps replaces the letters X with the random part of the name.
        var template = Array("\(folder)/\(prefix)\(stem)-XXXXXX.cfg".utf8CString)
        let descriptor = mkstemps(&template, 4)
        guard descriptor >= 0 else {
            Console.complain("Cannot create a file in \(folder): \(String(cString: strerror(errno))). Set TMPDIR to another folder.")
            throw ExitCode(1)
        }
        let path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        defer { close(descriptor) }
        do {
            try FileStream(descriptor).write(Array(text.utf8))
        } catch {
            Console.complain("Cannot write \(path): \(error.reason). Free some space, or set TMPDIR to another folder.")
            throw ExitCode(1)
        }
        return path
    }

    /// Deletes a file of ``newFile(named:_:)``. A file that the operator has made stays.
    static func delete(_ path: String) {
        if path.hasPrefix("\(folder)/\(prefix)") { unlink(path) }
    }

    /// Opens the file in the editor, and waits until the editor ends.
    ///
    /// The editor stays in the process group of this program. In another group, the terminal would stop it.
    ///
    /// - Returns: whether the editor ended without an error.
    func edit(_ path: String) -> Bool {
        let variables = environment.map { "\($0.key)=\($0.value)" }
        return ProgramStart(path: "/bin/sh", arguments: ["-c", "\(command) \"$1\"", "sh", path], environment: variables).run() == 0
    }
}
