import AgentPorts
import PoolModel
import Testing

@testable import DiskImages

@Suite("Descriptions of machines (OVF)")
struct DescriptorTests {
    private func read(_ text: String) throws(XMLReader.Mistake) -> XMLElement { try XMLReader.read(Array(text.utf8)) }

    @Test("elements, attributes, entities, comments and CDATA are read")
    func readsXML() throws {
        let text = """
            <?xml version="1.0"?><!-- <no> --><a:root x:k='1 &lt; 2' m="&#x41;&#66;"><b/> t&amp;u <b> v </b><![CDATA[<&]]></a:root> rest
            """

        let root = try read(text)

        #expect(root.name == "root" && root.attributes == ["k": "1 < 2", "m": "AB"])
        #expect(root.children("b").map(\.text) == ["", " v "] && root.text == " t&u <&")
    }

    @Test(
        "a document type, unknown entities and broken documents are refused with their line",
        arguments: [
            (
                "<!DOCTYPE a [<!ENTITY x SYSTEM \"file:///etc/passwd\">]>\n<a>&x;</a>", 1,
                "has a DOCTYPE declaration, which is not supported"
            ),
            ("<a>\n&x;</a>", 2, "has the unknown XML entity &x;"), ("<a>\n\n&</a>", 3, "has an unescaped \"&\""),
            (
                "<a><b></a>", 1,
                """
                has an XML element that is closed wrongly
                """
            ), ("<a>", 1, "has incomplete XML"), ("", 1, "has incomplete XML"),
            ("<a b=c>", 1, "has an XML attribute without quotation marks"), ("x<a/>", 1, "has text outside of its XML elements"),
            (String(repeating: "<a>", count: 40), 1, "has XML elements that are nested too deeply"),
        ])
    func refusesXML(text: String, line: Int, reason: String) {
        let mistake = #expect(throws: XMLReader.Mistake.self) { _ = try read(text) }

        #expect(mistake == XMLReader.Mistake(line: line, reason: reason))
    }

    /// Reads the sample with some texts replaced. Each file that the descriptor names exists.
    private func machines(_ changes: (old: String, new: String)...) throws(VolumeError) -> [PackagedMachine] {
        let text = changes.reduce(OVAFile.descriptor) { $0.replacing($1.old, with: $1.new) }
        let folder = PackageFolder(around: ForeignBytes(Array(text.utf8), name: "shop.ovf")) { ForeignBytes([0], name: $0) }
        return try OVFDescriptor.read(folder).machines
    }

    /// Adds elements to the hardware.
    private func adding(_ elements: String...) -> (old: String, new: String) {
        ("</VirtualHardwareSection>", elements.joined() + "</VirtualHardwareSection>")
    }

    private func item(_ type: Int, _ identifier: Int, _ fields: [String: String] = [:], _ attributes: String = "") -> String {
        let all = fields.merging(["ResourceType": "\(type)", "InstanceID": "\(identifier)"]) { $1 }
        return "<Item \(attributes)>" + all.map { "<r:\($0)>\($1)</r:\($0)>" }.joined() + "</Item>"
    }

