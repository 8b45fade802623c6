import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import VolumeStorage

@Suite("A LUN that servers share", .serialized, .enabled(if: SmallXFS.blockedReason == nil, "\(SmallXFS.blockedReason ?? "")"))
struct SANTests {
    private let san: SANFixture
    private let first: SANEngine
    private let second: SANEngine

    init() throws {
        let san = try SANFixture()
        self.san = san
        first = san.engine()
        second = san.engine(server: 2)
    }

    private func volume(_ file: String) -> VolumePlace { VolumePlace(repository: san.place, file: file, label: label(1)) }

    private func prepare(with files: String...) throws {
        _ = try first.prepare(as: attempt(1))
        for file in files {
            _ = try first.draftPath(file, as: attempt(2), bytes: 1)
            _ = try first.publish(volume(file), as: attempt(2), size: .zero, digest: nil, StopSign())
        }
    }

    @Test("a LUN with a foreign signature stays as it is")
    func refusesSignature() throws {
        try SANProgram(path: "/sbin/mkswap", debianPackage: "util-linux").output([san.lun.path], to: "format the LUN")
        let before = try san.lun.read(limit: 8_192)

        #expect(throws: StorageStop.self) { try first.prepare(as: attempt(1)) }
        #expect(try san.lun.read(limit: 8_192) == before)
    }

    @Test("a look needs LVM only after a change of the metadata")
    func looksWithoutLVM() throws {
        try prepare(with: "web")
        var settings = second.settings
        settings.lvm = "/nonexistent"
        let withoutLVM = SANEngine(place: san.place, pool: second.pool, settings: settings, lock: second.lock, cache: second.cache)
        let before = try second.look()

        let unchanged = try withoutLVM.look()
        try san.putForeign("other", bytes: 4 << 20)

        #expect(before != nil && unchanged == before)
        #expect(throws: StorageStop.self) { try withoutLVM.look() }
        #expect(try second.look() != before)
    }

    @Test("a volume has only cleared extents, and another server follows its growth and its end")
    func growsByClearedExtents() throws {
        try prepare(with: "web", "neighbour")
        try second.activate("web", for: .start)

        _ = try first.grow(volume("web"), to: Mebibytes(12), as: attempt(3))
        _ = try second.look()

        #expect(second.settings.lunMapper?.sizes().values.max() == Int64(12 << 20))
        #expect(try first.open("web").read(limit: 4) == [0, 0, 0, 0])
        let uncleared = Set(san.mapper.mapped.values.joined()).subtracting(san.mapper.cleared)
        #expect(uncleared.isEmpty)
        _ = try first.delete(volume("web"), as: attempt(4))
        _ = try second.look()
        #expect(try second.activeFiles() == [])
    }

    @Test("the draft of a silent server cannot be published, and keeps its extents until that server frees them")
    func keepsExtentsOfLateWriter() throws {
        try prepare()
        _ = try first.draftPath("web", as: attempt(2, 1), bytes: 1)

        _ = try second.begin(volume("web"), as: attempt(2, 2))
        try second.expire()

        #expect(try second.ownGroup().drafts.count == 1)
        #expect(throws: StorageStop.cancelled) { try first.publish(volume("web"), as: attempt(2, 1), size: .zero, digest: nil, StopSign()) }
        try first.expire()
        #expect(try second.ownGroup().drafts.count == 0)
    }

