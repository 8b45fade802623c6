import APIClient
import ArgumentParser
import Glibc
import SystemBasics

/// The output of a command: results go to standard output, everything else to standard error.
struct Console: Sendable {
    /// The requested output form.
    let answers: AnswerForm
    /// Writes the results. They must be harmless already. A watched command collects them instead.
    var sink: @Sendable (String) throws -> Void = Console.writeUnchanged

    /// Whether standard output is a terminal.
    static var isTerminal: Bool { isatty(STDOUT_FILENO) == 1 }

    /// Whether standard error is a terminal.
    static var isErrorTerminal: Bool { isatty(STDERR_FILENO) == 1 }

    /// Prints `document`, or the text that `people` makes of it.
    func show(_ document: some NamedDocument, people: () -> some StyledText) throws {
        guard !ReportCollector.takesResults else { return try ReportCollector.add(result: document) }
        try sink(answers.text(of: document, people: people))
    }

    /// Prints the result of a change: the document, or a sentence.
    func confirm(_ document: some NamedDocument, _ sentence: String) throws {
        try show(document) { sentence + "\n" }
    }

    /// The sentence after a change of settings.
    ///
    /// - Parameter subject: the object, such as `Network shop`.
    static func sentence(about subject: String, isChanged: Bool) -> String {
        isChanged ? "\(subject) was changed." : "\(subject) already has these settings."
    }

    /// Writes to standard output, without control characters.
    static func write(_ text: String) throws { try writeUnchanged(TerminalText.harmless(text)) }

    /// Writes a value that a script needs exactly. A terminal gets it without control characters.
    static func write(data text: String) throws { try isTerminal ? write(text) : writeUnchanged(text) }

    /// Writes a text whose control sequences are all our own.
    static func writeUnchanged(_ text: String) throws {
        ReportCollector.noteOutput()
        do {
            try FileStream.standardOutput.write(Array(text.utf8))
        } catch {
            // The reader closed the pipe because it has read enough, as `head` does.
            throw ExitCode(1)
        }
    }

    /// Writes the error `ovm: SENTENCE` to standard error, and adds it to the report for programs.
    static func complain(_ sentence: String) {
        remark(sentence)
        ReportCollector.add(.fault(CommandFault(sentence)))
    }

    /// Writes `ovm: SENTENCE` to standard error only.
    static func remark(_ sentence: String) { note("ovm: \(sentence)\n") }

    /// Whether a person can answer a question.
    static var canAsk: Bool { isatty(STDIN_FILENO) == 1 && isErrorTerminal }

    /// Asks on the terminal, and returns the line that the user types. Nil if there is no terminal to ask on.
    static func answer(to question: String) -> String? {
        guard canAsk else { return nil }
        note(question)
        return readLine()?.withoutOuterSpaces
    }

    /// Asks for a secret, which the terminal does not show. Nil if there is no terminal to ask on.
    ///
    /// - Throws: `ExitCode(130)` after Ctrl-C, and `ExitCode(1)` if the terminal does not use UTF-8.
    static func secret(for question: String) throws -> String? {
        var saved = termios()
        guard isatty(STDIN_FILENO) == 1, tcgetattr(STDIN_FILENO, &saved) == 0 else { return nil }
        var hidden = saved
        // Ctrl-C must not end the program before the terminal shows typed text again. So it ends the line instead.
        let interrupt: UInt8 = 3
        hidden.c_lflag &= ~tcflag_t(ECHO | ISIG)
        withUnsafeMutableBytes(of: &hidden.c_cc) { $0[Int(VEOL)] = interrupt }
        // This discards typed text, so it must come before the question.
        guard tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden) == 0 else { return nil }
        note(question)
        // A terminal passes on a line of at most this length.
        var line = [UInt8](repeating: 0, count: 4_096)
        let count = read(STDIN_FILENO, &line, line.count)
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &saved)
        note("\n")
        let bytes = line.prefix(max(0, count))
        if bytes.last == interrupt { throw ExitCode(130) }
        guard let typed = String(validating: bytes.filter { $0 != UInt8(ascii: "\n") }, as: UTF8.self) else {
            complain("The terminal has sent no text in UTF-8. Set its character set to UTF-8, and try again.")
            throw ExitCode(1)
        }
        return typed
    }

    /// Writes to standard error without a prefix, and without control characters.
    static func note(_ text: String) { draw(TerminalText.harmless(text)) }

    /// Writes a line of progress to standard error. Its control sequences must all be our own.
    static func draw(_ text: String) {
        do {
            try FileStream.standardError.write(Array(text.utf8))
        } catch {
            // Standard error is closed. The exit status still reports the result.
            return
        }
    }
}

/// Takes the place of Swift's `print` in this module, so that no output passes by `TerminalText`.
func print(_ text: String, terminator: String = "\n") { Swift.print(TerminalText.harmless(text), terminator: terminator) }
