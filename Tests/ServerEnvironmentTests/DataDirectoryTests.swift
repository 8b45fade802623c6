import Foundation
import Testing

@testable import ServerEnvironment

@Suite("the data directory")
struct DataDirectoryTests {
    @Test("only the owner can access a new directory, and creating it again changes nothing")
    func creates() throws {
        try withDirectory { (directory) throws in
            try directory.create()

            #expect([directory.path, directory.certificateFolder, directory.operatorFolder].map(mode(of:)) == [0o700, 0o700, 0o700])
            #expect(!directory.isFounded)
        }
    }

    @Test("the database of an interrupted join is unfinished, and any other one belongs to a pool")
    func tellsUnfinishedDatabases() throws {
        try withDirectory { (directory) throws in
            try directory.write([1], to: directory.databaseFile)
            #expect(directory.isFounded)

            try directory.write([1], to: directory.joiningFile)
            #expect(!directory.isFounded)
            try directory.removeUnfinishedDatabase()
            #expect(!FileManager.default.fileExists(atPath: directory.databaseFile))

            try directory.write([1], to: directory.databaseFile)
            directory.endJoining()
            #expect(directory.isFounded)
        }
    }

    @Test("a relative path becomes absolute, and a slash at its end is removed")
    func normalizesPath() {
        let working = FileManager.default.currentDirectoryPath

        #expect(DataDirectory("/var/lib/ovm/").path == "/var/lib/ovm")
        #expect(DataDirectory("here").path == "\(working)/here")
    }

    @Test("a directory that others can access is refused and not repaired", arguments: [0o701, 0o750, 0o770] as [mode_t])
    func refusesOpenDirectory(given: mode_t) throws {
        try withDirectory { (directory) throws in
            #expect(chmod(directory.path, given) == 0)

            let error = refusal { () throws(EnvironmentError) in try directory.requirePrivacy() }

            #expect(
                error?.message == """
                    \(directory.path) contains secrets and must be private, but other users can access it (mode \(String(given, radix: 8))). \
                    Run `chmod go= \(directory.path)`, then try again.
                    """)
            #expect(mode(of: directory.path) == UInt32(given))
        }
    }

    @Test("a link or a file in place of the directory is refused")
    func refusesOthers() throws {
        try withFolder { (folder) throws in
            let link = DataDirectory("\(folder)/link")
            #expect(symlink(folder, link.path) == 0)
            let file = DataDirectory("\(folder)/file")
            #expect(FileManager.default.createFile(atPath: file.path, contents: nil))
            let absent = DataDirectory("\(folder)/absent")

            let errors = [link, file, absent].map { directory in
                refusal { () throws(EnvironmentError) in try directory.requirePrivacy() }?.message
            }

            #expect(errors[0] == "This server cannot use \(link.path), because it is not a directory.")
            #expect(errors[1] == "This server cannot use \(file.path), because it is not a directory.")
            #expect(errors[2] == "This server cannot access \(absent.path): No such file or directory. Check the path, then try again.")
        }
    }

    @Test("only one process at a time can lock the directory")
    func locks() throws {
        try withDirectory { (directory) throws in
            func second() -> EnvironmentError? {
                refusal { () throws(EnvironmentError) in withExtendedLifetime(try directory.lock()) {} }
            }
            let first = try directory.lock()

            let during = withExtendedLifetime(first) { second() }

            #expect(during == .inUse(path: directory.path))
            #expect(
                during?.message == """
                    An agent already uses the data directory \(directory.path). Stop that agent first, or choose another data directory.
                    """)
        }
    }

    @Test("a released lock can be taken again")
    func locksAgain() throws {
        try withDirectory { (directory) throws in
            withExtendedLifetime(try directory.lock()) {}

            let error = refusal { () throws(EnvironmentError) in withExtendedLifetime(try directory.lock()) {} }

            #expect(error == nil)
        }
    }

    @Test("only the owner can access a new file; a file is replaced completely, and no temporary file is left")
    func writes() throws {
        try withDirectory { (directory) throws in
            let file = "\(directory.path)/value"

            try directory.write([1, 2, 3], to: file)
            try directory.write([4], to: file)

            #expect(try directory.read(file, limit: 1) == [4])
            #expect(mode(of: file) == 0o600)
            #expect(try names(in: directory.path) == ["certificates", "operator", "value"])
        }
    }

    @Test("a failed write leaves the old file and reports the reason")
    func keepsOld() throws {
        try withDirectory { (directory) throws in
            let taken = directory.certificateFolder

            let error = refusal { () throws(EnvironmentError) in try directory.write([1], to: taken) }

            #expect(error?.message == "This server cannot write \(taken): Is a directory.")
            #expect(try names(in: directory.path) == ["certificates", "operator"])
        }
    }

    @Test("a file that others can read, a link, a pipe and a long file are refused")
    func refusesFiles() throws {
        try withDirectory { (directory) throws in
            let paths = ["open", "link", "pipe", "long"].map { "\(directory.path)/\($0)" }
            for path in [paths[0], paths[3]] { try directory.write([1, 2, 3], to: path) }
            #expect(chmod(paths[0], 0o640) == 0 && symlink(paths[3], paths[1]) == 0 && mkfifo(paths[2], 0o600) == 0)

            let errors = paths.map { path in
                refusal { () throws(EnvironmentError) in _ = try directory.read(path, limit: path == paths[3] ? 2 : 3) }
            }

            #expect(errors[0]?.message.hasPrefix("\(paths[0]) contains secrets") == true)
            #expect(errors[0]?.message.contains("(mode 640)") == true)
            #expect(errors[1] == .system(operation: "read", path: paths[1], code: ELOOP))
            #expect(errors[2] == .refused(operation: "read", path: paths[2], reason: "it is not a file"))
            #expect(errors[3] == .refused(operation: "read", path: paths[3], reason: "the file is larger than 2 bytes"))
        }
    }

    @Test("what belongs to another user is refused", .enabled(if: geteuid() == 0, "only root can give a file away"))
    func refusesStrangers() throws {
        try withDirectory { (directory) throws in
            let file = "\(directory.path)/value"
            try directory.write([1], to: file)
            #expect(chown(file, 12_345, 12_345) == 0)

            let ofFile = refusal { () throws(EnvironmentError) in _ = try directory.read(file, limit: 1) }
            #expect(chown(directory.path, 12_345, 12_345) == 0)
            let ofFolder = refusal { () throws(EnvironmentError) in try directory.requirePrivacy() }

            #expect(ofFile == .notOwned(path: file))
            #expect(
                ofFolder?.message == "\(directory.path) belongs to another user. Run ovm as that user, or change the owner with `chown`.")
        }
    }
}
