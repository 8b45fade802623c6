import Testing

@testable import ServerDoctor

@Suite("The check of a server's own disks")
struct StorageCheckTests {
    @Test("finds a nearly full data directory, and a nearly full root", arguments: ["/", "/data", "/other"])
    func findsFullDisk(full: String) {
        let result = StorageCheck.lackOfSpace(dataDirectory: "/data") {
            StorageCheck.Space(freeMiB: $0 == full ? 900 : 1_100, sizeMiB: 10_000)
        }

        #expect((result == nil) == (full == "/other"))
    }
}
