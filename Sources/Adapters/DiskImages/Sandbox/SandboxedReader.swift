/// The sandbox, for a module that starts and watches its programs itself. Such a program sees only one file.
package enum SandboxedReader {
    /// The path of the file within the sandbox.
    package static var source: String { Sandbox.source }
    /// The same for a file that the program may change.
    package static var draft: String { Sandbox.draft }
    /// The bytes that the command reads from the descriptor `filterAt`.
    package static var filter: [UInt8] { CallFilter.bytes }

    /// - Parameter words: the absolute path of the program, and its arguments.
    package static func command(_ words: [String], reading file: String, filterAt descriptor: Int) -> [String] {
        let job = Sandbox.Job(program: words[0], package: "", arguments: Array(words.dropFirst()), source: file)
        return Sandbox.command(for: job, filterAt: descriptor)
    }

    /// The caller must limit what the program can write to the file.
    package static func command(_ words: [String], changing file: String, filterAt descriptor: Int) -> [String] {
        let job = Sandbox.Job(program: words[0], package: "", arguments: Array(words.dropFirst()), source: nil, draft: file)
        return Sandbox.command(for: job, filterAt: descriptor)
    }
}