    @Test("an agent that dies amid an activation leaves no device of a deleted volume", arguments: [false, true])
    func survivesActivation(isMapped: Bool) throws {
        try prepare(with: "web")
        try first.activate("web", for: .start)
        let link = "\(first.settings.devices)/ovm/\(san.place.location)/web"
        let device = URL(filePath: try FileManager.default.destinationOfSymbolicLink(atPath: link)).lastPathComponent
        // A link without its device is the state amid an activation, and amid a deactivation.
        if !isMapped { try #require(san.mapper.remove(device)) }
        _ = try second.delete(volume("web"), as: attempt(3))

        let next = san.engine()
        _ = try next.look()

        #expect(throws: StorageStop.self) { try next.activate("web", for: .start) }
        #expect(san.mapper.mapped[device] == nil)
        for file in try next.activeFiles() { try next.deactivate(file) }
        #expect(!exists(link))
    }

    @Test("neither an old draft nor the copy of a failed move loses its extents while its maker may write")
    func keepsExtentsOfCopy() throws {
        try prepare(with: "copy")
        _ = try first.draftPath("slow", as: attempt(3), bytes: 1)
        let free = try first.ownGroup().freeBytes

        try second.expire(at: PoolTime(ofFile: Int64(Date().timeIntervalSince1970) + 700_000))
        #expect(try second.deleteCopy(volume("copy"), as: attempt(4)))
        try second.purge(volume("copy").binEntry)
        try second.expire()

        #expect(try second.missing(among: ["copy"]) == ["copy"])
        #expect(try second.ownGroup().freeBytes == free)
        try first.expire()
        #expect(try second.ownGroup().drafts.count == 0)
    }

    @Test("a failed restore leaves the disk in the bin")
    func keepsBinAfterFailure() throws {
        try prepare(with: "web")
        _ = try first.delete(volume("web"), as: attempt(3))

        try first.makeDraft("back", as: attempt(4), restoring: "7-1-web")
        try first.discard("back", as: attempt(4))

        #expect(try first.bin().count == 1)
    }

    @Test("nothing changes without the lock, and a former agent's lock ends only after its program")
    func waitsForFormerProgram() async throws {
        try await san.locks.acquire(san.place.location)
        #expect(throws: StorageStop.self) { try second.prepare(as: attempt(1)) }

        let file = LockFile(folder: first.settings.runFolder, name: "san-\(san.place.location)")
        try file.holding { (_) throws(StorageStop) in first.lock.releaseIfUnused() }
        #expect(await san.locks.held() == [san.place.location])
        first.lock.releaseIfUnused()
        #expect(await san.locks.held() == [])
    }
}

@Suite("The texts of a SAN's programs")
struct SANTextTests {
    @Test("a failed path does not count")
    func countsPaths() {
        let status = "0 1048576 multipath 2 1 0 0 2 1 E 0 1 2 8:0 F 1 0 1 A 0 1 2 8:16 A 0 0 1 \n"
        #expect(MultipathMap.workingPaths(in: status) == ["8:16"])
    }

    @Test("a scan waits for the disk of each LUN, but not for a controller", arguments: ["0", "12"])
    func waitsForDisks(type: String) throws {
        let folder = try TemporaryFolder()
        let unit = folder.path + "/device/target0:0:0/0:0:0:1"
        var settings = VolumeStorageSettings()
        settings.system = folder.path
        let session = ISCSISession(number: 1, target: "", portal: ISCSIPortal("a"), interface: "", isLoggedIn: true, folder: folder.path)
        try OpenFolder.making(unit, mode: 0o700).write(Array(type.utf8), to: "type")

        #expect(session.lacksDisk(settings) == (type == "0"))
        for path in [unit + "/block/sda", folder.path + "/block/sda/bdi"] { _ = try OpenFolder.making(path, mode: 0o700) }
        #expect(!session.lacksDisk(settings))
        withExtendedLifetime(folder) {}
    }

    @Test("a table joins the parts of a volume in their order")
    func makesTable() {
        #expect(KernelLUNMapper.table(of: [4_096..<5_120, 512..<1_024], on: "254:0") == "0 2 linear 254:0 8\n2 1 linear 254:0 1\n")
    }

    @Test("an array cannot name a target like a path or an option")
    func checksTargets() {
        #expect(ISCSIInitiator.targets(in: "a:1,1 iqn.t:a\nb:1,1 iqn.t:a\na:1,1 iqn/../x\na:1,1 -o\n") == ["iqn.t:a"])
    }

    @Test("a portal has the usual port unless it names one")
    func readsPortals() {
        let texts = ["10.0.0.1", "san1:99", "[fd00::1]", "[fd00::1]:99"].map { ISCSIPortal($0).text }
        #expect(texts == ["10.0.0.1:3260", "san1:99", "[fd00::1]:3260", "[fd00::1]:99"])
    }
}
