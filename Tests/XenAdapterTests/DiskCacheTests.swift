import Foundation
import Testing
import XenAdapter

@Suite("Cached disk data in Domain-0") struct DiskCacheTests {
    private func withFolder(_ body: (String) throws -> Void) throws {
        let folder = NSTemporaryDirectory() + "/disk-\(UUID())"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try body(folder)
    }

    @Test("a disk file is synced, also through a link, and a missing file or a device without a cache has nothing to write")
    func syncs() throws {
        try withFolder { (folder) throws in
            try Data("disk".utf8).write(to: URL(fileURLWithPath: "\(folder)/disk.img"))
            try FileManager.default.createSymbolicLink(atPath: "\(folder)/link", withDestinationPath: "disk.img")

            for path in ["\(folder)/disk.img", "\(folder)/link", "\(folder)/gone.img", "\(folder)/disk.img/gone", "/dev/null"] {
                try DiskCache.sync(path, blockDevices: folder)
            }
        }
    }

    @Test("a disk that cannot be found because of an error does not count as missing")
    func fails() throws {
        try withFolder { (folder) throws in
            try FileManager.default.createSymbolicLink(atPath: "\(folder)/loop", withDestinationPath: "loop")

            let failure = #expect(throws: DiskFailure.self) { try DiskCache.sync("\(folder)/loop", blockDevices: folder) }
            #expect(failure?.reason == "The server could not access \(folder)/loop: Too many levels of symbolic links.")
            #expect(failure?.isFinal == false)
        }
    }

    @Test("only a queued write on a disk that the guest leaves holds it back")
    func findsQueuedWrites() throws {
        try withFolder { (folder) throws in
            for (device, name, requests) in [("dm-0", "1.51712", "3 0"), ("dm-1", "12.51712", "0 0"), ("dm-2", "12.51728", "0 10")] {
                try FileManager.default.createDirectory(atPath: "\(folder)/\(device)/dm", withIntermediateDirectories: true)
                try Data("ovm.disk.\(name)\n".utf8).write(to: URL(fileURLWithPath: "\(folder)/\(device)/dm/name"))
                try Data("   \(requests)\n".utf8).write(to: URL(fileURLWithPath: "\(folder)/\(device)/inflight"))
            }

            #expect(QueuedWrites(of: 1, blockDevices: folder).drain(within: .zero))
            #expect(!QueuedWrites(of: 12, blockDevices: folder).drain(within: .zero))
            #expect(QueuedWrites(of: 12, except: ["51728"], blockDevices: folder).drain(within: .zero))
            #expect(QueuedWrites(of: 7, foreign: ["dm-1", "gone"], blockDevices: folder).drain(within: .zero))
            #expect(!QueuedWrites(of: 7, foreign: ["dm-2"], blockDevices: folder).drain(within: .zero))
        }
    }

    @Test("a multipath device with a blocked path may hold writes that the kernel does not count", arguments: [false, true])
    func looksAtPaths(isBlocked: Bool) throws {
        try withFolder { (folder) throws in
            for (name, text) in [("dm/uuid", "mpath-36"), ("slaves/sda/device/state", isBlocked ? "blocked" : "running")] {
                let file = URL(fileURLWithPath: "\(folder)/0:0/\(name)")
                try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
                try Data(text.utf8).write(to: file)
            }
            let writes = QueuedWrites(of: 7, foreign: ["0:0"], blockDevices: folder)

            #expect(writes.drain(within: isBlocked ? .zero : .seconds(300)) == !isBlocked)
        }
    }

    @Test("the loop devices of a file are found by the kernel's file name")
    func findsLoopDevices() throws {
        try withFolder { (folder) throws in
            for (device, file) in [("loop1", "/nfs/a.img"), ("loop0", "/nfs/a.img"), ("loop2", "/nfs/a.img.old"), ("sda", "/nfs/a.img")] {
                try FileManager.default.createDirectory(atPath: "\(folder)/\(device)/loop", withIntermediateDirectories: true)
                try Data("\(file)\n".utf8).write(to: URL(fileURLWithPath: "\(folder)/\(device)/loop/backing_file"))
            }
            try FileManager.default.createDirectory(atPath: "\(folder)/loop3", withIntermediateDirectories: true)

            #expect(DiskCache.loopDevices(of: "/nfs/a.img", in: folder) == ["loop0", "loop1"])
        }
    }
}
