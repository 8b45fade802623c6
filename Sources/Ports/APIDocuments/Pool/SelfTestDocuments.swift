package struct SelfTestRequest: APIObject {
    package var servers: [String]?
    package var repositories: [String]?
    package var networks: [String]?
    package var targets: [String]?
    package var short: Bool?
    package var noBackup: Bool?
    package var fence: String?

    package static let schema: SchemaNotes = SchemaNotes(
        "SelfTestRequest", "The extent of a self-test. An empty or absent list means all.",
        [
            Field("servers", .serverName, count: 0...SelfTestAPI.names, "The servers to test."),
            Field("repositories", .repositoryName, count: 0...SelfTestAPI.names, "The repositories to test."),
            Field("networks", .networkName, count: 0...SelfTestAPI.names, "The networks to test."),
            Field("targets", .backupName, count: 0...SelfTestAPI.names, "The backup targets to test."),
            Field("short", "Whether the test takes two servers, and one of each other kind, where a list names none; default: false."),
            Field("noBackup", "Whether the test leaves out the backup and the restore; default: false."),
            Field("fence", .serverName, "The server to reset, as a test of its watchdog and of the restart. It excludes all other keys."),
        ])

    package init() {}
}

package struct SelfTestListDocument: APIObject {
    package var tests: [SelfTestDocument]
    package var silentServers: [String]?

    package static let schema: SchemaNotes = SchemaNotes(
        "SelfTestList", "The self-tests that the servers remember.",
        [
            Field("tests", "A test that is running, and then the others, the newest first."),
            Field("silentServers", "The servers that have not answered, and may have a newer test. Absent if all have answered."),
        ])

    package init(tests: [SelfTestDocument]) { self.tests = tests }
}

package struct SelfTestDocument: APIObject {
    package enum Status: String, Sendable, CaseIterable {
        case running, passed, failed, cancelled, interrupted
    }

    package var id: String
    package var server: String
    package var status: String
    package var isSimulated: Bool
    package var startedAt: APITime
    package var endedAt: APITime?
    package var activity: String?
    package var checks: [SelfTestCheckDocument]

    package static let schema: SchemaNotes = SchemaNotes(
        "SelfTest", "One run of the self-test.",
        [
            Field("id", "The identifier. The name of each object of the test begins with `self-test-` and this text."),
            Field("server", "The server that runs the test."),
            Field(
                "status", .words(Status.allCases.map(\.rawValue)),
                "`passed` if no check has failed. `interrupted` if the agent of that server has ended during the test."),
            Field("isSimulated", "Whether that server is simulated. The figures then say nothing about hardware."),
            Field("startedAt", "The time of the request."),
            Field("endedAt", "The time of the end. Absent while the test runs, and after an interruption."),
            Field("activity", "The present work, in a sentence. Absent after the end."),
            Field("checks", "The checks that have ended, in order."),
        ])

    package init(id: String, server: String, isSimulated: Bool, startedAt: APITime) {
        self.id = id
        self.server = server
        self.isSimulated = isSimulated
        self.startedAt = startedAt
        status = Status.running.rawValue
        checks = []
    }

    package var isRunning: Bool { status == Status.running.rawValue }
}

package struct SelfTestCheckDocument: APIObject {
    package enum Kind: String, Sendable, CaseIterable {
        case server, start, migration, network, reach, repository, disk, snapshot, backup, protection, fence, cleanup
    }

    package enum Status: String, Sendable, CaseIterable {
        case passed, skipped, warning, failed
    }

    package var kind: String
    package var status: String
    package var server: String?
    package var from: String?
    package var repository: String?
    package var network: String?
    package var target: String?
    package var milliseconds: Int?
    package var writeMicroseconds: Int?
    package var mebibytesPerSecond: Int?
    package var code: String?
    package var cause: String?
    package var remedy: RemedyDocument?

    package static let schema: SchemaNotes = SchemaNotes(
        "SelfTestCheck", "One check of a self-test.",
        [
            Field("kind", .words(Kind.allCases.map(\.rawValue)), "The subject of the check."),
            Field("status", .words(Status.allCases.map(\.rawValue)), "The result. Only `failed` fails the test."),
            Field("server", "The server on which the guest ran, or which the check is about."),
            Field("from", "The other server: the source of a migration, or the sender of frames."),
            Field("repository", "The repository of the guest's disk."),
            Field("network", "The network of the check."),
            Field("target", "The backup target of the check."),
            Field(
                "milliseconds",
                """
                For `start`, the time until the guest's first answer. For `migration`, the guest's pause. For `fence`, the \
                time from the stall until the machine runs on another server.
                """),
            Field("writeMicroseconds", "For `disk`, the mean time of a synchronous write of 4 KiB."),
            Field("mebibytesPerSecond", "For `snapshot` and `backup`, the guest's data divided by the time of the task."),
            Field("code", "The stable code of the finding. Absent if the check has passed."),
            Field("cause", "The finding, in whole sentences. Absent if the check has passed."),
            Field("remedy", "The advice that follows `cause`."),
        ])

    package init(
        _ kind: Kind, server: String? = nil, from: String? = nil, repository: String? = nil, network: String? = nil, target: String? = nil
    ) {
        self.kind = kind.rawValue
        status = Status.passed.rawValue
        self.server = server
        self.from = from
        self.repository = repository
        self.network = network
        self.target = target
    }
}

package struct SelfTestStepRequest: APIObject {
    package enum Step: String, Sendable, CaseIterable {
        case look, stall, resume
    }

    package var test: String
    package var step: String
    package var folder: String?

    package static let schema: SchemaNotes = SchemaNotes(
        "SelfTestStep", "A step of a self-test on one server.",
        [
            Field("test", "The identifier of the test. `stall` is refused unless the server runs only a guest of this test."),
            Field("step", .words(Step.allCases.map(\.rawValue)), "`stall` stops the lease holder, and `resume` lets it continue."),
            Field("folder", "The folder of a repository, about which the answer has `isShared`."),
        ])

    package init(_ step: Step, of test: String) {
        self.test = test
        self.step = step.rawValue
    }
}

package struct SelfTestStepDocument: APIObject {
    package var boot: String
    package var isShared: Bool?

    package static let schema: SchemaNotes = SchemaNotes(
        "SelfTestStepResult", "The server that has taken a step.",
        [
            Field("boot", .uuid, "The identifier of its present boot."),
            Field("isShared", "Whether `folder` is on a file system for several servers, such as NFS. Absent if that is unknown."),
        ])

    package init(boot: String) { self.boot = boot }
}
