import CXenLight
import Foundation
import Glibc
import Testing

@testable import XenAdapter

@Suite("Programs started by libxl inherit nothing from the agent", .timeLimit(.minutes(1)))
struct ChildProcessTests {
    @Test("an unmarked socket is closed in a child process, but standard output is not")
    func closesAtExec() throws {
        try #require(XenLibrary.isPreparingChildren)
        let socket = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
        try #require(socket > 2)
        defer { close(socket) }
        try #require(fcntl(socket, F_GETFD) & FD_CLOEXEC == 0)
        // 0 means that the descriptor is open in the child.
        #expect(try end(of: "[ -e /proc/self/fd/\(socket) ]") == .exited(1))
        #expect(try end(of: "[ -e /proc/self/fd/1 ]") == .exited(0))
        #expect(fcntl(socket, F_GETFD) & FD_CLOEXEC == 0, "the agent's own was marked")
    }

    @Test("the saved state and the command socket of a domain stay open in its device model, but not those of another domain")
    func keepsFilesOfDeviceModel() throws {
        try #require(XenLibrary.isPreparingChildren)
        let folder = NSTemporaryDirectory() + "/device-model-\(UUID())"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        // libxl has logged no domain in this thread, so 0 is the present one.
        let descriptors =
            try ["qemu-resume.0", "qemu-resume.7"].map { try file("\(folder)/\($0)") }
            + ["qmp-libxl-0", "qmp-libxl-7"].map { try listener("\(folder)/\($0)") }
        defer { descriptors.forEach { close($0) } }

        let isOpen = try descriptors.map { try end(of: "[ -e /proc/self/fd/\($0) ]") == .exited(0) }

        #expect(isOpen == [true, false, true, false])
    }

    private func file(_ path: String) throws -> Int32 {
        let descriptor = open(path, O_RDWR | O_CREAT, 0o600)
        try #require(descriptor > 2)
        return descriptor
    }

    private func listener(_ path: String) throws -> Int32 {
        let socket = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
        try #require(socket > 2)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let bytes = Array(path.utf8)
        try #require(bytes.count < MemoryLayout.size(ofValue: address.sun_path))
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: bytes) }
        let status = withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(socket, $0, socklen_t(MemoryLayout<sockaddr_un>.size)) }
        }
        try #require(status == 0)
        return socket
    }

    @Test("a signal that is blocked or ignored in the agent still ends a child", arguments: [SIGHUP, SIGTERM])
    func hearsSignals(_ signal: Int32) throws {
        try #require(XenLibrary.isPreparingChildren)
        var (all, former) = (sigset_t(), sigset_t())
        sigfillset(&all)
        pthread_sigmask(SIG_BLOCK, &all, &former)
        defer { pthread_sigmask(SIG_SETMASK, &former, nil) }
        #expect(try end(of: "kill -\(signal) $$; exit 0") == .killed(signal))
    }

    @Test("a child that finds a lock taken is replaced, so it cannot wait for ever")
    func replacesLockedChild() throws {
        try #require(XenLibrary.isPreparingChildren)
        // The children count themselves in shared memory. The first one waits as for the lock of a thread that it does not have.
        let children = try #require(mmap(nil, 4_096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0))
        defer { munmap(children, 4_096) }

        let child = ovm_fork_with_free_locks(
            { children in
                guard let count = children?.assumingMemoryBound(to: Int32.self) else { return }
                count.pointee += 1
                while count.pointee == 1 { pause() }
            }, children)
        if child == 0 { _exit(7) }

        var status: Int32 = 0
        try #require(child > 0 && waitpid(child, &status, 0) == child)
        #expect(status >> 8 == 7)
        #expect(children.load(as: Int32.self) >= 2)
    }

    private enum End: Equatable {
        case exited(Int32)
        case killed(Int32)
    }

    /// Forks as libxl does and runs a shell script in the child.
    private func end(of script: String) throws -> End {
        typealias Fork = @convention(c) () -> pid_t
        let fork = unsafeBitCast(try #require(dlsym(nil, "fork")), to: Fork.self)
        let program = try #require(strdup("/bin/sh"))
        var words: [UnsafeMutablePointer<CChar>?] = [program, strdup("-c"), strdup(script), nil]
        defer { words.forEach { free($0) } }
        // Do not allocate memory between the fork and the exec. Another thread may have held the allocator's lock.
        let child = words.withUnsafeMutableBufferPointer { words in
            let list = words.baseAddress
            let child = fork()
            if child == 0 {
                if let list { execv(program, list) }
                _exit(127)
            }
            return child
        }
        try #require(child > 0)
        var status: Int32 = 0
        while waitpid(child, &status, 0) < 0 { try #require(errno == EINTR) }
        return status & 0x7F == 0 ? .exited(status >> 8 & 0xFF) : .killed(status & 0x7F)
    }
}
