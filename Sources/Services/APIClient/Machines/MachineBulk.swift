package import APIDocuments
package import PoolModel

/// Runs one operation for many virtual machines, several at a time. A failure does not stop the others.
package enum MachineBulk {
    /// The maximum number of operations at the same time.
    package static let width = 8

    /// The result for one virtual machine.
    package enum End: Hashable, Sendable {
        case done(MachineDocument)
        /// - Parameter status: the exit status that a command for this machine alone would have.
        case failed(String, cause: String, status: Int32)
    }

    private enum Event: Sendable {
        case ended(End, wave: Int)
        case overdue(wave: Int)
    }

    /// Runs the operation for each name of one wave after the other, and reports each result.
    ///
    /// - Parameter tell: called once for each name, in the order in which the operations end.
    /// - Returns: the virtual machines whose operation succeeded, by name.
    package static func run(
        _ waves: [MachineWave], tell: (End) -> Void, _ operation: @escaping @Sendable (String) async throws(ClientError) -> MachineDocument
    ) async -> [MachineDocument] {
        var machines: [MachineDocument] = []
        await withTaskGroup(of: Event.self) { group in
            var untold: Int = 0
            for (number, wave) in waves.enumerated() {
                let isLast: Bool = number == waves.count - 1
                var waiting: ArraySlice<String> = wave.names[...]
                var running: Int = 0
                var isOverdue: Bool = false
                untold += wave.names.count
                if !isLast {
                    group.addTask {
                        await pause(for: wave.patience)
                        return .overdue(wave: number)
                    }
                }
                while true {
                    while running < width || isOverdue, let name = waiting.popFirst() {
                        running += 1
                        group.addTask { .ended(await one(name, operation), wave: number) }
                    }
                    guard isLast ? untold > 0 : running > 0 && !isOverdue, let event = await group.next() else { break }
                    switch event {
                    case .overdue(let late): isOverdue = late == number
                    case .ended(let end, let origin):
                        if case .done(let machine) = end { machines.append(machine) }
                        tell(end)
                        untold -= 1
                        if origin == number { running -= 1 }
                    }
                }
                if !isLast { await pause(for: wave.delay) }
            }
            group.cancelAll()
        }
        return machines.sorted { $0.name < $1.name }
    }

    private static func pause(for time: Duration) async {
        do { try await Task.sleep(for: time) } catch { return }
    }

    /// Runs an operation for one of many virtual machines. One that already has the wanted status needs no operation, so the refusal of the
    /// pool is no failure.
    ///
    /// - Parameter status: the status after the operation; nil if a refusal is always a failure.
    package static func run(
        _ name: String, towards status: MachineStatus?, _ client: PoolClient,
        _ operation: (String) async throws(ClientError) -> MachineDocument
    ) async throws(ClientError) -> MachineDocument {
        do throws(ClientError) {
            return try await operation(name)
        } catch {
            guard let status, case .problem(let problem) = error, problem.refusal == PoolRefusalType.machineStateForbids.rawValue else {
                throw error
            }
            let machine = try await client.machine(name)
            guard machine.status == status.rawValue, machine.task == nil else { throw error }
            return machine
        }
    }

    /// The line after an operation of which some parts failed. Each failure was printed before.
    ///
    /// - Parameter unknown: how many of the failures have an unknown result. These operations may have succeeded.
    package static func summary(failures: Int, unknown: Int = 0, of count: Int) -> String {
        guard count > 1 else { return "\(unknown == 0 ? "The operation failed" : "The result is unknown"). See the reason above." }
        guard unknown == 0 else {
            let failed = failures > unknown ? " The operation failed for \(failures - unknown)." : ""
            return "The result is unknown for \(unknown) of \(count) virtual machines.\(failed) See the reasons above."
        }
        let all = count == 2 ? "both" : "all \(count)"
        guard failures < count else { return "The operation failed for \(all) virtual machines. See the reasons above." }
        return
            """
            The operation succeeded for \(count - failures) of \(count) virtual machines, and failed for \(failures). See the reasons above.
            """
    }

    private static func one(
        _ name: String, _ operation: @Sendable (String) async throws(ClientError) -> MachineDocument
    ) async -> End {
        do throws(ClientError) {
            return .done(try await operation(name))
        } catch {
            return .failed(name, cause: error.message, status: error.exitCode)
        }
    }
}
