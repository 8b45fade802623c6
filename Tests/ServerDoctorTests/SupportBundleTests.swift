import APIDocuments
import Foundation
import ServerEnvironment
import Testing

@testable import ServerDoctor

@Suite("The archive for a support request")
struct SupportBundleTests {
    /// Each secret has the word `hush`.
    private static let secrets = """
        vncpasswd = "a hush"
        vfb = ['type=vnc,vncpasswd=hush,vnclisten=0.0.0.0']
        {\\"passwd\\": \\"hush\\"}
        GET https://anna:hush@hush@example.org/a.img?signature=hush and ftp://hush@example.org
        target=rbd:pool/image:id=anna:key=hush
        -object secret,id=s,data=hush
        Authorization: Basic hush
        sent Bearer hush
        //nas/a /OVS cifs rw,pass=hush 0 0
        "clientSecret" : "hush",
        join ovm1.hushAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA failed
        used hush\(String(repeating: "A", count: 39)) hush\(String(repeating: "-", count: 39))
        root:$y$j9T$hush
        ssh-ed25519 hush anna
        \0 password=hush
        -----BEGIN PRIVATE KEY-----
        hush
        -----END PRIVATE KEY-----
        the last line
        """

    private func unpack(_ fake: FakeServer, calls: BoundedCalls = BoundedCalls()) async throws -> [String: String] {
        let path = "\(fake.root)/bundle.tar.gz"
        try await SupportBundle(directory: fake.directory, program: "/bin/true", root: fake.root, calls: calls)
            .write(DoctorReport([.failed(.noBridge)]), reachesPool: false, to: path)
        #expect(try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int == 0o600)
        try #require(await BoundedCalls().output(of: "/bin/tar", ["-xzf", path, "-C", fake.root]).failure == nil)
        let folder = "\(fake.root)/ovm-bundle"
        return try FileManager.default.contentsOfDirectory(atPath: folder).reduce(into: [:]) {
            $0[$1] = try String(contentsOfFile: "\(folder)/\($1)", encoding: .utf8)
        }
    }

    @Test("no planted secret reaches the archive, but the text around it does")
    func omitsSecrets() async throws {
        let fake = try FakeServer()
        for file in ["var/log/xen/qemu-dm-web.log", "proc/self/mounts"] { try fake.write(file, Self.secrets) }
        for file in [
            "data/sso.json", "data/pool.json", "data/pool.sqlite", "var/log/xen/console/guest-web.log", "var/log/xen/bootloader.3.log",
        ] {
            try fake.write(file, "hush")
        }
        symlink("\(fake.root)/data/pool.json", "\(fake.root)/var/log/xen/link.log")
        try fake.write("var/log/xen/long.log", "password=" + String(repeating: "hush", count: 100_000) + "\nthe last line")
        try fake.program("usr/bin/journalctl", "cat \(fake.root)/proc/self/mounts; echo token=hush >&2; exit 1")

        let files = try await unpack(fake)

        for (name, text) in files { #expect(!text.contains("hush"), "\(name): \(text.prefix(2_000))") }
        for name in ["xen-qemu-dm-web.log", "xen-long.log", "mounts.txt", "journal-ovm-agent.txt", "journal-ovm-guests.txt"] {
            #expect(files[name]?.hasSuffix("the last line\n") == true, "\(name)")
        }
        #expect(files["mounts.txt"]?.contains("example.org/a.img") == true && files["doctor.txt"]?.contains("bridge") == true)
    }

    @Test("a program that never ends is stopped, and only the end of its output is kept")
    func limitsPrograms() async {
        let output = await BoundedCalls(limit: .milliseconds(300)).output(of: "/usr/bin/yes", [], most: 1_000)

        #expect(output.failure != nil && output.bytes.count <= 1_000)
    }

    @Test("JSON stays valid")
    func keepsJSON() throws {
        let text = "{\n\"token\" : \"hush\",\n\"cause\" : \"bad line \\\"vncpasswd=hush\\\"\",\n\"name\" : \"web\"\n}"

        let clean = SecretFilter().clean(Array(text.utf8), isJSON: true)

        #expect(try JSONDecoder().decode([String: String].self, from: Data(clean.utf8))["name"] == "web" && !clean.contains("hush"))
    }

    @Test("an existing file is not overwritten")
    func keepsExistingFile() async throws {
        let fake = try FakeServer()
        try fake.write("bundle.tar.gz", "mine")

        await #expect(throws: SupportBundle.Failure.self) { try await unpack(fake) }
        #expect(try String(contentsOfFile: "\(fake.root)/bundle.tar.gz", encoding: .utf8) == "mine")
    }
}
