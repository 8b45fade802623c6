import Foundation
import Testing

/// A way in which an editor or a shell of Windows saves a text.
enum SavedForm: CaseIterable {
    case mark, littleEndian, bigEndian, crlf, spaces, all

    static let withoutSpaces: [SavedForm] = [.mark, .littleEndian, .bigEndian, .crlf]

    func bytes(of text: String) throws -> Data {
        switch self {
        case .mark: Data("\u{FEFF}\(text)".utf8)
        case .littleEndian: try Data([0xFF, 0xFE]) + #require(text.data(using: .utf16LittleEndian))
        case .bigEndian: try Data([0xFE, 0xFF]) + #require(text.data(using: .utf16BigEndian))
        case .crlf: Data(text.replacing("\n", with: "\r\n").utf8)
        case .spaces: Data(text.replacing("\n", with: " \t\n").utf8)
        case .all: try SavedForm.littleEndian.bytes(of: text.replacing("\n", with: " \r\n"))
        }
    }
}

@Suite("Files as people save them, with the built program", SharedPool(), .serialized)
struct SavedFileTests {
    private static let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"
    private let scene: ProgramScene

    init() throws { scene = try ProgramScene() }

    private func file(_ bytes: Data, named name: String = "saved") throws -> String {
        let path = "\(scene.folder)/\(name)"
        try #require(FileManager.default.createFile(atPath: path, contents: bytes, attributes: [.posixPermissions: 0o600]))
        return path
    }

    /// - Parameter input: the bytes in the pipe that is standard input.
    private func run(_ line: String, input: Data = Data()) throws -> ProgramScene.Outcome {
        let pipe = Pipe()
        try pipe.fileHandleForWriting.write(contentsOf: input)
        try pipe.fileHandleForWriting.close()
        return try scene.launch(line.split(separator: " ").map(String.init), pipe: pipe, variables: ["OVM_POOL": SharedPool.file]).outcome()
    }

    @discardableResult
    private func output(_ line: String, input: Data = Data()) throws -> String {
        let outcome = try run(line, input: input)
        try #require(outcome.status == 0, "\(line): \(outcome)")
        return outcome.output
    }

    @Test("a password from a pipe is the one that its owner types, with its spaces", arguments: SavedForm.withoutSpaces)
    func password(form: SavedForm) throws {
        let name = "eva-\(form)".lowercased()
        let own = try file(try Data(contentsOf: URL(filePath: SharedPool.file)), named: "own.json")

        try output("account create \(name) --role viewer --password", input: try form.bytes(of: " grüne Pferde laufen \n"))

        try output("login --name \(name) --pool \(own)", input: Data(" grüne Pferde laufen \n".utf8))
        guard form == .mark else { return }
        #expect(try run("login --name \(name) --pool \(own)", input: Data("grüne Pferde laufen\n".utf8)).errors.contains("is wrong"))
    }

    @Test("a new password has no character that nobody can type", arguments: ["\r", "\r\r\n", "\u{1A}", "\u{200B}\n"])
    func invisibleCharacter(end: String) throws {
        let outcome = try run("account create ida --role viewer --password", input: Data("grüne Pferde laufen\(end)".utf8))

        #expect(outcome.status == 1 && outcome.errors.contains("invisible character"), "\(outcome)")
    }

    @Test("a vm.cfg and a pool file give the same result", arguments: SavedForm.allCases)
    func configurations(form: SavedForm) throws {
        let text = "name = 'db' # Büro\nmemory = 64\nextra = 'ü'\n"
        let pool = try file(try form.bytes(of: try String(contentsOfFile: SharedPool.file, encoding: .utf8)), named: "pool.json")
        let clean = try output("vm config convert -", input: Data(text.utf8))

        #expect(try output("vm config convert \(try file(try form.bytes(of: text)))") == clean)
        #expect(try output("vm config convert -", input: try form.bytes(of: text)) == clean)
        #expect(try output("server ls -o name --pool \(pool)") == output("server ls -o name"))
    }

    @Test("SSH keys, user data and a network-config give the same settings")
    func cloudInit() throws {
        try output("vm create guest --memory 64M")
        func settings(keys: Data, userData: Data, network: Data) throws -> String {
            let files = "--ssh-key \(try file(keys)) --network-config \(try file(network, named: "network"))"
            try output("vm cloud-init set guest \(files) --user-data -", input: userData)
            return try output("vm cloud-init show guest -o json")
        }
        let keys = "\(Self.key) jürgen\n\n# the second key\nno-pty \(Self.key)\n"
        let script = "#!/bin/sh\necho ü\n"
        let network = "version: 2\nethernets: {}\n"
        let clean = try settings(keys: Data(keys.utf8), userData: Data(script.utf8), network: Data(network.utf8))

        #expect(clean.contains("\(Self.key) jürgen\"") && clean.contains("no-pty \(Self.key)\""))
        for form in SavedForm.allCases {
            // The guest gets the spaces of a script.
            let other = SavedForm.withoutSpaces.contains(form) ? form : .mark
            #expect(try settings(keys: form.bytes(of: keys), userData: other.bytes(of: script), network: other.bytes(of: network)) == clean)
        }
    }

