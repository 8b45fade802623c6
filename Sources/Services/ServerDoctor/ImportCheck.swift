import AgentPorts
import APIDocuments
import DiskImages
import Glibc
import NetworkPorts
import PoolModel
import SeedImages
import ServerEnvironment

/// Imports a tiny image and makes a seed image, with the same code as the agent.
enum ImportCheck {
    /// One block of a raw image.
    private static let content = String(repeating: "ovm doctor test\n", count: 256)

    static func run() async -> CheckResult {
        var limits = ImageLimits()
        limits.pause = limits.inspection
        let tool = DiskImageTool(limits: limits)
        var fault = ServerFault.importFails
        do throws(VolumeError) {
            let folder = try TemporaryFolder([("image", content)], later: ["disk"])
            defer { withExtendedLifetime(folder) {} }
            let (image, disk) = ("\(folder.path)/image", "\(folder.path)/disk")
            for member in try await tool.inspect(image, name: "the test image").members {
                try await tool.convert(member, of: image, to: disk) { _ in }
            }
            guard SystemFile.text(disk)?.utf8.starts(with: content.utf8) == true else {
                throw VolumeError(.other, "The imported disk differs from the test image.")
            }
            fault = .firstBootFails
            let seeds = SeedFolder(folder: folder.path)
            let seed = Seed(machine: UniqueIdentifier(high: 0, low: 0), hostName: "doctor", user: "doctor")
            do { unlink(try await seeds.write(seed)) } catch { throw VolumeError(.other, error.message) }
        } catch {
            let packages = fault == .importFails ? "qemu-utils bubblewrap" : "xorriso"
            return .failed(
                fault, "\(fault.cause) \(error.message)",
                fix: "Run `apt-get install \(packages)`. The sandbox also needs space in /tmp, and the right to make namespaces and mounts."
            )
        }
        return .passed(.importSandbox, "A test image was imported, and a seed image for cloud-init was made.")
    }
}
