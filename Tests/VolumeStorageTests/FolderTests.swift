import AgentPorts
import Foundation
import Glibc
import PoolModel
import Testing

@testable import VolumeStorage

@Suite("Repositories in folders")
struct FolderTests {
    @Test("a folder gets its identity once, and keeps it")
    func marksFolder() async throws {
        let scene = try await Scene()
        let other = RepositoryPlace(kind: .folder, location: scene.place.location, identity: UniqueIdentifier(high: 7, low: 7))

        #expect(await scene.perform(.prepare(other), attempt(2)) == .done(StorageFindings(identity: Scene.identity)))
        #expect(scene.names("").contains("disks"))
        #expect(await scene.storage.sightings(of: [scene.place, other]).map(\.identity) == [Scene.identity])
    }

    @Test(
        "folders with secrets of the server are refused",
        arguments: ["/", "/etc", "/etc/../etc", "/var/lib", "relative", "/proc/self/cwd/../../etc"])
    func refusesSystemFolders(path: String) async throws {
        let place = RepositoryPlace(kind: .folder, location: path, identity: Scene.identity)

        let result = await Scene.storage().perform(.prepare(place), as: attempt(1), progress: { _ in })

        #expect(result.cause != nil)
    }

    @Test("a new disk has the right size and takes no space, and a repeated task finds its own work")
    func createsDisk() async throws {
        let scene = try await Scene()
        let create = StorageOperation.create(scene.volume("disks/web.img"), size: Mebibytes(64))

        #expect(await scene.perform(create, attempt(5)) == .done(StorageFindings(size: Mebibytes(64))))
        write("data", to: scene.path("disks/web.img"))
        #expect(await scene.perform(create, attempt(5, 2)) == .done(StorageFindings(size: Mebibytes(1))))

        #expect(read(scene.path("disks/web.img")) == "data")
        #expect(scene.names() == [".web.img.json", "web.img"])
    }

    @Test("a file that the pool did not make is never replaced")
    func keepsForeignFile() async throws {
        let scene = try await Scene()
        write("mine", to: scene.path("disks/web.img"))

        let result = await scene.perform(.create(scene.volume("disks/web.img"), size: Mebibytes(1)), attempt(5))

        #expect(result.cause?.contains("already exists") == true)
        #expect(read(scene.path("disks/web.img")) == "mine")
        #expect(scene.names() == ["web.img"])
    }

    @Test("nothing is written to a mount point without its storage")
    func needsMarker() async throws {
        let scene = try await Scene()
        try FileManager.default.removeItem(atPath: scene.path(".ovm-repository"))

        let result = await scene.perform(.create(scene.volume("new/web.img"), size: Mebibytes(1)), attempt(5))

        #expect(result.cause?.contains("Mount the storage") == true)
        #expect(!exists(scene.path("new")))
        #expect(await scene.storage.sightings(of: [scene.place]) == [])
    }

    @Test(
        "no path and no link leads out of the repository",
        arguments: ["../secret", "disks/../../secret", "/secret", "out/secret", "link", ".bin/x", ""])
    func staysInside(file: String) async throws {
        let (scene, outside) = (try await Scene(), try TemporaryFolder())
        write("secret", to: outside.path + "/secret")
        symlink(outside.path, scene.path("out"))
        symlink(outside.path + "/secret", scene.path("link"))
        let volume = scene.volume(file)

        for operation in [
            StorageOperation.copy(scene.volume("disks/copy.img"), from: volume, size: Mebibytes(1)), .adopt(volume),
            .resize(volume, to: Mebibytes(1)), .delete(volume), .create(volume, size: Mebibytes(1)),
        ] {
            let result = await scene.perform(operation, attempt(5))
            #expect(result.cause != nil || result == .done(StorageFindings(isFileKept: true)), "\(operation)")
        }

        #expect(read(outside.path + "/secret") == "secret")
        #expect(try FileManager.default.contentsOfDirectory(atPath: outside.path) == ["secret"])
        #expect(scene.names() == [])
    }

