import APIDocuments
import PoolModel
import PoolStateMachine

/// Collects the steps of a rehearsal, and follows the machines that ran before the fault. All times are milliseconds since the fault.
struct RehearsalTimeline {
    private struct Course {
        let home: ServerID
        /// Nil while the machine does not run.
        var server: ServerID?
        /// The instant at which the machine stopped running for the first time.
        var stoppedAt: Int?
        var runsSince = 0
        var isFrozen = false
        var hasEnded = false
    }

    private(set) var steps: [RehearsalStepDocument] = []
    /// The servers that have rebooted.
    private(set) var reset: [ServerID] = []
    private var courses: [VirtualMachineID: Course]
    private let names: PoolState

    /// Steps of the same kind on one server become one step within this time.
    private static let moment = 100

    init(running: [VirtualMachineID: ServerID], namesOf state: PoolState) {
        courses = running.mapValues { Course(home: $0, server: $0) }
        names = state
    }

    /// The machines that have not run all the time, by number.
    var affected: [VirtualMachineID] { courses.filter { $0.value.stoppedAt != nil }.keys.sorted() }

    func server(running machine: VirtualMachineID) -> ServerID? { courses[machine]?.server }

    /// Adds one step for each server, or one for all if the list is empty.
    mutating func add(_ kind: RehearsalStepDocument.Kind, on servers: [ServerID], at time: Int) {
        if servers.isEmpty { steps.append(RehearsalStepDocument(milliseconds: time, kind, server: nil)) }
        for server in servers { add(kind, on: server, at: time) }
    }

    mutating func add(_ kind: RehearsalStepDocument.Kind, on server: ServerID, at time: Int, _ machine: VirtualMachineID? = nil) {
        let machines = machine.map { [name(of: $0)] } ?? []
        let step = RehearsalStepDocument(milliseconds: time, kind, server: name(of: server), machines: machines)
        let recent = steps.indices.reversed().prefix { steps[$0].milliseconds > time - Self.moment }
        guard let same = recent.first(where: { steps[$0].server == step.server }), steps[same].kind == step.kind else {
            return steps.append(step)
        }
        steps[same].machines += machines
    }

    mutating func take(_ entry: TimelineEntry, at time: Int) {
        switch entry.kind {
        case .reset:
            reset.append(entry.server)
            add(.reset, on: entry.server, at: time)
        case .started(let machine):
            guard var course = courses[machine] else { return }
            add(course.isFrozen ? .thawed : .started, on: entry.server, at: time, machine)
            course.server = entry.server
            course.runsSince = time
            course.isFrozen = false
            courses[machine] = course
        case .paused(let machine):
            guard var course = courses[machine], course.server == entry.server else { return }
            add(.frozen, on: entry.server, at: time, machine)
            course.server = nil
            course.stoppedAt = course.stoppedAt ?? time
            course.isFrozen = true
            courses[machine] = course
        case .stopped(let machine):
            // A fenced server destroys its frozen domains when they already run elsewhere.
            guard var course = courses[machine], course.server ?? entry.server == entry.server else { return }
            add(.ended, on: entry.server, at: time, machine)
            course.server = nil
            course.stoppedAt = course.stoppedAt ?? time
            course.isFrozen = false
            course.hasEnded = true
            courses[machine] = course
        case .poweredOff, .frozen, .thawed, .fenced: break
        }
    }

    /// Notes that the pool has given these machines away. A frozen domain of theirs never runs again.
    mutating func giveUp(_ machines: [VirtualMachineID]) {
        for machine in machines where courses[machine]?.isFrozen == true {
            courses[machine]?.isFrozen = false
            courses[machine]?.hasEnded = true
        }
    }

    /// - Precondition: the machine is one of `affected`.
    func fate(of machine: VirtualMachineID) -> RehearsedMachineDocument {
        guard let course = courses[machine] else { preconditionFailure("machine \(machine) did not run before the fault") }
        guard let server = course.server else {
            return RehearsedMachineDocument(name: name(of: machine), course.isFrozen ? .frozen : .down, from: name(of: course.home))
        }
        return RehearsedMachineDocument(
            name: name(of: machine), course.hasEnded ? .restarted : .continued, from: name(of: course.home), to: name(of: server),
            outageMilliseconds: course.runsSince - (course.stoppedAt ?? 0))
    }

    private func name(of machine: VirtualMachineID) -> String { names.machines[machine]?.name.text ?? "" }
    private func name(of server: ServerID) -> String { names.servers[server]?.name.text ?? "" }
}
