import FoundationEssentials
import Glibc

/// The folder with the disks of a demonstration: `storage` in its own folder.
///
/// The pool refuses repositories in the home of root, because other files there are secret. So `storage` is then a link to a new folder in
/// /var/tmp.
enum DemoStorage {
    private static let outside = "/var/tmp/ovm-demo-"

    /// - Returns: the path of the repository.
    static func make(in folder: String) throws -> String {
        let path = "\(folder)/storage"
        guard URL(filePath: folder).resolvingSymlinksInPath().path.hasPrefix("/root/") else {
            try FileManager.default.createDirectory(
                atPath: path, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
            return path
        }
        // mkdtemp replaces the letters X with random ones. So no other user can know the name and make the folder before.
        var template = Array("\(outside)XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else {
            throw DemoError("The demo cannot create a folder for its disks in /var/tmp. Make /var/tmp writable, then try again.")
        }
        let target = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        try FileManager.default.createSymbolicLink(atPath: path, withDestinationPath: target)
        return target
    }

    /// Deletes the folder to which the link of a former demonstration leads.
    static func removeTarget(in folder: String) {
        do {
            let target = try FileManager.default.destinationOfSymbolicLink(atPath: "\(folder)/storage")
            guard target.hasPrefix(outside), !target.dropFirst(outside.count).contains("/") else { return }
            try FileManager.default.removeItem(atPath: target)
        } catch {
            // Most demonstrations have no link.
            return
        }
    }
}
