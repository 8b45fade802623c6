/// The limits for the clients of the query port.
package enum APILimits {
    /// The bytes of a request's body.
    package static let bodyBytes = 1_048_576
    /// The bytes of the body of a join. Its sender is still unknown.
    package static let joinBodyBytes = 65_536
    /// The bytes of a vm.cfg.
    package static let configurationBytes = 65_536
    /// The bytes of a tag's value.
    package static let tagValueBytes = 1_024
    /// The tags of a machine that does not exist yet, in a request for its placement.
    package static let explainedTags = 64
    /// The named machines that break a rule, for each server.
    package static let namedBreaches = 16
    /// The bytes of the header `Ovm-Reason`.
    package static let reasonBytes = 256
    /// The bytes of a request's path with its query.
    package static let pathBytes = 4_096
    /// The bytes of all header fields together, and of each field.
    package static let headerBytes = 16_384
    package static let headerFields = 64
    /// The time limit for a request's head. It starts with the connection or with the first byte of the head.
    package static let headTimeout = Duration.seconds(10)
    /// The time limit for a request's body.
    package static let bodyTimeout = Duration.seconds(30)
    /// The bytes of a body that a connection reads before the route asks for them.
    package static let unreadBodyBytes = 65_536
    /// The bytes of an upload that are stored together. Each upload needs up to six times this much memory.
    package static let uploadPartBytes = 1_048_576
    /// The time limit for each such part. A slower connection is closed, and the client can resume.
    package static let uploadPartTimeout = Duration.seconds(120)
    /// The simultaneous requests that send parts of files: all, and those of one principal.
    package static let uploads = 32
    package static let uploadsOfPrincipal = 8
    /// A request for an upload that this server has not prepared yet looks this often, with these pauses.
    package static let uploadLooks = 200
    package static let uploadPause = Duration.milliseconds(25)
    /// The time that a client may leave an answer unread after the buffers are full.
    package static let readTimeout = Duration.seconds(20)
    /// The time after which the server ends the connection of a thumbnail.
    package static let thumbnailLifetime = Duration.seconds(15)
    /// The time that a connection may be idle.
    package static let idleTimeout = Duration.seconds(60)
    /// The simultaneous connections. Further ones are closed at once.
    package static let connections = 1_024
    /// The simultaneous connections from one address, or from one IPv6 network of 64 bits.
    package static let connectionsOfAddress = 128
    /// The simultaneous connections without a request of a known caller.
    package static let strangers = 256
    /// The connections that new connections from one address may replace: per second in the long run, and in a burst.
    package static let displacementsPerSecond = 4
    package static let displacementBurst = 8
    /// The requests per second that one principal may send in the long run, unless agent.json has another value. A burst may have twice as
    /// many.
    package static let requestsPerSecond = 1_000
    package static let requestBurst = 2 * requestsPerSecond
    /// The changes of an account below the role manager, without those of tags: per second in the long run, and in a burst. A large
    /// change counts as one more for each `changeCostBytes`.
    package static let changesPerSecond = 10
    package static let changeBurst = 500
    package static let changeCostBytes = 4_096
    /// The time after a refused write in which the writes of such an account are tried on a copy of the state first.
    package static let rehearsalTime = Duration.seconds(60)

    /// The requests of one address without a known credential: per second in the long run, and in a burst.
    package static let failuresPerSecond = 10
    package static let failureBurst = 100
    /// The number of such requests that one request for the OpenAPI document counts as. The document is long: a hundred requests at once
    /// delay all writes by a tenth of a second.
    package static let descriptionCost = 5
    /// The files of the web UI that one address may read: per second in the long run, and in a burst. One visit needs about 60. A large
    /// file counts as one more for each `pageCostBytes`.
    package static let pagesPerSecond = 200
    package static let pageBurst = 1_000
    package static let pageCostBytes = 16_384
    /// The records of tag changes of one account, and of wrong credentials from one address, that the audit log gets in each period.
    package static let auditLines = 10
    /// The accounts and addresses whose records are counted in a period. Together they write fewer lines than journald accepts.
    package static let auditSources = 100
    package static let auditPeriod = Duration.seconds(10)
    /// The bytes of a value in the audit log, before they are escaped.
    package static let auditValueBytes = 256
    /// The bytes of the body of a login. Its sender is still unknown.
    package static let loginBodyBytes = 16_384
    /// The requests that may wait for the hash of a password.
    package static let waitingPasswords = 8
    /// The wrong passwords of one address: at once, and the pause for each further one.
    package static let guessesOfAddress = 10
    package static let guessPauseOfAddress = Duration.seconds(10)
    /// The wrong passwords for one name, from all addresses together.
    package static let guessesOfName = 60
    package static let guessPauseOfName = Duration.seconds(2)
    /// The wrong codes of a second factor that one server takes for an account at once, and the time until it takes one more.
    package static let codeGuesses = 10
    package static let codeGuessPause = Duration.seconds(900)
    /// The greatest limits of a group.
    package static let groupMemoryMiB = 1 << 30
    package static let groupVirtualCPUs = 1 << 20
    package static let groupDiskMiB = 1 << 40
    /// The lifetime of a session after a login.
    package static let sessionLifetime = Duration.seconds(43_200)
    /// The principals and the addresses whose requests are counted at the same time.
    package static let payers = 4_096
    package static let addresses = 4_096
    /// The simultaneous event streams: all, and those of one principal.
    package static let eventStreams = 64
    package static let eventStreamsOfPrincipal = 32
    /// The same for streams of changes, of which each browser has one.
    package static let watches = 512
    package static let watchesOfPrincipal = 64
    /// The simultaneous requests for the load over time. Each one reads files.
    package static let usageRequests = 64
    package static let usageRequestsOfPrincipal = 16
    /// The time that a seat is reserved for an accepted stream that has not started.
    package static let eventStreamBeginning = Duration.seconds(10)
    /// The seconds after which a client without a seat may try again.
    package static let eventStreamRetrySeconds = 30
    /// The simultaneous consoles: all, and those of one principal.
    package static let consoles = 64
    package static let consolesOfPrincipal = 32
    /// The bytes of the end of a console's log in one answer.
    package static let consoleLogBytes = 65_536
    /// The pause between two checks of a console's user after changes of the pool's state.
    package static let consoleReview = Duration.milliseconds(100)
    /// The elements of a list in one answer.
    package static let listElements = 1_000
    /// The disks and the interfaces that a request without a vm.cfg can have.
    package static let draftDisks = 15
    package static let draftInterfaces = 8
    /// The highest number at the end of a volume's name that the server chooses.
    package static let volumeNumbers = 1_000
    /// The files of a repository in one answer. Each answer needs a look at all files.
    package static let filesOfRepository = 10_000
    /// The objects of a foreign repository that one request adopts, and the time after which it begins no other one.
    package static let adoptedObjects = 200
    package static let adoptionTime = Duration.seconds(4)
    /// The requests that read a file of a backup at once. Each one runs restic, which loads the index of the target.
    package static let backupReads = 6
    package static let backupReadsOfPrincipal = 2
    /// The same for the folders and files of guests. Long downloads must not keep restores from beginning.
    package static let backupFileReads = 4
    /// The elements of the pool's state in one answer, and their approximate bytes.
    package static let stateElements = 10_000
    package static let stateBytes = 4 * 1_024 * 1_024
    /// The events in one answer or in one step of a stream.
    package static let eventsAtOnce = 1_000
    /// The bytes of the words of a search in the events.
    package static let searchBytes = 200
    /// The virtual machines that are named in the document of their server.
    package static let machinesOfServer = 1_000
    /// The virtual machines with their own metrics. More would cost a monitoring system too much.
    package static let machinesOfMetrics = 1_000
    /// The disks and interfaces with their own metrics, for all virtual machines together.
    package static let devicesOfMetrics = 4_096
    /// The changed objects in one answer.
    package static let objectsOfDiff = 1_000
    /// The log entries that are named for each changed object.
    package static let entriesOfDiff = 100
    /// The characters of a changed field.
    package static let fieldCharacters = 1_024
    /// The time after which an idle event stream sends a sign of life.
    package static let eventStreamPulse = Duration.seconds(15)
    /// Shorter answers are never compressed. They fit into a few packets anyway.
    package static let compressedBytes = 4_096
    /// The longest time that `GET /v1/tasks/{id}?wait=true` waits for the end of the task. After it, the client gets the newest progress.
    package static let taskWait = Duration.seconds(1)
    /// The longest time that an answer waits until the servers have carried out a change that has no task, such as a new network.
    package static let settleTimeout: Duration = .seconds(60)
    /// The time in which the changes for one message of `GET /v1/watch` are collected.
    package static let watchBatch = Duration.milliseconds(75)
    /// The pause between two looks at facts that are in no log entry, such as the loss of the master.
    package static let watchBeat = Duration.milliseconds(250)
    /// The pause between two looks at documents that change with other objects.
    package static let watchReview = Duration.milliseconds(500)
    /// The time after which a message is sent although nothing has changed. Clients expect one every two seconds.
    package static let watchPulse = Duration.milliseconds(1_500)
    /// The events since a client's last look that may be read. Older clients read the lists again.
    package static let watchEvents = 5_000
    /// The greatest difference between the clocks of a joining server and this server.
    package static let clockDifference = Duration.seconds(30)
    /// The greatest age of this server's state at which the server is ready without asking the master.
    package static let readyAge = Duration.seconds(2)
    /// The time limit for asking the master.
    package static let readyTimeout = Duration.seconds(1)
    /// The seconds after which a client may try again if there was no master.
    package static let retryAfterSeconds = 1
}
