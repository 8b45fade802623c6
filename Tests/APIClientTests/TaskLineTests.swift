import APIClient
import APIDocuments
import Testing

@Suite("The progress line of a task")
struct TaskLineTests {
    private func task(_ status: String, _ phase: String? = nil, permille: Int? = nil, cause: String? = nil) -> TaskDocument {
        let time = APITime(milliseconds: 0)
        return TaskDocument(
            id: 7, kind: "stop", target: "web01", principal: "operator admin", status: status, cause: cause, startedAt: time, endedAt: nil,
            progress: phase.map { TaskProgressDocument(phase: $0, permille: permille, asOf: time) })
    }

    @Test("on a terminal, one line is updated and erased at the end; the first second has no output")
    func terminal() {
        var line = TaskLine(isTerminal: true)

        #expect(line.text(of: task("running", "creating domain"), after: .milliseconds(900)) == nil)
        #expect(line.text(of: task("running"), after: .seconds(1)) == "\r\u{1B}[Kstop web01: running, 1 s")
        #expect(
            line.text(of: task("running", "waiting for the guest to shut down", permille: 359), after: .seconds(2))
                == "\r\u{1B}[Kstop web01: waiting for the guest to shut down, 35%, 2 s")
        #expect(line.text(of: task("done"), after: .seconds(3)) == "\r\u{1B}[K")
        #expect(line.text(of: task("done"), after: .seconds(3)) == nil)
    }

    @Test("otherwise, each phase has one line; a short task has none")
    func plain() {
        var line = TaskLine(isTerminal: false)

        #expect(line.text(of: task("running", "creating domain"), after: .milliseconds(900)) == nil)
        #expect(line.text(of: task("running"), after: .seconds(1)) == nil)
        #expect(line.text(of: task("running", "creating domain"), after: .seconds(2)) == "stop web01: creating domain\n")
        #expect(line.text(of: task("running", "creating domain", permille: 4), after: .seconds(3)) == nil)
        #expect(line.text(of: task("running", "bad\u{1B}[2J"), after: .seconds(4))?.contains("\u{1B}") == false)
        #expect(line.text(of: task("done"), after: .seconds(5)) == nil)
    }

    @Test("a cancelled task whose server still works on it is being cancelled, and not running")
    func saysCancelled() {
        #expect(
            TaskText.sentence(ofCancelled: task("running")) == """
                Task 7 (stop web01) is being cancelled. `ovm task watch 7` waits until it ends.
                """)
        #expect(TaskText.sentence(ofCancelled: task("cancelled")) == "Task 7 (stop web01) was cancelled.")
    }

    @Test("the error of a task says what became of the task, unless the cause already does")
    func saysOutcome() {
        func error(_ status: String, _ cause: String?, code: String? = nil) -> String {
            var ended = task(status, cause: cause)
            ended.code = code
            return TaskText.sentence(ofUnsuccessful: ended)
        }

        #expect(error("failed", "Server xen1 was declared dead.") == "Task 7 (stop web01) failed. Server xen1 was declared dead.")
        #expect(
            error("failed", "The stop failed. Xen does not answer.", code: "operation-failed") == "The stop failed. Xen does not answer.")
        #expect(error("cancelled", nil) == "Task 7 (stop web01) was cancelled.")
    }

    @Test("if the server dies during the task, the cause is shown at once")
    func showsSilence() {
        let cause = "Server alpha became unreachable during the stop."
        var line = TaskLine(isTerminal: false)

        #expect(line.text(of: task("running", "waiting for the guest to shut down"), after: .seconds(2)) != nil)
        #expect(
            line.text(of: task("running", "waiting for its server", cause: cause), after: .seconds(4)) == "Task 7 (stop web01): \(cause)\n")
    }

    @Test("the cause of a delay is shown once, in its own line")
    func delays() {
        let (silent, full) = ("It is stopped as soon as server alpha is reachable again.", "The disk is full. The pool will try again.")
        var plain = TaskLine(isTerminal: false)
        var terminal = TaskLine(isTerminal: true)
        var oneOfMany = TaskLine(isTerminal: false, isOneOfMany: true)

        #expect(plain.text(of: task("waiting", cause: silent), after: .milliseconds(900)) == nil)
        #expect(plain.text(of: task("waiting", cause: silent), after: .seconds(1)) == "Task 7 (stop web01): \(silent)\n")
        #expect(plain.text(of: task("waiting", cause: silent), after: .seconds(2)) == nil)
        #expect(
            plain.text(of: task("running", "waiting to try again", cause: full), after: .seconds(3)) == "Task 7 (stop web01): \(full)\n")
        #expect(plain.text(of: task("running", "destroying domain", cause: full), after: .seconds(4)) == "stop web01: destroying domain\n")
        #expect(
            terminal.text(of: task("waiting", cause: silent), after: .seconds(1))
                == "\r\u{1B}[KTask 7 (stop web01): \(silent)\n\r\u{1B}[Kstop web01: waiting, 1 s")
        #expect(oneOfMany.text(of: task("running", "destroying domain"), after: .seconds(1)) == nil)
        #expect(oneOfMany.text(of: task("waiting", cause: silent), after: .seconds(1)) == "Task 7 (stop web01): \(silent)\n")
    }
}
