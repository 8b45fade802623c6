internal import AgentPorts

/// The numbered schemas of the pool database. `user_version` has the number.
enum StorageSchema {
    /// The newest schema that this agent supports.
    static let version = migrations.count
    /// The identification of our files (`PRAGMA application_id`): "OVMD".
    private static let applicationID = 0x4F56_4D44
    /// "OVMP": the builds before 0.1.0 have used the same numbers for other data formats.
    private static let unreleasedID = 0x4F56_4D50

    /// `migrations[n]` converts schema n to schema n + 1. Never change a released one.
    private static let migrations: [String] = [
        """
        CREATE TABLE log (log_index INTEGER PRIMARY KEY, term INTEGER NOT NULL, bytes BLOB NOT NULL, checksum INTEGER NOT NULL);
        CREATE TABLE snapshot (log_index INTEGER PRIMARY KEY, term INTEGER NOT NULL, \
        configuration BLOB NOT NULL, data BLOB NOT NULL, checksum INTEGER NOT NULL);
        CREATE TABLE state (id INTEGER PRIMARY KEY CHECK (id = 1), term INTEGER NOT NULL, voted_for INTEGER, \
        snapshot_index INTEGER, last_index INTEGER NOT NULL, past_index INTEGER NOT NULL, checksum INTEGER NOT NULL);
        """
    ]

    /// Makes the tables in a new, empty database.
    static func create(in database: SQLiteDatabase) throws {
        try database.execute("PRAGMA application_id = \(applicationID)")
        try migrate(database, from: 0)
    }

    /// Refuses a database that is not ours or too new. Updates an older schema.
    static func bringUpToDate(_ database: SQLiteDatabase, path: String) throws {
        let found = try number("user_version", of: database)
        let mark = try number("application_id", of: database)
        guard mark != unreleasedID else {
            throw LogStoreError.cannotOpen(
                path: path,
                reason: """
                    A development build before ovm 0.1.0 has written it, and no release reads that format. \
                    Move the data directory aside, then set up a new pool or join one.
                    """)
        }
        guard mark == applicationID, found > 0 else { throw LogStoreError.damaged(path: path, row: "header") }
        guard found <= version else { throw LogStoreError.schemaTooNew(found: found, supported: version) }
        try migrate(database, from: found)
    }

    private static func number(_ setting: String, of database: SQLiteDatabase) throws -> Int {
        try database.texts("PRAGMA \(setting)").first.flatMap { Int($0) } ?? 0
    }

    private static func migrate(_ database: SQLiteDatabase, from found: Int) throws {
        for number in found..<version {
            // One transaction changes the tables and the number, so a crash cannot separate them.
            try database.inTransaction {
                try database.execute(migrations[number])
                try database.execute("PRAGMA user_version = \(number + 1)")
            }
        }
    }
}
