import Foundation
import Testing

@testable import SelfTestGuest

@Suite("The boot files of the self-test's guest", .timeLimit(.minutes(3)))
struct ImageTests {
    private func shell(_ script: String, in folder: String) throws -> String {
        String(decoding: try ServerFiles.output(of: "/bin/sh", ["-ec", "cd \(folder); \(script)"], mayBeEmpty: true), as: UTF8.self)
    }

    /// A server that runs the kernel 6.1, and has the files of `release`.
    private func makeServer(in root: String, release: String = "6.1", dependencies: String, builtIn: String = "") throws {
        try put("6.1\n", at: "\(root)/proc/sys/kernel/osrelease")
        try put("root=/dev/md0 mitigations=auto,nosmt console=tty0\n", at: "\(root)/proc/cmdline")
        try put("", at: "\(root)/boot/vmlinuz-\(release)")
        try put(dependencies, at: "\(root)/lib/modules/\(release)/modules.dep")
        try put(builtIn, at: "\(root)/lib/modules/\(release)/modules.builtin")
    }

    private func unpack(_ image: GuestImage, in root: String) throws {
        try Data(image.ramdisk).write(to: URL(filePath: "\(root)/ramdisk"))
        _ = try shell("mkdir guest; cd guest; /bin/busybox cpio -i <../ramdisk", in: root)
    }

    @Test("the ramdisk has the unpacked drivers in their order, and all that BusyBox needs")
    func builds() async throws {
        try await withFolder { root in
            try makeServer(in: root, dependencies: "k/xen-blkfront.ko.xz: k/upper.ko.gz k/lower.ko\nk/xen-netfront.ko.zst: k/lower.ko\n")
            try makeServer(in: root, release: "6.9", dependencies: "")
            _ = try shell(
                """
                mkdir k; cd k; printf 1 >lower.ko; printf 22 | gzip >upper.ko.gz
                printf 333 | xz --check=crc32 >xen-blkfront.ko.xz; printf 4444 | zstd >xen-netfront.ko.zst
                """, in: "\(root)/lib/modules/6.1")

            let image = try GuestImage(root: root)
            try unpack(image, in: root)

            #expect(image.kernel == "\(root)/boot/vmlinuz-6.1" && image.commandLine == "console=hvc0 quiet mitigations=auto,nosmt")
            #expect(try shell("cat guest/modules/*", in: root) == "1223334444")
            #expect(try shell("unshare --map-root-user chroot guest /bin/busybox sh -n /init; echo runs", in: root) == "runs\n")
        }
    }

    @Test("a program gets its libraries also if its build ID stands right before the name of its loader, as in Debian 13")
    func findsLoader() async throws {
        try await withFolder { root in
            try makeServer(in: root, dependencies: "", builtIn: "k/xen-blkfront.ko\nk/xen-netfront.ko\n")
            var program = Array(try Data(contentsOf: URL(filePath: "/bin/dash")))
            program[try #require(program.firstRange(of: Array("/lib64/ld-linux".utf8))).lowerBound - 1] = 0x75
            try Data(program).write(to: URL(filePath: "\(root)/program"))

            try unpack(try GuestImage(root: root, busyBox: "\(root)/program"), in: root)

            #expect(try shell("unshare --map-root-user chroot guest /bin/busybox -c 'echo runs'", in: root) == "runs\n")
        }
    }

    @Test("another kernel stands in for a removed one, and a built-in driver needs no module")
    func standsIn() async throws {
        try await withFolder { root in
            try makeServer(in: root, release: "6.12", dependencies: "", builtIn: "k/xen-blkfront.ko\nk/xen-netfront.ko\n")

            let image = try GuestImage(root: root)
            try unpack(image, in: root)

            #expect(image.kernel == "\(root)/boot/vmlinuz-6.12")
            #expect(try shell("ls guest/modules", in: root) == "")
        }
    }

    @Test("the release of the running kernel can be read")
    func readsRelease() throws {
        #expect(try ServerFiles.lines(of: "/proc/sys/kernel/osrelease").map { "\($0)\n" } == [try shell("uname -r", in: "/")])
    }

    @Test("an error names the part that the server lacks")
    func namesMissingParts() async throws {
        try await withFolder { root in
            func cause(busyBox: String = "/bin/busybox") -> String {
                do throws(GuestImageError) { return try GuestImage(root: root, busyBox: busyBox).kernel } catch { return error.cause }
            }
            try makeServer(in: root, dependencies: "k/xen-blkfront.ko.xz:\n")
            #expect(cause(busyBox: "\(root)/none").contains("needs BusyBox"))
            #expect(cause().contains("the driver xen-netfront"))
            try makeServer(in: root, dependencies: "k/xen-blkfront.ko.xz:\n", builtIn: "k/xen-netfront.ko\n")
            try put("no archive", at: "\(root)/lib/modules/6.1/k/xen-blkfront.ko.xz")
            #expect(cause().contains("xzcat"))
            try FileManager.default.removeItem(atPath: "\(root)/boot")
            #expect(cause().contains("a kernel in /boot"))
        }
    }
}
