import AgentPorts
import PoolModel
import Testing

@testable import DiskImages

@Suite("Descriptors as people and programs save them")
struct EncodingTests {
    private static let disk = "# Disk DescriptorFile\nencoding=\"UTF-8\"\nRW 1 VMFS \"NAME-flat.vmdk\"\n"
    private static let vmx = """
        .encoding = "UTF-8"
        memSize = "64"
        annotation = "NAME"
        scsi0:0.present = "TRUE"
        scsi0:0.fileName = "C:\\machines\\NAME.vmdk"

        """
    private let workshop: Workshop

    init() throws { workshop = try Workshop() }

    /// The program iconv encodes the text.
    private func saved(_ text: String, as encoding: String) throws -> [UInt8] {
        try workshop.write(text.utf8, to: "plain")
        try workshop.run("iconv", "-f", "UTF-8", "-t", encoding, "-o", "saved", "plain")
        return try workshop.read("saved")
    }

    /// Each file but a descriptor of VMDK has one sector.
    private func machines(_ format: DescriptorFormat, _ descriptor: [UInt8], disks: [String: [UInt8]]) throws -> [PackagedMachine] {
        let folder = PackageFolder(around: ForeignBytes(descriptor, name: "machine")) { name in
            disks[name].map { ForeignBytes($0, name: name) }
        }
        return try format.read(folder).machines
    }

    private func vmware(named name: String, _ save: (String) throws -> [UInt8]) throws -> [PackagedMachine] {
        let disk = try save(Self.disk.replacing("NAME", with: name))
        let disks = ["\(name).vmdk": disk, "\(name)-flat.vmdk": [UInt8](repeating: 1, count: 512)]
        return try machines(.vmx, try save(Self.vmx.replacing("NAME", with: name)), disks: disks)
    }

    @Test("a mark, UTF-16, CRLF and spaces at the ends of lines change no machine", arguments: ["UTF-8", "UTF-16LE", "UTF-16BE"])
    func readsUnicode(encoding: String) throws {
        func save(_ text: String) throws -> [UInt8] { try saved("\u{FEFF}" + text.replacing("\n", with: " \t\r\n"), as: encoding) }
        let names = ["shop-disk1.vmdk", "shop-disk2.vmdk", "tools.iso", "a.img"]
        let disks = Dictionary(uniqueKeysWithValues: names.map { ($0, [UInt8(0)]) })
        let others: [(DescriptorFormat, String)] = [
            (.ovf, OVAFile.descriptor), (.oracle, "name = 'a'\nmemory = 64\ndisk = ['file:a.img,hda,w']\n"),
        ]

        #expect(try vmware(named: "Büro", save) == vmware(named: "Büro") { Array($0.utf8) })
        for (format, text) in others {
            #expect(try machines(format, save(text), disks: disks) == machines(format, Array(text.utf8), disks: disks))
        }
    }

    @Test(
        "the names of disks and the description are in the encoding that the file declares",
        arguments: [
            ("GBK", "GBK", "磁盘"), ("windows-1251", "CP1251", "Сервер"), ("windows-1252", "CP1252", "Büro€"), ("Shift_JIS", "CP932", "表計算"),
            ("windows-949-2000", "CP949", "서버"),
        ])
    func readsDeclared(declared: String, encoding: String, name: String) throws {
        let found = try vmware(named: name) { try saved($0.replacing("UTF-8", with: declared), as: encoding) }

        #expect(found.first?.summary == name)
        #expect(try found == vmware(named: name) { Array($0.utf8) })
    }

    @Test("XML declares its encoding too, a mark overrules a declaration, and zeros may follow the text")
    func readsOthers() throws {
        let xml = "<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?><a>ü</a>"
        let edited = "\u{FEFF}# edited\n.encoding = \"GBK\"\nü"

        #expect(try ForeignBytes(try saved(xml, as: "LATIN1"), name: "a").text() == xml)
        #expect(try ForeignBytes(Array(edited.utf8), name: "a").text().hasSuffix("ü"))
        for text in ["a", "ab"] { #expect(try ForeignBytes(Array(text.utf8) + [0, 0, 0, 0xFF], name: "a").text() == text) }
    }

    @Test(
        "the refusal of a .vmx file names the cause",
        arguments: [
            (".encoding = \"UTF-8\"", "", "LATIN1", "is no text in UTF-8"), ("UTF-8", "runes", "UTF-8", "runes, which iconv does not know"),
            ("UTF-8", "us-ascii", "UTF-8", "us-ascii, but has other bytes"), ("\"TRUE\"", "“TRUE”", "UTF-8", "curly quote"),
            ("\"TRUE\"", "\"TRUE”", "UTF-8", "curly quote"), ("scsi0:0.present", "“scsi0:0.present”", "UTF-8", "curly quote"),
        ])
    func refuses(old: String, new: String, encoding: String, cause: String) {
        let error = #expect(throws: VolumeError.self) {
            try vmware(named: "Büro") { try saved($0.replacing(old, with: new), as: encoding) }
        }

        #expect(error?.message.contains(cause) == true, "\(error?.message ?? "")")
    }

    @Test("a value between straight quotes may have curly ones")
    func keepsCurlyQuotes() throws { #expect(try vmware(named: "“a”") { Array($0.utf8) }.first?.summary == "“a”") }

    @Test("the archive of an ESXi host does not declare the former encoding")
    func convertsOnce() throws {
        let vmx = try saved(".encoding = \"windows-1251\"\nmemSize = \"64\"\nannotation = \"Сервер\"\n", as: "CP1251")
        let machine = ESXiMachine(name: "erp", path: "[one] erp/erp.vmx", isOff: true, used: .zero)
        let archive = try ESXiArchive(of: machine, datastores: [:]) { (path) throws(VolumeError) in
            guard path.text == "[one] erp/erp.vmx" else { return nil }
            return (MemoryBytes(all: vmx), "")
        }

        let text = String(decoding: try ForeignBytes(archive, name: "erp").bytes(at: 512, count: 512), as: UTF8.self)

        #expect(text.hasPrefix("memSize = \"64\"\nannotation = \"Сервер\"\n"))
    }
}