    @Test("a copy has the same content and the same holes, and can be larger")
    func copiesDisk() async throws {
        let scene = try await Scene()
        await scene.perform(.create(scene.volume("disks/old.img"), size: Mebibytes(40)), attempt(5))
        let file = try #require(FileHandle(forUpdatingAtPath: scene.path("disks/old.img")))
        try file.seek(toOffset: 20 << 20)
        try file.write(contentsOf: Data("middle".utf8))
        try file.close()

        let result = await scene.perform(
            .copy(scene.volume("disks/new.img"), from: scene.volume("disks/old.img"), size: Mebibytes(50)), attempt(6))

        #expect(result == .done(StorageFindings(size: Mebibytes(50))))
        let old = try Data(contentsOf: URL(filePath: scene.path("disks/old.img")))
        let new = try Data(contentsOf: URL(filePath: scene.path("disks/new.img")))
        #expect(new.count == 50 << 20 && new.prefix(old.count) == old)
        #expect(status(scene.path("disks/new.img")).st_blocks * 512 < 1 << 20)
    }

    @Test("a copy, a move and a snapshot keep the exact length of a disk")
    func keepsLength() async throws {
        let scene = try await Scene()
        let other = try await Scene()
        let old = scene.volume("disks/old.img")
        let size = Mebibytes(2)
        await scene.perform(.create(old, size: size), attempt(5))
        truncate(old.path, 1_049_088)
        let copies = [scene.volume("disks/a.img"), other.volume("disks/b.img"), scene.volume("disks/c.img")]

        await scene.perform(.copy(copies[0], from: old, size: size), attempt(6))
        await scene.perform(.move(.mirror(copies[1], from: old, size: size)), attempt(7))
        await scene.perform(.snapshot([VolumeClone(copies[2], of: old, size: size, isInUse: false)], freezing: nil), attempt(8))

        for copy in copies { #expect(status(copy.path).st_size == 1_049_088, "\(copy.file)") }
    }

    @Test("a disk that has lost one sector is not copied", arguments: ["made", "adopted", "enlarged"])
    func refusesShortenedDisk(origin: String) async throws {
        let scene = try await Scene()
        var old = scene.volume("disks/old.img")
        await scene.perform(.create(old, size: Mebibytes(2)), attempt(5))
        if origin != "made" {
            truncate(old.path, 1_050_112)
            await scene.perform(.adopt(old), attempt(6))
        }
        if origin == "enlarged" { await scene.perform(.resize(old, to: Mebibytes(3)), attempt(7)) }
        old.size = Mebibytes(origin == "enlarged" ? 3 : 2)

        let sound = await scene.perform(.copy(scene.volume("disks/a.img"), from: old, size: old.size), attempt(8))
        truncate(old.path, status(old.path).st_size - 512)
        let short = await scene.perform(.copy(scene.volume("disks/b.img"), from: old, size: old.size), attempt(9))

        #expect(sound == .done(StorageFindings(size: old.size)))
        #expect("\(short)".contains("has lost data: it ends 512 bytes before"), "\(short)")
    }

    @Test("a backup does not take the lost end of a file for a hole")
    func findsLostPieces() throws {
        let file = try OpenFolder.local("/tmp").makeNameless()
        try file.setLength(1 << 20)

        #expect(try PieceSet(dataOf: file, bytes: 1 << 20, StopSign()).members == [false])
        #expect(throws: StorageStop.shrunk(file.path)) { _ = try PieceSet(dataOf: file, bytes: 9 << 20, StopSign()) }
    }

    @Test("a length that would overflow in a sum is refused")
    func refusesHugeLength() throws {
        let path = "/dev/shm/ovm-length-\(UInt64.random(in: 0...UInt64.max))"
        let file = OpenFile(descriptor: open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600), path: path)
        unlink(path)
        try file.setLength(.max)

        #expect(throws: StorageStop.self) { try file.length() }
    }

