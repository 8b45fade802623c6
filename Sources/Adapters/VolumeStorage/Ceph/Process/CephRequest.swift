import FoundationEssentials

/// One call of the agent to a client process. Each case names its answer, unless that is empty.
enum CephRequest: Codable, Sendable {
    /// The first request of a process.
    case logIn(user: String, pool: String, options: [String: String])
    /// Waits for the newest map of the cluster, which has the blocklist.
    case fetchMap
    /// A command for the monitors, as JSON. Answer: its output.
    case command(json: String)
    /// Answer: the JSON of `ceph df detail`. Fails if the pool is missing.
    case space
    /// Answer: `[String]`.
    case names
    /// Answer: `[CephImages.Row]`.
    case rows
    /// Answer: `CephImages.Image`, also for an image in Ceph's trash.
    case ancestor(pool: String, id: String)
    /// The name is `IMAGE` or `IMAGE@SNAPSHOT`.
    case image(name: String, call: ImageCall)
    case object(name: String, call: ObjectCall)

    enum ImageCall: Codable, Sendable {
        /// Answer: `CephImages.Image`.
        case describe
        /// Answer: `[Int64]`, with one number.
        case allocatedBytes
        /// Answer: `[String]`.
        case snapshots
        /// Answer: `[String]`, the addresses of the clients that have the image open. The newest one is the last.
        case watchers
        /// Answer: `[CephImages.Extent]`, exact to a piece of `PieceSet`.
        case changes(base: String?)
        case create(bytes: UInt64)
        case clone(name: String)
        case flatten
        case grow(bytes: UInt64)
        case rename(name: String)
        case remove
        case takeSnapshot
        case renameSnapshot(name: String)
        case removeSnapshot
    }

    enum ObjectCall: Codable, Sendable {
        /// Answer: the content.
        case read
        case replace(bytes: Data)
        case append(bytes: Data)
        case delete
        /// Answer: `[String: Data]`, the entries whose keys begin with the prefix.
        case table(prefix: String)
        case setKey(key: String, bytes: Data)
        case removeKey(key: String)
    }
}
