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

    @Test("the disks are in the order of their connections, not of the document")
    func ordersDisks() throws {
        let machine = try MachineDescriptor(try read(OVAFile.descriptor))

        #expect(machine.disks.map(\.name) == ["vmdisk1", "vmdisk2", "empty"])
        #expect(machine.disks.map(\.file) == ["shop-disk1.vmdk", "shop-disk2.vmdk", nil])
        #expect(machine.name == "shop & more" && machine.memory == Mebibytes(4_096) && machine.virtualCPUs == 2 && machine.interfaces == 1)
    }

    @Test(
        "descriptions that cannot become one machine are refused",
        arguments: [
            (
                "<VirtualSystem ovf:id=\"vm\">", "<VirtualSystem/><VirtualSystem ovf:id=\"vm\">",
                "must describe exactly one virtual machine"
            ),
            ("ovf:fileRef=\"file1\"", "ovf:fileRef=\"file1\" ovf:parentRef=\"x\"", "lists the disk vmdisk1 as a snapshot of another disk"),
            (
                "ovf:id=\"file1\"", "ovf:id=\"file1\" ovf:compression=\"gzip\"",
                "lists the file shop-disk1.vmdk as compressed or split"
            ),
            ("ovf:id=\"file1\"", "ovf:id=\"file9\"", "does not name the file of the disk vmdisk1"),
            ("ovf:diskId=\"vmdisk1\"", "ovf:diskId=\"x\"", "does not describe the disk vmdisk1"),
        ])
    func refusesMachines(old: String, new: String, cause: String) throws {
        let envelope = try read(OVAFile.descriptor.replacing(old, with: new))

        let mistake = #expect(throws: MachineDescriptor.Mistake.self) {
            _ = try MachineDescriptor(envelope)
        }

        #expect(mistake?.cause == cause)
    }
}
