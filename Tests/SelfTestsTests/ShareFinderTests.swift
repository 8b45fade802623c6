import Foundation
import Testing

@testable import SelfTests

@Suite("A share that only one server has")
struct ShareFinderTests {
    @Test("the file system tells it from a local folder, also below the mount and through a link")
    func findsShare() async throws {
        let folder = "/tmp/ovm-\(UUID().uuidString.prefix(8))"
        try FileManager.default.createDirectory(atPath: "\(folder)/nas/vms", withIntermediateDirectories: true)
        try FileManager.default.createSymbolicLink(atPath: "\(folder)/link", withDestinationPath: "nas/vms")
        let table = "/dev/sda2 / ext4 rw 0 0\nfiler:/vol \(folder)/nas nfs4 rw 0 0\n"
        try table.write(toFile: "\(folder)/mounts", atomically: true, encoding: .utf8)
        let finder = ShareFinder(mounts: "\(folder)/mounts")

        var answers: [Bool?] = []
        for name in ["nas/vms", "link", ".", "missing"] { answers.append(await finder.isShared("\(folder)/\(name)")) }

        #expect(answers == [true, true, false, nil])
        try FileManager.default.removeItem(atPath: folder)
    }
}
