package import PoolModel

/// The parts of a new OVA file beside its disk images: the descriptor, the manifest, and the headers of tar (DMTF DSP0243 1.1, §5.3).
///
/// The descriptor comes first, and has the lengths of the images. So its place stays free until all images are written.
package struct PackageLayout: Sendable {
    /// A disk image within the file.
    package struct Image: Sendable {
        let bytes: Int64
        let digest: SHA256Digest

        package init(bytes: Int64, digest: SHA256Digest) { (self.bytes, self.digest) = (bytes, digest) }
    }

    package static let blockBytes = 512
    /// A SCSI controller has 16 connections, and uses number 7 itself.
    private static let connections = (0..<16).filter { $0 != 7 }

    private let hardware: ExportedHardware
    private let sizes: [Int64]
    private let devices: [String]
    private let seconds: Int64
    /// The beginning of all names. Machine names need no escapes in XML, and tar has room for 100 bytes.
    private var stem: String { String(hardware.name.text.prefix(80)) }

    /// - Parameters:
    ///   - sizes: the sizes of the disks in bytes.
    ///   - devices: the names of the disks in the guest.
    ///   - seconds: the time of the files, since 1970.
    package init(_ hardware: ExportedHardware, sizes: [Int64], devices: [String], seconds: Int64) {
        self.hardware = hardware
        self.sizes = sizes
        self.devices = devices
        self.seconds = seconds
    }

    /// The place of the header of the first image.
    package var firstOffset: Int64 { Int64(Self.blockBytes + descriptorBytes) }

    /// The block before the image with this index.
    package func header(ofImage index: Int, bytes: Int64) -> [UInt8] { header(imageName(index), bytes: bytes) }

    /// The bytes before `firstOffset`.
    package func beginning(for images: [Image]) -> [UInt8] { entry("\(stem).ovf", paddedDescriptor(images)) }

    /// The bytes behind the last block of the last image.
    ///
    /// - Parameter digest: computes the SHA-256 of bytes.
    package func end(for images: [Image], digest: ([UInt8]) -> SHA256Digest) -> [UInt8] {
        let files = [("\(stem).ovf", digest(paddedDescriptor(images)))] + images.enumerated().map { (imageName($0), $1.digest) }
        let manifest = files.map { "SHA256(\($0))= \($1.hexadecimal)\n" }.joined()
        return entry("\(stem).mf", Array(manifest.utf8)) + [UInt8](repeating: 0, count: 2 * Self.blockBytes)
    }

    /// The length of `bytes` in whole blocks.
    package static func rounded(_ bytes: Int64) -> Int64 { (bytes + 511) / 512 * 512 }

    // MARK: tar

    private func imageName(_ index: Int) -> String { "\(stem)-disk\(index + 1).vmdk" }

    private func entry(_ name: String, _ content: [UInt8]) -> [UInt8] {
        let bytes = Int64(content.count)
        return header(name, bytes: bytes) + content + [UInt8](repeating: 0, count: Int(Self.rounded(bytes) - bytes))
    }

    private func header(_ name: String, bytes: Int64) -> [UInt8] { TarHeader.bytes(name, length: bytes, seconds: seconds) }

    // MARK: The descriptor

    private var descriptorBytes: Int { Int(Self.rounded(Int64(descriptor(sizes.map { _ in .max }).utf8.count))) }

    /// XML allows white space behind the last element.
    private func paddedDescriptor(_ images: [Image]) -> [UInt8] {
        let text = Array(descriptor(images.map(\.bytes)).utf8)
        return text + [UInt8](repeating: UInt8(ascii: "\n"), count: descriptorBytes - text.count)
    }

    private func descriptor(_ lengths: [Int64]) -> String {
        let files = lengths.enumerated().map { #"    <File ovf:href="\#(imageName($0))" ovf:id="file\#($0 + 1)" ovf:size="\#($1)"/>"# }
        let disks = sizes.enumerated().map { index, size in
            """
                <Disk ovf:capacity="\(size)" ovf:diskId="disk\(index + 1)" ovf:fileRef="file\(index + 1)" \
            ovf:format="http://www.vmware.com/interfaces/specifications/vmdk.html#streamOptimized"/>
            """
        }
        let settings = [("firmware", hardware.isUEFI ? "efi" : "bios"), ("uuid", hardware.guest?.uuid.description)].compactMap {
            key, value in
            value.map { #"      <vmw:Config ovf:required="false" vmw:key="\#(key)" vmw:value="\#($0)"/>"# }
        }
        let networks = Set(hardware.addresses.indices.map(network)).sorted().map {
            #"    <Network ovf:name="\#($0)"><Description>A network</Description></Network>"#
        }
        let system =
            switch hardware.guest?.system {
            case .windows: #"ovf:id="1" vmw:osType="windows9Server64Guest""#
            case .linux: #"ovf:id="101" vmw:osType="otherLinux64Guest""#
            case .other, nil: #"ovf:id="102" vmw:osType="otherGuest64""#
            }
        let schemas = "http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2"
        return """
            <?xml version="1.0" encoding="UTF-8"?>
            <Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1"
                xmlns:rasd="\(schemas)/CIM_ResourceAllocationSettingData"
                xmlns:vssd="\(schemas)/CIM_VirtualSystemSettingData"
                xmlns:vmw="http://www.vmware.com/schema/ovf" xmlns:ovm="urn:ovm:ovf:1">
              <References>
            \(files.joined(separator: "\n"))
              </References>
              <DiskSection>
                <Info>The disks</Info>
            \(disks.joined(separator: "\n"))
              </DiskSection>
              <NetworkSection>
                <Info>The networks</Info>
            \(networks.joined(separator: "\n"))
              </NetworkSection>
              <VirtualSystem ovf:id="\(hardware.name)">
                <Info>A virtual machine</Info>
                <Name>\(hardware.name)</Name>
                <OperatingSystemSection \(system)><Info>A system with 64 bits</Info></OperatingSystemSection>
                <VirtualHardwareSection>
                  <Info>The hardware</Info>
                  <System>
                    <vssd:ElementName>Virtual Hardware Family</vssd:ElementName>
                    <vssd:InstanceID>0</vssd:InstanceID>
                    <vssd:VirtualSystemIdentifier>\(hardware.name)</vssd:VirtualSystemIdentifier>
                    <vssd:VirtualSystemType>vmx-13</vssd:VirtualSystemType>
                  </System>
            \((items + settings + [xenGuest]).joined(separator: "\n"))
                </VirtualHardwareSection>
              </VirtualSystem>
            </Envelope>

            """
    }

    /// The values that only Xen needs. Other importers may skip this element (DSP0243 §7.3).
    private var xenGuest: String {
        let names = devices.map { name in name.filter { $0.isASCII && ($0.isLetter || $0.isNumber) } }.joined(separator: " ")
        let type = hardware.guest?.domainType ?? .hvm
        return #"      <ovm:XenGuest ovf:required="false" ovm:type="\#(type.rawValue)" ovm:devices="\#(names)"/>"#
    }

    /// The network of an interface, without characters that mean something in XML.
    private func network(_ index: Int) -> String {
        guard let name = hardware.guest?.networks.dropFirst(index).first else { return "VM Network" }
        return String(name.map { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) ? $0 : "_" })
    }

    private var items: [String] {
        var items: [String] = []
        // The schema of CIM wants the properties in the order of the alphabet.
        func add(_ name: String, type: Int, _ properties: [String: String]) {
            let all = properties.merging(["ElementName": name, "InstanceID": "\(items.count + 1)", "ResourceType": "\(type)"]) { $1 }
            let lines = all.sorted { $0.key < $1.key }.map { "        <rasd:\($0.key)>\($0.value)</rasd:\($0.key)>\n" }
            items.append("      <Item>\n\(lines.joined())      </Item>")
        }
        add("Virtual CPUs", type: 3, ["AllocationUnits": "hertz * 10^6", "VirtualQuantity": "\(hardware.size.virtualCPUs)"])
        add("Memory", type: 4, ["AllocationUnits": "byte * 2^20", "VirtualQuantity": "\(hardware.size.memory.count)"])
        var parent = 0
        for index in sizes.indices {
            let (controller, place) = index.quotientAndRemainder(dividingBy: Self.connections.count)
            if place == 0 {
                add("SCSI controller \(controller)", type: 6, ["Address": "\(controller)", "ResourceSubType": "lsilogic"])
                parent = items.count
            }
            add(
                "Disk \(index + 1)", type: 17,
                ["AddressOnParent": "\(Self.connections[place])", "HostResource": "ovf:/disk/disk\(index + 1)", "Parent": "\(parent)"])
        }
        for (index, address) in hardware.addresses.enumerated() {
            let isConnected = hardware.guest?.unplugged.dropFirst(index).first != true
            var properties = ["AutomaticAllocation": "\(isConnected)", "Connection": network(index), "ResourceSubType": "E1000"]
            let octets = (0..<6).reversed().map { Hexadecimal.encode([UInt8(truncatingIfNeeded: address >> (8 * UInt64($0)))]) }
            if address != 0 { properties["Address"] = octets.joined(separator: ":") }
            add("Network interface \(index + 1)", type: 10, properties)
        }
        return items
    }
}