    @Test("a key and a keyring of Ceph pass the check of the credentials, from a file and from a pipe", arguments: SavedForm.allCases)
    func ceph(form: SavedForm) throws {
        // The pool refuses the mount point after that check, and before it looks for the cluster.
        let line = "storage create ceph://127.0.0.1:1/vms --user ovm --path /mnt/vms --key-file"
        let keyring = try form.bytes(of: "[client.ovm]\n\tkey = AQ==\n\tcaps mon = \"profile rbd\"\n")

        let outcomes = [try run("\(line) -", input: keyring), try run("\(line) \(try file(try form.bytes(of: "AQ==\n")))")]

        for outcome in outcomes { #expect(outcome.errors.contains("has no mount point"), "\(outcome)") }
    }

    @Test("a certificate and its key are accepted", arguments: SavedForm.allCases)
    func certificate(form: SavedForm) throws {
        let paths = ["\(scene.folder)/chain.pem", "\(scene.folder)/key.pem"]
        let request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a -addext subjectAltName=DNS:pool.example.org"
        let words = "\(request) -out \(paths[0]) -keyout \(paths[1])".split(separator: " ").map(String.init)
        try Process.run(URL(filePath: "/usr/bin/openssl"), arguments: words).waitUntilExit()
        for path in paths { try form.bytes(of: try String(contentsOfFile: path, encoding: .utf8)).write(to: URL(filePath: path)) }

        #expect(try output("pool certificate set \(paths[0]) \(paths[1])").contains("pool.example.org"))
        try output("pool certificate delete")
    }

    @Test("a binary certificate and a private key of PuTTY get the way to convert them")
    func foreignForms() throws {
        let binary = try file(Data([0x30, 0x82, 0x01, 0x9A]))
        let putty = try file(Data("PuTTY-User-Key-File-3: ssh-ed25519\r\n".utf8), named: "key.ppk")

        #expect(try run("pool certificate set \(binary) \(binary)").errors.contains("openssl pkcs12"))
        #expect(try run("backup target create vault sftp://ovm@127.0.0.1:1/srv --ssh-key \(putty)").errors.contains("PuTTYgen"))
    }

    @Test("the client secret that comes with another mailbox does not become its password")
    func otherMailbox() throws {
        let secret = try SavedForm.littleEndian.bytes(of: "s3cret\r\n")
        let client = "--mail-client-id app-1 --mail-token-url https://127.0.0.1:1/token"
        try output("alert set --mail-server smtp://127.0.0.1:1 --mail-user a@example.org \(client)", input: secret)

        #expect(try run("alert set --mail-user b@example.org", input: secret).errors.contains("--mail-client-secret"))
        try output("alert set --mail-user b@example.org --mail-client-secret", input: secret)
        #expect(try output("alert settings").contains("app-1"))
        try output("alert set --mail-user b@example.org --mail-password", input: secret)
        #expect(try !output("alert settings").contains("app-1"))
        try output("alert unset mail")
    }

    @Test("a join token is accepted")
    func joinToken() throws {
        let token = try output("pool token create")
        let ports = try BootstrapTests.ports()
        let join = "pool join --server-name new --address \(ports[0]) --query \(ports[1]) --data \(scene.folder)/new --hypervisor simulated"

        for form in SavedForm.allCases { try output("\(join) --no-start --dry-run --token-file \(try file(try form.bytes(of: token)))") }
    }

    @Test("a recovery sheet and a key open their backup target")
    func backupKey() throws {
        let folder = URL(filePath: SharedPool.file).deletingLastPathComponent().path + "/nas"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let sheet = try output("backup target create nas \(folder)")
        let key = try #require(sheet.firstMatch(of: #/Key: +(\S+)/#)?.1)

        for bytes in [try SavedForm.all.bytes(of: sheet), try SavedForm.mark.bytes(of: "“\(key)” \n")] {
            try output("backup target delete nas --yes")
            try output("backup target create nas \(folder) --key-file \(try file(bytes))")
        }
    }

    @Test("each reader names the cause if a file is not Unicode")
    func namesCause() throws {
        let latin = Data("Bäume im Garten\n".unicodeScalars.map { UInt8($0.value) })
        let path = try file(latin)
        let lines = [
            "account create otto --role viewer --password", "vm config check \(path)", "vm create -f \(path)", "vm ls --pool \(path)",
            "account ssh-key create \(path)", "pool certificate set \(path) \(path)", "vm create a --memory 64M --user-data \(path)",
            "storage scan smb://127.0.0.1:1 --user ovm --password-file \(path)",
            "backup target create b \(scene.folder) --key-file \(path)",
        ]

        for line in lines {
            let outcome = try run(line, input: latin)
            #expect(outcome.status != 0 && outcome.errors.contains("is no text in UTF-8"), "\(line): \(outcome)")
        }
    }
}
