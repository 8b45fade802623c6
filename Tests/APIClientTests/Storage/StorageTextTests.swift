import APIDocuments
import Testing

@testable import APIClient

@Suite("Storage as text for people")
struct StorageTextTests {
    private static let erase = "\r\u{1B}[K"

    private static func volume(
        _ name: String, kind: String = "disk", status: String = "ready", cause: String? = nil, approved: Bool = false,
        machines: [String] = []
    ) -> VolumeDocument {
        VolumeDocument(
            name: name, id: 7, kind: kind, repository: "OVS", path: "/OVS/disks/\(name).img", sizeMiB: 40_960, status: status, cause: cause,
            approved: approved, machines: machines)
    }

    @Test("disks are listed with their virtual machines; a cause has a column only if there is one")
    func listsDisks() {
        let good = [Self.volume("data", machines: ["web01", "web02"]), Self.volume("old")]
        let bad = good + [Self.volume("broken", status: "failed", cause: "The disk is full.")]

        #expect(
            VolumeText.table(of: good).text == """
                NAME    SIZE  STATUS  REPOSITORY  USED BY
                data  40 GiB  ready   OVS         web01, web02
                old   40 GiB  ready   OVS

                """)
        #expect(VolumeText.table(of: bad).text.contains("CAUSE") && VolumeText.table(of: bad).text.contains("The disk is full."))
    }

    @Test("the message about an unfinished disk is a correct sentence")
    func confirmsUnfinishedDisk() {
        var disk = Self.volume("data")
        disk.status = "creating"
        #expect(VolumeText.sentence(of: disk).hasPrefix("Disk \"data\" is being created ("))
        disk.status = "resizing"
        #expect(VolumeText.sentence(of: disk).hasPrefix("Disk \"data\" is being resized ("))
    }

    @Test("the message after a change does not round the size")
    func confirmsExactSize() {
        var disk = Self.volume("data")
        #expect(VolumeText.sentence(of: disk).contains("(40 GiB in"))
        disk.sizeMiB += 1
        #expect(VolumeText.sentence(of: disk).contains("(40961 MiB in"))
        #expect(VolumeText.properties(of: disk).text(in: TextStyle()).contains("40961 MiB"))
    }

    @Test("ISO files have a column for their approval, and a mixed list has one for the kind")
    func listsImages() {
        let volumes = [Self.volume("debian", kind: "iso", approved: true), Self.volume("win", kind: "iso")]

        let text = VolumeText.table(of: volumes, isMixed: true).text

        #expect(text.contains(#/debian +iso .* yes\n/#) && text.contains(#/win +iso .* no\n/#), "\(text)")
        #expect(VolumeText.deletion(of: volumes[0]) == "ovm iso delete debian")
        #expect(VolumeText.deletion(of: Self.volume("data")) == "ovm disk delete data")
    }

    @Test("after a repository was added, a warning says that only one server sees it")
    func warnsOfLocalStorage() {
        func added(_ servers: [String]) -> String {
            RepositoryText.sentence(
                of: RepositoryDocument(
                    name: "OVS", id: 7, kind: "folder", location: "/OVS", identity: "", status: "ready", capacityMiB: 4_096, freeMiB: 2_048,
                    canClone: true, servers: servers, volumeCount: 0))
        }

        #expect(added(["alpha", "bravo"]) == "Repository \"OVS\" is ready with 2 GiB free. These servers see it: alpha, bravo.")
        #expect(added(["alpha"]).contains("Only server alpha sees it"))
    }

    @Test("a check lists files without a volume, and volumes without a file")
    func checks() {
        let time = APITime(milliseconds: 0)
        let files = [("disks/data.img", "data"), ("disks/old.img", nil)].map { file, volume in
            StoredFileDocument(file: file, bytes: 5_000_000_000, allocatedBytes: 4_096, changedAt: time, volume: volume)
        }
        let volumes = [Self.volume("data"), Self.volume("lost"), Self.volume("new", status: "creating")]

        let found = StorageCheckDocument.Repository("OVS", files: files, volumes: volumes, keepsAll: false)
        let all = StorageCheckDocument.Repository("OVS", files: files, volumes: volumes, keepsAll: true)
        let text = RepositoryText.text(of: StorageCheckDocument(repositories: [found])).text(in: TextStyle())
        let clean = RepositoryText.text(of: StorageCheckDocument(repositories: [.init("OVS", files: [], volumes: [], keepsAll: false)]))

        #expect(found.files.map(\.file) == ["disks/old.img"] && found.missing == ["lost"])
        #expect(all.files.count == 2)
        #expect(text.contains(#/OVS +disks\/old.img +4.7 GiB +4 KiB/#) && text.contains("1 file is unknown to the pool"), "\(text)")
        #expect(text.contains("These disks or ISO files are missing from repository") && text.contains("\": lost."), "\(text)")
        #expect(clean.text(in: TextStyle()) == "No unknown files were found.\n")
    }

    @Test("on a terminal, an upload has one line with its rate and the time that is left")
    func showsUpload() {
        var line = UploadLine("debian", length: 4_294_967_296, isTerminal: true)

        #expect(line.text(of: .sending(0), after: .milliseconds(100)) == nil)
        #expect(
            line.text(of: .sending(1_073_741_824), after: .milliseconds(10_100))
                == "\(Self.erase)debian: 1 GiB of 4 GiB, 25%, 102.4 MiB/s, 30 s left")
        #expect(line.text(of: .sending(1_073_741_825), after: .milliseconds(10_200)) == nil)
        #expect(line.text(of: .completing, after: .seconds(40))?.hasPrefix("\(Self.erase)debian: all bytes have arrived") == true)
        #expect(line.end() == Self.erase)
        #expect(line.end() == nil)
    }

    @Test("otherwise, an upload has a line from time to time; each cause of a longer pause has one")
    func showsUploadInLog() {
        var line = UploadLine("debian", length: 4_294_967_296, isTerminal: false)

        #expect(line.text(of: .sending(0), after: .zero) == nil)
        #expect(line.text(of: .sending(1_000), after: .seconds(29)) == nil)
        #expect(line.text(of: .sending(1_073_741_824), after: .seconds(30))?.hasPrefix("debian: 1 GiB of 4 GiB, 25%, ") == true)
        #expect(line.text(of: .waiting(cause: "No server\u{1B}."), after: .seconds(31)) == nil)
        #expect(line.text(of: .waiting(cause: "No server\u{1B}."), after: .seconds(32)) == "debian: No server?.\n")
        #expect(line.text(of: .waiting(cause: "No server\u{1B}."), after: .seconds(33)) == nil)
        #expect(line.end() == nil)
    }

    @Test(
        "the length of a file is written in the largest unit",
        arguments: [(0, "0 bytes"), (1_023, "1023 bytes"), (1_536, "1.5 KiB"), (1_048_576, "1 MiB"), (1_610_612_736, "1.5 GiB")]
            as [(Int64, String)])
    func writesLengths(_ bytes: Int64, _ text: String) {
        #expect(QuantityText.bytes(bytes) == text)
    }
}
