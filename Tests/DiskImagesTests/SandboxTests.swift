import AgentPorts
import Foundation
import Glibc
import PoolModel
import Testing

@testable import DiskImages

/// These tests leave out our own reader, as if it had overlooked something.
@Suite("The sandbox for foreign files")
struct SandboxTests {
    private static let secret = "the secret of the server"
    private let workshop: Workshop
    private let sandbox = Sandbox()

    init() throws {
        workshop = try Workshop()
        try workshop.write(String(repeating: Self.secret, count: 100_000).utf8, to: "secret")
        try workshop.write([UInt8](repeating: 0, count: 8 << 20), to: "draft")
    }

    /// Runs `qemu-img convert` as a careless caller would: QEMU may open all files that the header names.
    private func convert(_ name: String, from format: String) -> String? {
        let job = Sandbox.Job(
            program: "/usr/bin/qemu-img", package: "qemu-utils",
            arguments: ["convert", "-n", "-f", format, "-O", "raw", Sandbox.source, Sandbox.draft], source: workshop.path(name),
            draft: workshop.path("draft"))
        do throws(VolumeError) { try sandbox.run(job, check: { () throws(VolumeError) in }, onOutput: { _ in }) } catch {
            return error.message
        }
        return nil
    }

    @Test("an image that names a file of the server as its backing or data file cannot read that file")
    func hidesFiles() throws {
        let secret = workshop.path("secret")
        try workshop.run("qemu-img", "create", "-q", "-f", "qcow2", "-b", secret, "-F", "raw", "backing.qcow2", "2M")
        try workshop.run(
            "qemu-img", "create", "-q", "-f", "qcow2", "-o", "data_file=\(workshop.path("data")),data_file_raw=on", "data.qcow2", "2M")
        try workshop.run("cp", "secret", "data")
        // A list of other files, as VMware has it for a disk in several files.
        let list = """
            # Disk DescriptorFile
            version=1
            CID=fffffffe
            parentCID=ffffffff
            createType="monolithicFlat"
            RW 4096 FLAT "\(secret)" 0

            """
        try workshop.write(list.utf8, to: "list.vmdk")

        for (name, format) in [("backing.qcow2", "qcow2"), ("data.qcow2", "qcow2"), ("list.vmdk", "vmdk")] {
            // Outside of the sandbox the trick works.
            try workshop.run("qemu-img", "convert", "-f", format, "-O", "raw", name, "\(name).stolen")
            #expect(try workshop.read("\(name).stolen").starts(with: Self.secret.utf8), "\(name)")

            let message = convert(name, from: format)

            #expect(
                message?.hasPrefix("qemu-img refused the file: ") == true && message?.contains("No such file") == true, "\(message ?? "")")
            #expect(try workshop.read("draft") == [UInt8](repeating: 0, count: 8 << 20), "\(name)")
        }
    }

    @Test("a program that a file has taken over sees two files and the libraries, and can write only to the draft")
    func separates() throws {
        let script = """
            echo /*; echo "process $$"
            echo x 2>/dev/null >/source && echo "source changed"
            echo x 2>/dev/null >/usr/lib/ovm-test && echo "libraries changed"
            echo x 2>/dev/null >/big && echo "memory filled"
            { exec 3<>/dev/tcp/127.0.0.1/22; } 2>/dev/null && echo "network reached"
            echo y >/draft
            """
        try workshop.write("image".utf8, to: "image")
        let job = Sandbox.Job(
            program: "/usr/bin/bash", package: "bash", arguments: ["-c", script], source: workshop.path("image"),
            draft: workshop.path("draft"))

        let output = String(decoding: try sandbox.output(of: job) { () throws(VolumeError) in }, as: UTF8.self)

        // Process 1 is bubblewrap's own, within new process numbers.
        #expect(output == "/dev /draft /lib /lib64 /source /usr\nprocess 2\n")
        #expect(try workshop.read("image") == Array("image".utf8))
        #expect(try workshop.read("draft") == Array("y\n".utf8))
    }

    @Test("a program cannot make the draft a setuid program")
    func keepsModes() throws {
        try workshop.write("image".utf8, to: "image")
        let job = Sandbox.Job(
            program: "/usr/bin/chmod", package: "coreutils", arguments: ["4755", "/draft"], source: workshop.path("image"),
            draft: workshop.path("draft"))

        #expect(throws: VolumeError.self) { _ = try sandbox.output(of: job) { () throws(VolumeError) in } }
        var status = stat()
        #expect(stat(workshop.path("draft"), &status) == 0 && status.st_mode & 0o4111 == 0)
    }

    @Test("a signal to the program's process group does not reach the agent")
    func keepsSignals() throws {
        try workshop.write("image".utf8, to: "image")
        // Without a session of its own, this would kill the tests.
        let job = Sandbox.Job(program: "/usr/bin/bash", package: "bash", arguments: ["-c", "kill -KILL 0"], source: workshop.path("image"))

        #expect(throws: VolumeError.self) { _ = try sandbox.output(of: job) { () throws(VolumeError) in } }
    }

    @Test("the memory of the program is limited, and a program that never ends is killed")
    func limits() throws {
        try workshop.write("image".utf8, to: "image")
        let greedy = Sandbox.Job(
            program: "/usr/bin/dd", package: "coreutils", arguments: ["if=/source", "of=/dev/null", "bs=1G"], source: workshop.path("image")
        )
        let endless = Sandbox.Job(
            program: "/usr/bin/bash", package: "bash", arguments: ["-c", "exec >&- 2>&-; while :; do :; done"],
            source: workshop.path("image"))
        var checks = 0

        #expect(throws: VolumeError.self) { _ = try sandbox.output(of: greedy) { () throws(VolumeError) in } }
        #expect(throws: StopSign.cancelled) {
            _ = try sandbox.output(of: endless) { () throws(VolumeError) in
                checks += 1
                if checks > 5 { throw StopSign.cancelled }
            }
        }
    }

    @Test("a sandbox that is killed during its start leaves no process")
    func leavesNoProcess() throws {
        try workshop.write("image".utf8, to: "image")
        let source: String = workshop.path("image")
        let job: Sandbox.Job = Sandbox.Job(program: "/usr/bin/tail", package: "coreutils", arguments: ["-f", "/source"], source: source)
        func survivors() -> [Int32] {
            ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap { Int32($0) }.filter { process in
                let words: Data? = try? FileHandle(forReadingAtPath: "/proc/\(process)/cmdline")?.readToEnd()
                return String(decoding: words ?? Data(), as: UTF8.self).contains(source)
            }
        }

        for round in 0..<100 {
            let end: ContinuousClock.Instant = ContinuousClock.now + .microseconds(200 * round)
            #expect(throws: StopSign.cancelled) {
                _ = try sandbox.output(of: job) { () throws(VolumeError) in
                    while ContinuousClock.now < end { sched_yield() }
                    throw StopSign.cancelled
                }
            }
        }

        let deadline: ContinuousClock.Instant = ContinuousClock.now + .seconds(20)
        while !survivors().isEmpty, ContinuousClock.now < deadline { sched_yield() }
        let left: [Int32] = survivors()
        for process in left { kill(process, SIGKILL) }
        #expect(left.isEmpty)
    }

    @Test("a missing program is named with its package")
    func namesPackage() throws {
        let job = Sandbox.Job(
            program: "/usr/bin/no-such-program", package: "no-such-package", arguments: [], source: workshop.path("secret"))

        let error = #expect(throws: VolumeError.self) { _ = try sandbox.output(of: job) { () throws(VolumeError) in } }

        #expect(
            error?.message == """
                The program /usr/bin/no-such-program is missing on a server. Run `apt-get install no-such-package` on all servers, then \
                try again.
                """)
    }
}
