import Testing
import VMConfigFile

@Suite("The secrets in a vm.cfg") struct ConfigurationSecretTests {
    private static func settings(_ line: String) throws -> DomainSettings {
        try DomainConfigurationText.parse("name = 'web'\nmemory = 64\n\(line)\n", file: "vm.cfg").settings
    }

    @Test(
        "the mask takes the place of each secret, and of nothing else",
        arguments: [
            ("vncpasswd = 'h\\x75sh' 'hush'", "vncpasswd = '***' '***'"), ("spicepasswd = 1234", "spicepasswd = '***'"),
            ("vfb = ['type=vnc,vncpasswd=hush,hush,vncunused=1']", "vfb = ['type=vnc,vncpasswd=***,vncunused=1']"),
            ("vfb = [{'vncpasswd': 'hush', 'vnc': 1}]", "vfb = [{'vncpasswd': '***', 'vnc': 1}]"),
            ("disk = ['rbd:a/b:id=c:key=AQ/hush==:conf=/d,raw,xvda,w']", "disk = ['rbd:a/b:id=c:key=***:conf=/d,raw,xvda,w']"),
            ("disk = ['iscsi://anna%hush@san/iqn.a/0,xvda,w']", "disk = ['iscsi://anna%***@san/iqn.a/0,xvda,w']"),
            ("disk = ['vdev=xvda,target=iscsi://anna:hu/s, h@san/a/0']", "disk = ['vdev=xvda,target=iscsi://anna:***@san/a/0']"),
            ("disk = ['iscsi://san/a/0?target_password=hush,xvda,w']", "disk = ['iscsi://san/a/0?target_password=***,xvda,w']"),
            ("disk = ['vdev=xvda,target=https://anna:hush@web/a?sig=hush']", "disk = ['vdev=xvda,target=https://anna:***@web/a?***']"),
            (#"disk = ['vdev=xvda,target=json:{"password": "hush"}']"#, #"disk = ['vdev=xvda,target=json:{"password": "***"}']"#),
            ("extra = 'quiet password='\nextra += 'hush ro'", "extra = 'quiet password='\nextra += '*** ro'"),
            ("vncpasswd = 'hush'\nvncpasswd = ''", "vncpasswd = '***'\nvncpasswd = ''"),
            ("# target=rbd:a/b:key=hush\n# the password is hush", "# target=rbd:a/b:key=***\n# the password ***"),
        ])
    func masks(line: String, expected: String) {
        #expect(DomainConfigurationText.maskingSecrets(in: line) == expected)
        #expect(DomainConfigurationText.maskingSecrets(in: expected) == expected)
        #expect(!DomainConfigurationText.hidingPasswords(in: "name = 'web'\nmemory = 64\n\(line)\n").contains("hush"))
    }

    @Test(
        "paths, names and empty passwords are no secrets",
        arguments: [
            "disk = ['/OVS/passwd=1/a.img,raw,xvda,w']", "name = 'password=a'", "vfb = ['vncpasswd=,keymap=de']",
            "disk = ['vdev=xvda,target=ssh://anna@host:22/a@b']", "disk = ['rbd:a/b:keyring=/etc/k,raw,xvda']",
        ])
    func findsNothing(line: String) {
        #expect(DomainConfigurationText.secrets(in: line).isEmpty)
    }

    @Test("a secret is found in each text, and its mask changes no other setting", arguments: 0..<100 as Range<UInt64>)
    func keepsSettings(seed: UInt64) throws {
        var random = RandomText(seed: seed)
        let text = random.text() + "\nvncpasswd = 'hush'\n"
        let masked = DomainConfigurationText.maskingSecrets(in: text)
        let read = [text, masked].map { try? DomainConfigurationText.parse($0, file: "vm.cfg").settings }

        #expect(!masked.contains("hush"))
        #expect(read[0].flatMap { read[1]?.withSecrets(of: $0) } == read[0])
    }

    @Test("the words of a program lose only the secret of an address")
    func hidesInSentences() {
        let texts = ["cannot open rbd:a/b:key=hush: denied", "iscsi://anna%hu sh@san/a/0", "the tag secret=yes", "nfs://nas/a"]

        #expect(
            texts.map { DomainConfigurationText.hidingAddressSecrets(in: $0) }
                == ["cannot open rbd:a/b:key=***: denied", "iscsi://anna%***@san/a/0", texts[2], texts[3]])
    }

    @Test("a lost secret comes back only into the same address")
    func fillsMasks() throws {
        let lines = "disk = ['rbd:a/b:key=hush,raw,xvda', 'iscsi://anna%hush@san/a/0,xvdb']\nextra = 'password=hush'"
        let whole = try Self.settings(lines)
        let masked = DomainConfigurationText.maskingSecrets(in: lines)
        let lost = try Self.settings(masked)
        let diverted = try Self.settings(masked.replacing("@san", with: "@other")).withSecrets(of: whole)

        #expect(lost.lostSecrets.disks == ["xvda", "xvdb"] && lost.lostSecrets.keys == ["extra"])
        #expect(lost.withSecrets(of: whole) == whole)
        #expect(diverted.lostSecrets.disks == ["xvdb"])
        #expect(lost.withoutLostSecrets().disks.isEmpty && whole.withoutLostSecrets() == whole)
    }
}
