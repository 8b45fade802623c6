import AgentPorts
import FoundationEssentials
import PoolModel

extension Sandbox.Job {
    private static let qemuImage = "/usr/bin/qemu-img"

    /// `qemu-img info` for one image of a package.
    static func describe(_ member: PackageMember, of path: String) -> Sandbox.Job {
        Sandbox.Job(
            program: qemuImage, package: "qemu-utils", arguments: ["info", "--output=json", address(of: member, in: path)], source: path)
    }

    /// `qemu-img map` for one image of a package.
    static func map(_ member: PackageMember, of path: String) -> Sandbox.Job {
        Sandbox.Job(
            program: qemuImage, package: "qemu-utils", arguments: ["map", "--output=json", address(of: member, in: path)], source: path)
    }

    /// `qemu-img convert` for one slice of an image's disk. The draft has its size already, and reads as zeros.
    static func convert(_ slice: ImageConversion.Slice, of member: PackageMember, in path: String, to draft: String) -> Sandbox.Job {
        let window = "\"driver\":\"raw\",\"offset\":\(slice.offset)," + (slice.length.map { "\"size\":\($0)," } ?? "")
        // Another program may write another slice at the same time.
        let target = "{\"driver\":\"\(driver(of: draft))\",\"locking\":\"off\",\"filename\":\"\(Sandbox.draft)\"}"
        return Sandbox.Job(
            program: qemuImage, package: "qemu-utils",
            arguments: [
                "convert", "-p", "-n", "--target-is-zero", "-O", "raw",
                "json:{\(window)\"file\":\(image(of: member, in: path))}", "json:{\(window)\"file\":\(target)}",
            ], source: path, draft: draft)
    }

    private static func driver(of path: String) -> String { Sandbox.isDevice(path) ? "host_device" : "file" }

    private static func address(of member: PackageMember, in path: String) -> String { "json:\(image(of: member, in: path))" }

    /// The image as QEMU finds it in the sandbox. The format is given, so QEMU never guesses it. `"backing":null` keeps QEMU from opening
    /// the file that a header names.
    private static func image(of member: PackageMember, in path: String) -> String {
        let file = "{\"driver\":\"\(driver(of: path))\",\"filename\":\"\(Sandbox.source)\"}"
        // Only a package or an unpacked copy has more than the image. QEMU wants whole sectors, and the last one is filled with zeros.
        let sectors = (member.length + ImageHeader.sectorBytes - 1) / ImageHeader.sectorBytes
        let place =
            member.offset == 0 && !member.isPacked ? "" : "\"offset\":\(member.offset),\"size\":\(sectors * ImageHeader.sectorBytes),"
        let part = "{\"driver\":\"raw\",\(place)\"file\":\(file)}"
        // For most makers, QEMU would compute the size from cylinders and heads, and lose the last sectors.
        let size = member.format == .vhd ? "\"force_size_calc\":\"current_size\"," : ""
        return member.format == .raw ? part : "{\"driver\":\"\(member.format.rawValue)\",\(size)\"backing\":null,\"file\":\(part)}"
    }
}

/// The output of `qemu-img info`. It comes from a program that a hostile file may have taken over.
struct ImageDescription: Decodable {
    private struct Details: Decodable {
        struct Data: Decodable {
            let dataFile: String?

            enum CodingKeys: String, CodingKey { case dataFile = "data-file" }
        }

        let data: Data?
    }

    private let format: String
    private let virtualSize: Int64
    private let backingFile: String?
    private let isEncrypted: Bool?
    private let details: Details?

    enum CodingKeys: String, CodingKey {
        case format
        case virtualSize = "virtual-size"
        case backingFile = "backing-filename"
        case isEncrypted = "encrypted"
        case details = "format-specific"
    }

    /// Returns the size of the disk in bytes.
    static func size(in output: [UInt8], of image: ForeignBytes, _ format: PackageMember.Format) throws(VolumeError) -> Int64 {
        let description: ImageDescription
        do { description = try JSONDecoder().decode(ImageDescription.self, from: Data(output)) } catch {
            throw image.refusal("is not a disk image that qemu-img can read", "Check the file on your computer, then upload it again.")
        }
        guard description.isEncrypted != true else {
            throw image.refusal("is encrypted", "Decrypt it on your computer with `qemu-img convert`, then upload the result.")
        }
        let isWhole = description.backingFile == nil && description.details?.data?.dataFile == nil
        guard description.format == format.rawValue, isWhole else {
            throw image.refusal(
                "refers to other files, such as a backing file",
                "Run `qemu-img convert -O qcow2 FILE new.qcow2` on a computer that has all these files, then upload new.qcow2.")
        }
        try ImageHeader.check(size: description.virtualSize, of: image)
        return description.virtualSize
    }
}
