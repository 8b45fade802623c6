import Foundation
import Testing
import XenAdapter

@Suite("Storage that is released to users, on a server") struct ReleasedStorageTests {
    /// Calls `body` with a new folder that has a released folder `users` and the file `secret` beside it.
    private func withFolder(_ body: (String) throws -> Void) throws {
        let folder = NSTemporaryDirectory() + "/released-\(UUID())"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try FileManager.default.createDirectory(atPath: folder + "/users/sub", withIntermediateDirectories: true)
        for file in ["secret", "users/a.img"] { try Data().write(to: URL(fileURLWithPath: "\(folder)/\(file)")) }
        try body(folder)
    }

    private func refusal(_ path: String, released: [String]) throws -> String? {
        let plan = try DiskPlan(element: "vdev=xvda, target=\(path)")
        do throws(XenRefusal) { try ReleasedStorage(released).check([plan]) } catch { return error.message }
        return nil
    }

    @Test("a link in a released folder may lead only to files in released folders")
    func followsLinks() throws {
        try withFolder { folder in
            let links = [
                "in": "a.img", "out": "../secret", "sub/out": folder + "/secret", "device": "/dev/null", "gone": "nothing", "up": "..",
            ]
            for (name, target) in links {
                try FileManager.default.createSymbolicLink(atPath: "\(folder)/users/\(name)", withDestinationPath: target)
            }
            func refusal(_ name: String) throws -> String? { try self.refusal("\(folder)/\(name)", released: [folder + "/users"]) }

            #expect(try refusal("users/a.img") == nil && refusal("users/in") == nil)
            for name in ["users/out", "users/sub/out", "users/device", "users/up/secret"] {
                #expect(try refusal(name)?.contains("is a symbolic link to a file that only administrators may attach") == true, "\(name)")
            }
            // Xen reports a missing file, and an administrator may name files elsewhere.
            #expect(try refusal("users/gone") == nil && refusal("secret") == nil)
            #expect(try refusal("users/sub")?.contains("is not a regular file") == true)
        }
    }

    @Test("a released folder may itself be a link, and the links in /dev are those of the system")
    func acceptsLinkedFolders() throws {
        try withFolder { folder in
            try FileManager.default.createSymbolicLink(atPath: folder + "/pool", withDestinationPath: "users")

            #expect(try refusal(folder + "/pool/a.img", released: [folder + "/pool"]) == nil)
            #expect(try refusal("/dev/fd/0", released: ["/dev/fd"]) == nil)
        }
    }
}
