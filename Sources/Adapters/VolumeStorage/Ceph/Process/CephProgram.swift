import CLinuxFiles
import Glibc
import ServerEnvironment
import SystemBasics

/// `ovm ceph-client`: the only process that loads Ceph's libraries. It answers the agent on the socket that is its standard input.
package enum CephProgram {
    package static let name: String = "ceph-client"
    /// An image can name a file of this server as its source, so the libraries must not run as root. Debian reserves this id.
    private static let user: UInt32 = 65_533

    package static func run() -> Never {
        _ = ovm_name_thread("ovm.ceph")
        ProcessSettings.disableCoreDumps()
        guard geteuid() != 0 || leaveRoot(), SystemThread.start(name: "ovm.ceph.end", { endWithAgent() }) else { _exit(1) }
        let channel: CephChannel = CephChannel(socket: 0, deadline: nil, stop: StopSign())
        var cluster: CephCluster?
        while let message: CephChannel.Message = channel.receive() {
            guard let request: CephRequest = SmallDocument.decode(CephRequest.self, message.bytes) else { _exit(2) }
            guard channel.send(answer(request, &cluster)) else { break }
        }
        _exit(0)
    }

    private static func answer(_ request: CephRequest, _ cluster: inout CephCluster?) -> CephChannel.Message {
        do {
            if case .logIn(let user, let pool, let options) = request {
                cluster = try CephCluster(user: user, pool: pool, options: options)
                return CephChannel.Message(code: 0, bytes: [])
            }
            guard let output: [UInt8] = try cluster?.perform(request) else { throw CephFault(EIO, "no login") }
            guard output.count <= CephChannel.mostBytes else { throw CephFault.tooLarge }
            return CephChannel.Message(code: 0, bytes: output)
        } catch {
            let fault: CephFault = error as? CephFault ?? CephFault(EIO, "\(error)")
            return CephChannel.Message(code: fault.code, bytes: Array(fault.reason.utf8))
        }
    }

    /// The C library changes all threads. Afterwards no other process of that user can read the memory of this one.
    private static func leaveRoot() -> Bool { setgroups(0, nil) == 0 && setgid(user) == 0 && setuid(user) == 0 }

    /// A call of a dead agent must not go on beside the next agent. Linux reports the closed socket without a request for it.
    private static func endWithAgent() {
        var entry: pollfd = pollfd(fd: 0, events: 0, revents: 0)
        while poll(&entry, 1, -1) <= 0 {}
        _exit(0)
    }
}
