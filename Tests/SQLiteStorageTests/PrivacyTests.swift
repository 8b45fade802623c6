import AgentPorts
import Foundation
import PoolModel
import RaftCore
import SQLiteStorage
import Testing

@Suite("Access to the database")
struct PrivacyTests {
    private func refusal(_ work: () throws -> SQLitePoolStorage) -> LogStoreError? {
        do {
            try work().close()
            return nil
        } catch {
            return error as? LogStoreError
        }
    }

    private func mode(_ path: String) throws -> Int {
        let attributes = try FileManager.default.attributesOfItem(atPath: path)
        return try #require((attributes[.posixPermissions] as? NSNumber)?.intValue)
    }

    @Test("only the owner can access the files, with any umask, and no temporary file is left")
    func makesPrivateFiles() throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()
        defer { storage.close() }
        _ = storage.perform([RaftWrite(sequence: 1, entries: [entry(1, term: 0)])])

        let names = try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()

        #expect(names == ["pool.sqlite", "pool.sqlite-wal"])
        for name in names { #expect(try mode(folder.path + "/" + name) == 0o600) }
    }

    @Test("files that others can access are refused", arguments: ["", "/pool.sqlite", "/pool.sqlite-wal"], [0o640, 0o604, 0o610])
    func refusesOpenFiles(name: String, mode: Int) throws {
        let folder = try TemporaryFolder()
        try folder.create().close()
        let path = folder.path + name
        let widened = name.isEmpty ? mode | 0o700 : mode
        try FileManager.default.setAttributes([.posixPermissions: widened], ofItemAtPath: path)

        let remedy = name.isEmpty ? "chmod 700" : "chmod 600"
        let reason = "\(path) has mode \(String(widened, radix: 8)), so other users can access it. Run `\(remedy) \(path)`."
        #expect(refusal { try folder.open() } == .cannotOpen(path: folder.database, reason: reason))
    }

    @Test("opening a missing database does not create it")
    func refusesMissing() throws {
        let folder = try TemporaryFolder()

        let reason = """
            The file does not exist. If the pool has other servers, remove this server from the pool, then join it again with a new data \
            directory.
            """
        #expect(refusal { try folder.open() } == .cannotOpen(path: folder.database, reason: reason))
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == [])
    }

    @Test("creating a database never replaces an existing one, nor parts of one", arguments: ["pool.sqlite", "pool.sqlite-wal"])
    func refusesToReplace(name: String) throws {
        let folder = try TemporaryFolder()
        try Data("remains".utf8).write(to: URL(fileURLWithPath: folder.path + "/" + name))

        let reason = "Files of an earlier pool are in the way. Move \(folder.database)* out of the data directory, then try again."
        #expect(refusal { try folder.create() } == .cannotOpen(path: folder.database, reason: reason))
        #expect(FileManager.default.contents(atPath: folder.path + "/" + name) == Data("remains".utf8))
    }

    @Test("after a crash during the creation, the creation starts again")
    func replacesDraft() throws {
        let folder = try TemporaryFolder()
        for name in ["pool.sqlite.new", "pool.sqlite.new-wal", "pool.sqlite.new-journal"] {
            try Data("half".utf8).write(to: URL(fileURLWithPath: folder.path + "/" + name))
        }

        try folder.create().close()

        #expect(try folder.reopened() == StoredContent())
    }

    @Test("a second connection of the same process is refused")
    func refusesSecondConnection() throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()
        defer { storage.close() }

        #expect(refusal { try folder.open() } == .inUse(path: folder.database))
        #expect(storage.perform([RaftWrite(sequence: 1, entries: [entry(1, term: 0)])]).acknowledged == [1])
        #expect(refusal { try folder.open() } == .inUse(path: folder.database))
    }

    @Test("another process is refused, before the first read and after writing")
    func refusesSecondProcess() async throws {
        let folder = try TemporaryFolder()
        let path = folder.database
        let storage = try folder.create()
        defer { storage.close() }
        _ = try storage.load()
        _ = storage.perform([RaftWrite(sequence: 1, entries: [entry(1, term: 0)])])

        await #expect(processExitsWith: .exitCode(42)) { [path = path as String] in
            do {
                try SQLitePoolStorage(path: path, coding: SimpleEntryCoding()).close()
            } catch {
                exit(error as? LogStoreError == .inUse(path: path) ? 42 : 43)
            }
        }
    }

    @Test("a closed database can be opened again")
    func opensAgain() throws {
        let folder = try TemporaryFolder()
        try folder.create().close()

        #expect(refusal { try folder.open() } == nil)
    }
}