    @Test("a disk grows and never shrinks")
    func growsDisk() async throws {
        let scene = try await Scene()
        let volume = scene.volume("disks/web.img")
        await scene.perform(.create(volume, size: Mebibytes(8)), attempt(5))

        #expect(await scene.perform(.resize(volume, to: Mebibytes(16)), attempt(6)) == .done(StorageFindings(size: Mebibytes(16))))
        #expect(await scene.perform(.resize(volume, to: Mebibytes(4)), attempt(7)) == .done(StorageFindings(size: Mebibytes(16))))
    }

    @Test("a file that is there already becomes a volume, and the list of files has it")
    func adoptsFile() async throws {
        let scene = try await Scene()
        try FileManager.default.createDirectory(atPath: scene.path("running_pool/12_web"), withIntermediateDirectories: true)
        write("system", to: scene.path("running_pool/12_web/System.img"))

        #expect(
            await scene.perform(.adopt(scene.volume("running_pool/12_web/System.img")), attempt(5))
                == .done(StorageFindings(size: Mebibytes(1))))
        #expect(await scene.perform(.adopt(scene.volume("running_pool/12_web/none.img")), attempt(6)).cause != nil)
        #expect(try await scene.storage.files(in: scene.place).map(\.file) == ["running_pool/12_web/System.img"])
        #expect(try await scene.storage.files(in: scene.place).map(\.bytes) == [6])
    }

    @Test("a look at foreign files follows no link, reads only small texts, and names what cannot be a volume")
    func surveysForeignFiles() async throws {
        let (scene, outside) = (try await Scene(), try TemporaryFolder())
        write("secret", to: outside.path + "/vm.cfg")
        for name in ["12_web", "13_big"] {
            try FileManager.default.createDirectory(atPath: scene.path("running_pool/\(name)"), withIntermediateDirectories: true)
        }
        write("name = 'web'", to: scene.path("running_pool/12_web/vm.cfg"))
        write(String(repeating: "#", count: 65_537), to: scene.path("running_pool/13_big/vm.cfg"))
        write("", to: scene.path("running_pool/a\nb"))
        symlink(outside.path, scene.path("running_pool/14_out"))
        symlink(outside.path + "/vm.cfg", scene.path("running_pool/12_web/link.cfg"))
        let files = ["12_web/vm.cfg", "12_web/link.cfg", "13_big/vm.cfg", "14_out/vm.cfg", "../.ovm-repository", "none"]

        let survey = try await scene.storage.survey(of: scene.place)
        let texts = try await scene.storage.texts(of: files.map { "running_pool/\($0)" }, in: scene.place)

        #expect(survey.files.map(\.file) == ["running_pool/12_web/vm.cfg", "running_pool/13_big/vm.cfg"])
        let unusable = survey.unusable.map(\.path)
        let faults = survey.unusable.map(\.fault)
        #expect(unusable == ["running_pool/12_web/link.cfg", "running_pool/14_out", "running_pool/a?b"] && !survey.isCut)
        #expect(faults == [.link, .link, .badName])
        #expect(texts == ["running_pool/12_web/vm.cfg": "name = 'web'"])
    }

    @Test("a vm.cfg in UTF-16 has the same text as one in UTF-8")
    func readsWideText() async throws {
        let scene = try await Scene()
        for folder in ["running_pool", "running_pool/web"] { try #require(mkdir(scene.path(folder), 0o755) == 0) }
        let bytes = "\u{FEFF}name = 'B\u{FC}ro'\r\n".utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        try Data(bytes).write(to: URL(filePath: scene.path("running_pool/web/vm.cfg")))

        let texts = try await scene.storage.texts(of: ["running_pool/web/vm.cfg"], in: scene.place)

        #expect(texts == ["running_pool/web/vm.cfg": "name = 'B\u{FC}ro'\n"])
    }

    @Test("the text of an ISO file is its title, and Oracle's list of names may be larger than a vm.cfg")
    func readsNames() async throws {
        let scene = try await Scene()
        try #require(mkdir(scene.path("ISOs"), 0o755) == 0)
        func zeros(_ count: Int) -> String { String(repeating: "\0", count: count) }
        let (title, labels) = ("OL-7.9 Server.x86_64            ", String(repeating: " ", count: 70_000))
        write(zeros(32_768) + "\u{1}CD001" + zeros(34) + title + zeros(2_000), to: scene.path("ISOs/a.iso"))
        write("short", to: scene.path("ISOs/b.iso"))
        write(labels, to: scene.path(".ovsmeta"))

        let texts = try await scene.storage.texts(of: ["ISOs/a.iso", "ISOs/b.iso", ".ovsmeta"], in: scene.place)

        #expect(texts == ["ISOs/a.iso": title, ".ovsmeta": labels])
    }

    @Test("a deleted file is missing; the files of storage that is not mounted are not")
    func findsMissingFiles() async throws {
        let scene = try await Scene()
        await scene.perform(.create(scene.volume("disks/web.img"), size: Mebibytes(1)), attempt(5))
        let files = ["disks/web.img", "disks/lost.img", "running_pool/12_web/System.img"]

        #expect(await scene.storage.missing(among: files, in: scene.place) == Set(files.dropFirst()))
        try FileManager.default.removeItem(atPath: scene.path(".ovm-repository"))
        #expect(await scene.storage.missing(among: files, in: scene.place) == [])
    }

    @Test("a full file name or an impossible size is an error, not a crash")
    func survivesImpossibleNumbers() async throws {
        let scene = try await Scene()

        #expect(await scene.perform(.create(scene.volume("disks/web.img"), size: Mebibytes(.max)), attempt(5)).cause != nil)
        #expect(
            await scene.perform(.create(scene.volume("disks/\(String(repeating: "w", count: 300))"), size: .zero), attempt(6)).cause != nil)
        #expect(scene.names() == [])
    }

    @Test("the survey names the snapshot of a foreign disk")
    func findsSnapshot() async throws {
        let scene = try await Scene()
        write("old", to: scene.path("disks/db-flat.vmdk"))
        write("# Disk DescriptorFile\nparentFileNameHint=\"db.vmdk\"\n", to: scene.path("disks/later.vmdk"))

        let survey = try await scene.storage.survey(of: scene.place)

        #expect(survey.files.compactMap(\.snapshot) == ["disks/later.vmdk"])
    }
}

