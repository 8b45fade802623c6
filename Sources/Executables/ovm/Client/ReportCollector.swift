import APIClient
import APIDocuments
import FoundationEssentials

/// Collects the results and the errors of a command with `-o json` or `-o yaml`, and makes one `ActionReport` of them.
struct ReportCollector: Sendable {
    enum Part: Sendable {
        case result(JSONValue)
        case task(TaskDocument)
        case warning(FindingDocument)
        case fault(CommandFault)
        /// The only virtual machine that the command has selected.
        case object(String)
    }

    /// It belongs to the task, because a command can fail before it has a `Console`. Nil for the other output forms.
    static let current = TaskLocal<ReportCollector?>(wrappedValue: nil)

    /// Whether the results of the running command go into a report.
    static var takesResults: Bool { current.get()?.isAction == true }

    private let isAction: Bool
    private let parts: (stream: AsyncStream<Part>, continuation: AsyncStream<Part>.Continuation)
    private let outputs = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    init(isAction: Bool) {
        self.isAction = isAction
        // A watched read can complain for ever.
        parts = AsyncStream<Part>.makeStream(bufferingPolicy: isAction ? .unbounded : .bufferingNewest(1_000))
    }

    static func add(_ part: Part) { current.get()?.parts.continuation.yield(part) }

    static func add(result: some Encodable) throws {
        if let task = result as? TaskDocument { return add(.task(task)) }
        add(.result(try JSONDecoder().decode(JSONValue.self, from: JSONEncoder().encode(result))))
    }

    static func noteOutput() { current.get()?.outputs.continuation.yield() }

    /// Nil for a read that has succeeded, or that has printed its own document.
    func finish(exitStatus: Int32) async -> ActionReport? {
        parts.continuation.finish()
        outputs.continuation.finish()
        let hasOutput = await outputs.stream.contains { _ in true }
        guard isAction || (exitStatus != 0 && !hasOutput) else { return nil }
        var report = ActionReport(exitStatus: exitStatus)
        var tasks: [UInt64: TaskDocument] = [:]
        var object: String?
        for await part in parts.stream {
            switch part {
            case .result(let value): report.results.append(value)
            case .task(let task): tasks[task.id] = task
            case .warning(let warning): report.warnings.append(warning)
            case .object(let name): object = name
            case .fault(var fault):
                fault.object = fault.object ?? object
                if exitStatus != 0 { report.errors.append(fault) }
            }
        }
        report.tasks = tasks.values.sorted { $0.id < $1.id }
        if exitStatus != 0, report.errors.isEmpty { report.errors = [CommandFault("The command has failed. See `results` and `tasks`.")] }
        return report
    }
}
