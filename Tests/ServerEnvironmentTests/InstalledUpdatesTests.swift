import Foundation
import PoolModel
import ServerEnvironment
import Testing

@Suite("The need for a reboot")
struct InstalledUpdatesTests {
    /// - Parameter uptime: in seconds. All files are created now.
    private static func reasons(_ files: [String], uptime: String = "0.00", hasXen: Bool = true) throws -> [RebootReason] {
        let root = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        var texts = ["proc/sys/kernel/osrelease": "6.1.0-9-amd64\n", "proc/uptime": "\(uptime) 1.00\n"]
        if hasXen { texts.merge(["sys/hypervisor/version/major": "4\n", "sys/hypervisor/version/minor": "17\n"]) { $1 } }
        for file in ["boot/xen-4.17-amd64.gz", "boot/vmlinuz-6.1.0-9-amd64"] + files { texts[file] = "" }
        for (path, text) in texts {
            let file = root.appending(path: path)
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        let reasons = InstalledUpdates(root: root.path).rebootReasons
        try FileManager.default.removeItem(at: root)
        return reasons
    }

    @Test("newer versions count by their numbers, and older ones do not")
    func comparesVersions() throws {
        #expect(try Self.reasons(["boot/vmlinuz-6.1.0-8-amd64", "boot/xen-4.9-amd64.gz"]) == [])
        #expect(try Self.reasons(["boot/vmlinuz-6.1.0-10-amd64"]) == [.kernel])
        #expect(try Self.reasons(["boot/xen-4.20-amd64.gz", "run/reboot-required"]) == [.xen, .packages])
        #expect(try Self.reasons(["boot/xen-4.20-amd64.gz"], hasXen: false) == [])
    }

    @Test("the running version counts if it was installed again after the boot")
    func findsSameName() throws { #expect(try Self.reasons([], uptime: "600.00") == [.xen, .kernel]) }
}