@Suite("The bin")
struct BinTests {
    @Test("a deleted disk stays in the bin, and a repeated task changes nothing")
    func movesToBin() async throws {
        let scene = try await Scene()
        let volume = scene.volume("disks/web.img")
        await scene.perform(.create(volume, size: Mebibytes(1)), attempt(5))

        #expect(await scene.perform(.delete(volume), attempt(6)) == .done(StorageFindings()))
        #expect(await scene.perform(.delete(volume), attempt(6, 2)) == .done(StorageFindings()))

        #expect(scene.names() == [])
        #expect(scene.names(".bin") == ["7-1-web", "7-1-web.json"])
    }

    @Test("an old task leaves a newer disk with the same name alone")
    func keepsNewerDisk() async throws {
        let scene = try await Scene()
        let volume = scene.volume("disks/web.img")
        await scene.perform(.create(scene.volume("disks/web.img", number: 2), size: Mebibytes(1)), attempt(9))
        #expect(await scene.perform(.delete(volume), attempt(6)) == .done(StorageFindings(isFileKept: true)))
        #expect(await scene.perform(.resize(volume, to: Mebibytes(2)), attempt(7)).cause != nil)

        #expect(status(scene.path("disks/web.img")).st_size == 1 << 20)
    }

    @Test("the bin is emptied when its time is over")
    func emptiesBin() async throws {
        let scene = try await Scene { $0.binTime = .zero }
        let volume = scene.volume("disks/web.img")
        await scene.perform(.create(volume, size: Mebibytes(1)), attempt(5))
        await scene.perform(.delete(volume), attempt(6))

        try scene.storage.engine(for: scene.place).expire()

        #expect(scene.names(".bin") == [])
    }
}