    @Test("the disks are in the order of their connections, and the boot disk comes first")
    func ordersDisks() throws {
        let boot = ("</VirtualSystem>", #"<vmw:BootOrderSection vmw:instanceId="5" vmw:type="disk"/></VirtualSystem>"#)

        #expect(try machines().map(\.disks) == [["shop-disk1.vmdk", "shop-disk2.vmdk", "empty-3072M"]])
        #expect(try machines((#"diskId="vmdisk2""#, #"diskId="vmdisk2" ovf:boot="true""#)) == machines(boot))
        #expect(try machines(("ovf:/file/file3", ""), ("ovf:/disk/empty", "ovf:/file/file3"))[0].disks.last == "tools.iso")
        #expect(try machines(boot).map(\.disks) == [["shop-disk2.vmdk", "shop-disk1.vmdk", "empty-3072M"]])
    }

    @Test("a disk of oVirt can name its file by the path")
    func findsFileByPath() throws {
        #expect(try machines((#"fileRef="file1""#, #"fileRef="shop-disk1.vmdk""#)) == machines())
    }

    @Test("a LUN of oVirt is a missing disk, and no unused one")
    func namesLUN() throws {
        let found = try machines(
            ("</References>", #"<File ovf:id="lun" ovf:href="lun" ovf:disk_storage_type="LUN"/></References>"#),
            ("</DiskSection>", #"<Disk ovf:diskId="lun" ovf:fileRef="lun"/></DiskSection>"#))

        #expect(found[0].omissions.contains(ImportOmission(.disk, "lun")))
    }

    @Test("the PCI slot of oVirt does not hide the MAC address")
    func keepsAddressBesideSlot() throws {
        let found = try machines(adding(item(10, 20, ["Address": "{slot=0x03, type=pci}", "MACAddress": "00:16:3e:00:00:01"])))

        #expect(found[0].interfaces.last?.address == 0x0016_3E00_0001)
    }

    @Test("each size has its own hardware, never the sum, and the default comes first")
    func readsSizes() throws {
        let options = """
            <DeploymentOptionSection><Configuration ovf:id="small"/><Configuration ovf:id="large" ovf:default="true"/>\
            </DeploymentOptionSection><DiskSection>
            """
        let property = """
            <ProductSection><Property ovf:key="room" ovf:value="1"><Value ovf:configuration="large" ovf:value="9"/></Property>\
            </ProductSection></VirtualSystem>
            """
        let large = #"ovf:configuration="large huge""#

        let found = try machines(
            ("<DiskSection>", options), ("</VirtualSystem>", property), (#"capacity="3""#, #"capacity="${room}""#),
            adding(
                item(3, 1, ["VirtualQuantity": "8"], large), item(4, 2, ["VirtualQuantity": "16"], large),
                item(3, 1, ["VirtualQuantity": "64"], #"ovf:bound="max""#), item(10, 20, ["Connection": "backup"], large)))

        #expect(found.map(\.size) == ["large", "small"] && found.map(\.virtualCPUs) == [8, 2])
        #expect(found.map(\.memory.count) == [16_384, 4_096] && found.map(\.interfaces.count) == [2, 1])
        #expect(found.map(\.disks.last) == ["empty-9216M", "empty-1024M"])
    }

    @Test("identity, firmware and networks are kept, and everything else is named")
    func readsVMware() throws {
        let uuid = "421fc952-0f3a-712f-a740-1eb1568fe60a"
        let settings = ["firmware": "efi", "uuid": uuid, "bootOptions.efiSecureBootEnabled": "true", "nestedHVEnabled": "true"]

        let machine = try machines(
            ("<Name>", #"<OperatingSystemSection ovf:id="1" vmw:osType="windows2019srv_64Guest"/><EulaSection/><Name>"#),
            adding(
                settings.map { #"<vmw:Config vmw:key="\#($0)" vmw:value="\#($1)"/>"# }.joined(),
                item(10, 20, ["Connection": "VM Network", "Address": "00:50:56:8a:10:07"]),
                item(10, 21, ["Connection": "DMZ", "AutomaticAllocation": "false"]), item(14, 22, ["ElementName": "Floppy"]),
                item(1, 23, ["ResourceSubType": "vmware.vtpm"]), item(17, 24, ["ElementName": "LUN"]))
        )[0]

        #expect(machine.firmware == .uefi && machine.system == .windows && machine.uuid?.description == uuid)
        #expect(
            machine.interfaces.dropFirst() == [
                .init(network: "VM Network", address: 0x0050_568A_1007), .init(network: "DMZ", isUnplugged: true),
            ])
        let expected: Set<ImportOmission> = [
            .init(.secureBoot), .init(.setting, "nestedHVEnabled"), .init(.licence), .init(.accessory, "Floppy"),
            .init(.tpm, "tpm"), .init(.disk, "LUN"),
        ]
        #expect(Set(machine.omissions) == expected)
    }

    @Test("several machines have different names, and only their own disks")
    func readsSeveral() throws {
        let found = try machines(("</Envelope>", "<VirtualSystem><Name>shop &amp; more</Name></VirtualSystem></Envelope>"))

        #expect(found.map(\.name) == ["shop & more", "shop & more-2"] && found.map(\.disks.count) == [3, 0])
    }

    @Test("a collection with one machine, an empty parentRef and the sections of OVF 0.9 give the same machine")
    func readsVariants() throws {
        let variants = [
            try machines(
                ("<VirtualSystem ", "<VirtualSystemCollection><VirtualSystem "), ("</Envelope>", "</VirtualSystemCollection></Envelope>")),
            try machines((#"ovf:fileRef="file1""#, #"ovf:fileRef="file1" ovf:parentRef="""#)),
            try machines(
                ("<DiskSection>", #"<Section xsi:type="ovf:DiskSection_Type">"#), ("</DiskSection>", "</Section>"),
                ("<VirtualSystem ", #"<Content xsi:type="ovf:VirtualSystem_Type" "#), ("</VirtualSystem>", "</Content>")),
            try machines(("byte * 2^30", "byte*1024*1024*1024")),
        ]

        for variant in variants { #expect(try variant == machines()) }
    }

    @Test(
        "descriptions that cannot become one machine are refused",
        arguments: [
            ("ovf:fileRef=\"file1\"", "ovf:fileRef=\"file1\" ovf:parentRef=\"x\"", "vmdisk1 as a snapshot"),
            ("ovf:id=\"file1\"", "ovf:id=\"file9\"", "does not name the file of the disk vmdisk1"),
            ("ovf:diskId=\"vmdisk1\"", "ovf:diskId=\"x\"", "does not describe it"),
            ("ovf:fileRef=\"file1\"", "ovf:fileRef=\"file2\"", "for two disks"),
            ("<rasd:AllocationUnits>byte", "<rasd:AllocationUnits>bit", "unknown unit"),
        ])
    func refusesMachines(old: String, new: String, cause: String) throws {
        let error = #expect(throws: VolumeError.self) { _ = try machines((old, new)) }

        #expect(error?.message.contains(cause) == true, "\(error?.message ?? "")")
    }
}
