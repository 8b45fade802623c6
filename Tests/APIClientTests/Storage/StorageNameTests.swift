import Testing

@testable import APIClient

@Suite("Names of disks, ISO files and files")
struct StorageNameTests {
    @Test(
        "a volume is named like its file, with the characters that the pool accepts",
        arguments: [
            ("debian-12.iso", "debian-12"), ("/tmp/Windows 2025 (x64).ISO", "Windows-2025-x64"),
            ("https://example.org/a/debian.iso?mirror=1#x", "debian"), (".iso", "iso"), ("/", "unnamed"), ("ä.iso", "unnamed"),
            ("what?.iso", "what"),
        ])
    func namesVolumes(_ source: String, _ name: String) {
        #expect(StorageName.volume(for: source, without: [".iso"]) == name)
    }

    @Test("a repository is named like its folder or its thin pool")
    func namesRepositories() {
        #expect(StorageName.repository(at: "/OVS/") == "OVS")
        #expect(StorageName.repository(at: "vg0/thin") == "thin")
        #expect(StorageName.repository(at: "/") == "root")
    }

    @Test("a disk begins with the name of a volume, unless it has a path, a prefix or keys")
    func findsVolumes() {
        #expect(DeviceNames.volume(in: "data")?.name == "data")
        #expect(DeviceNames.volume(in: "data,raw,xvdb,w!")?.rest == ",raw,xvdb,w!")
        for disk in ["/OVS/data.img,raw,xvdb,w", "phy:/dev/vg/data,xvdb,w", "vdev=hdc, devtype=cdrom, target=", "phy:data,xvdb,w", ""] {
            #expect(DeviceNames.volume(in: disk) == nil, "\(disk)")
        }
        #expect(DeviceNames.image(ofFile: "debian.iso") == "debian")
        #expect(DeviceNames.image(ofFile: "debian") == "debian")
    }

    @Test("public keys are read from their files, and a private key is refused")
    func readsKeys() throws {
        let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"
        let text = "# home\n\(key) anna@home\n\n  no-pty \(key)\r\n"

        #expect(try PublicKeys.read(text, file: "keys") == ["\(key) anna@home", "no-pty \(key)"])
        let secret = #expect(throws: ClientError.self) {
            try PublicKeys.read("-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNza", file: "id_ed25519")
        }
        #expect(secret?.message.contains(".pub") == true && secret?.message.contains("b3Blb") == false)
        #expect(try PublicKeys.read("\(key) \n\u{FEFF}from=\"a b\",pty\t\(key)", file: "keys") == [key, "from=\"a b\",pty \(key)"])
        let causes = [
            "nas,10.0.0.1 \(key)": "known_hosts", "|1|YQ==|Yg== \(key)": "known_hosts", "@cert-authority * \(key)": "known_hosts",
            "---- BEGIN SSH2 PUBLIC KEY ----\nAAAA": "ssh-keygen -i", "PuTTY-User-Key-File-3: ssh-ed25519": "private key",
            "“\(key)”": "curly",
        ]
        for (wrong, cause) in causes {
            let error = #expect(throws: ClientError.self) { try PublicKeys.read(wrong, file: "keys") }
            #expect(error?.message.contains(cause) == true, "\(wrong)")
        }
        for wrong in ["", "# nothing\n", "hello world", "ssh-ed25519"] {
            #expect(throws: ClientError.self) { try PublicKeys.read(wrong, file: "keys") }
        }
    }
}
