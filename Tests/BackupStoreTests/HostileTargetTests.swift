import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import BackupStore

@Suite("Addresses, and the answers of a hostile target")
struct HostileTargetTests {
    @Test(
        "an address has one spelling, which restic reads in the same way",
        arguments: [
            ("/mnt//backup/", "/mnt/backup"), ("sftp://u@nas/srv/a", "sftp:u@nas:/srv/a"), ("sftp://u@nas:23/a", "sftp://u@nas:23//a"),
            ("sftp://u@[::1]/a", "sftp://u@[::1]:22//a"), ("s3:https://s3.example.org:9000/b/c/", "s3:https://s3.example.org:9000/b/c"),
        ])
    func spellsAddresses(text: String, usual: String) {
        #expect(BackupAddress(text)?.text == usual)
        #expect(BackupAddress(usual) == BackupAddress(text))
    }

    @Test(
        "an address that could carry an option, a command or a secret is refused",
        arguments: [
            "", "/", "backup", "/a/../b", "/a b", "rclone:x:y", "rest:http://h/", "sftp://-oProxyCommand=x@h/a", "sftp://u@-h/a",
            "sftp:u@h:a",
            "sftp://u:secret@h/a", "sftp://u@h:0/a", "sftp://u@h\n/a", "s3:https://key:secret@h/b", "s3:https://h", "s3:https://h/b?x",
            "s3:h/b",
        ])
    func refusesAddresses(text: String) { #expect(BackupAddress(text) == nil) }

    @Test("a link in a folder target leads no reading, writing or removal elsewhere")
    func followsNoLink() throws {
        let scene = try Scene()
        try scene.shell("mkdir other && printf x | tee other/file >target/data/file && ln -s ../../other target/data/ab")
        let call = StoreCall(settings: BackupStoreSettings(folder: scene.folder), stop: CallStop(), work: try WorkFolder(in: scene.folder))
        let files = FolderFiles(folder: scene.repository, call: call)

        #expect(throws: BackupError.self) { try files.read("data/ab/file", limit: 8) }
        #expect(throws: BackupError.self) { try files.write("data/ab/file", [0x79]) }
        #expect(throws: BackupError.self) { try files.remove("data/ab/file") }

        #expect(try files.read("data/file", limit: 8) == [0x78])
        #expect(try files.read("data/cd/file", limit: 8) == nil)
        #expect(try scene.shell("cat other/* && test ! -e target/data/cd") == "x")
    }

    @Test("only a regular file of a folder target is read")
    func readsNoDevice() throws {
        let scene = try Scene()
        let call = StoreCall(settings: BackupStoreSettings(folder: scene.folder), stop: CallStop(), work: try WorkFolder(in: scene.folder))

        #expect(throws: BackupError.self) { try FolderFiles(folder: "/dev", call: call).read("null", limit: 8) }
    }

    @Test(
        "a manifest with wrong pieces is refused",
        arguments: [
            "[[0,3,1]]", "[[1,1,1],[0,1,1]]", "[[-1,1,1]]", "[[0,0,1]]", "[[0]]", "[[1,9223372036854775807,1]]",
            "[[9223372036854775807,1,1]]",
        ])
    func refusesManifests(pieces: String) throws {
        func manifest(_ pieces: String) throws -> Manifest {
            let text = """
                {"format":1,"kind":"machine","identifier":"","name":"a","labels":{},"time":0,"pieceBytes":4194304,
                 "disks":[{"name":"xvda","bytes":4194305,"pieces":\(pieces)}]}
                """
            return try Manifest(Array(text.utf8))
        }

        #expect(try manifest("[[0,2,1]]").disks[0].dataPieces == 2)
        #expect(throws: BackupError.self) { try manifest(pieces) }
    }

    @Test(
        "a snapshot with wrong tags is no backup",
        arguments: ["sequence=9223372036854775807", "time=-1", "disk.a=-1", "disk..%2F=1", "ovm=%"])
    func ignoresSnapshots(tag: String) throws {
        func count(_ tag: String) throws -> Int {
            let text = """
                [{"id":"\(String(repeating: "a", count: 64))","hostname":"\(Scene.machine)",
                  "tags":["ovm=machine","name=a","sequence=1","time=1","\(tag)"]}]
                """
            return try Catalog(Array(text.utf8)).backups.count
        }

        #expect(try [count("other"), count(tag)] == [1, 0])
    }

    @Test("restic may retry a file with I/O errors for half a minute, and a lost connection is no such error")
    func classifiesReadErrors() {
        func line(_ pause: String, _ cause: String = "read /a: input/output error") -> String {
            "Load(<data/3f2a9c1e00>, 0, 0) returned error, retrying after \(pause): \(cause)"
        }

        #expect(["552.3ms", "19.5s", "20.1s", "1m2s"].map { Faults.lasting(in: line($0))?.kind } == [nil, nil, .damaged, .damaged])
        #expect(Faults.unreadableFile(in: line("1s", "sftp: \"Failure\" (SSH_FX_FAILURE)"))?.digits == "3f2a9c1e00")
        #expect(Faults.unreadableFile(in: line("1s", "connection lost")) == nil)
    }

    @Test("errors and descriptions have no secret and no control character")
    func hidesSecrets() {
        let error = BackupError(.other, "a\u{1B}[2J hush " + String(repeating: "x", count: 999)).hiding(["hush", ""])
        let target = BackupAccess(address: "/a", key: "hush")

        #expect(error.detail.hasPrefix("a [2J *** x") && error.detail.count == 300)
        #expect(!"\(target) \([target]) \(String(reflecting: target))".contains("hush"))
    }
}
