import Glibc
import NetworkPorts
import PoolModel
import SystemBasics
import Testing

@testable import HostNetworks

/// A server: a network namespace, a folder, and stand-ins for the programs of Xen. Its bridge `lan` has the address 10.0.0.1.
final class Scene: Sendable {
    private static let unshare = unsafeBitCast(dlsym(dlopen(nil, RTLD_NOW), "unshare"), to: (@convention(c) (Int32) -> Int32).self)
    private static let setns = unsafeBitCast(dlsym(dlopen(nil, RTLD_NOW), "setns"), to: (@convention(c) (Int32, Int32) -> Int32).self)
    private static let networkNamespace: Int32 = 0x4000_0000

    let folder = "/var/tmp/ovm-networks-\(UInt64.random(in: 0...(.max)))"
    private let namespace: Int32
    /// Names the namespace for `ip`.
    var path: String { "/proc/\(getpid())/fd/\(namespace)" }

    init() async throws {
        namespace = await Self.onThread { Self.unshare(Self.networkNamespace) == 0 ? open("/proc/thread-self/ns/net", O_CLOEXEC) : -1 }
        try #require(namespace >= 0)
        let standIns = [
            "xenstore-read": "cd \(folder)/store && cat $*", "xenstore-ls": "cat \(folder)/report",
            "xenstore-write": "echo $2 > \(folder)/error; echo $* > \(folder)/written",
            "vif-bridge": """
            [ $2 = type_if=tap ] && port=$INTERFACE || port=$vif
            echo $1 >> \(folder)/calls
            case $1 in
              online | add) ip link set $port address fe:ff:ff:ff:ff:ff master $(xenstore-read $XENBUS_PATH/bridge) up ;;
              *) ip link set $port down nomaster ;;
            esac
            """,
        ]
        for (name, text) in standIns { try WholeFile.write("#!/bin/sh\n\(text)\n", to: "\(folder)/\(name)", mode: 0o700) }
        try await run("ip link set lo up; ip link add lan up type bridge mcast_snooping 0; ip address add 10.0.0.1/24 dev lan")
    }

    deinit {
        close(namespace)
        _ = ProgramStart(path: "/bin/rm", arguments: ["-r", folder]).run()
    }

    /// Two servers whose bridges `lan` are joined. The second has the addresses 10.0.0.2 and fd00::2.
    static func pair() async throws -> [Scene] {
        let scenes = [try await Scene(), try await Scene()]
        try await scenes[0].run("ip link add eth0 type veth peer name eth0 netns \(scenes[1].path)")
        try await scenes[1].run("ip address flush dev lan; ip address add 10.0.0.2/24 dev lan")
        for (number, scene) in zip(1..., scenes) {
            try await scene.run("ip link set lan address 02:00:00:00:01:0\(number); ip link set eth0 master lan up")
            try await scene.run("ip address add fd00::\(number)/64 dev lan nodad")
            for peer in ["10.0.0.", "fd00::"] {
                try await scene.run("ip neighbour add \(peer)\(3 - number) lladdr 02:00:00:00:01:0\(3 - number) dev lan")
            }
        }
        for scene in scenes {
            try await scene.awaitForwarding("eth0")
            try await scene.run("until ip link show lan | grep -q 'state UP'; do :; done")
        }
        return scenes
    }

    /// Each call stands for a new start of the agent.
    func agent(grace: Duration = .seconds(600), deviceModelUsers: ClosedRange<UInt32>? = nil) -> LinuxNetworks {
        var paths = LinuxNetworks.Paths()
        paths.script = "\(folder)/hook"
        paths.rules = "\(folder)/rules"
        paths.dhcp = "\(folder)/dhcp"
        paths.tunnelKey = "\(folder)/tunnel.key"
        paths.tunnelFault = "\(folder)/silent"
        paths.bridgeScript = "\(folder)/vif-bridge"
        paths.programs.insert(folder, at: 0)
        return LinuxNetworks(paths: paths, deviceModelUsers: deviceModelUsers, grace: grace, readingPause: .zero) { self.enter() }
    }

    @discardableResult
    func run(_ script: String) async throws -> String {
        try await inside { Result { try Programs(folders: ["/bin"]).run("bash", ["-ec", "cd \(self.folder)\n\(script)"]) } }.get()
            .withoutOuterSpaces
    }

    /// Makes a port as libxl does. `isHooked` false uses Xen's script alone.
    func attach(_ name: String, _ filter: PortFilter, isHooked: Bool = true) async throws -> Tap {
        let tap = try await makeTap(name)
        let node = "store/\(Self.backend(name))"
        try await run("mkdir -p \(node); echo \(filter.address.macText) > \(node)/mac; echo \(filter.bridge) > \(node)/bridge")
        try await call(isHooked ? "hook" : "vif-bridge", name, isAdded: true)
        try await awaitForwarding(name)
        return tap
    }

    func call(_ script: String, _ name: String, isAdded: Bool) async throws {
        let vif = name.prefix { $0 != "-" }
        let arguments = vif == name ? "\(isAdded ? "online" : "offline") type_if=vif" : "\(isAdded ? "add" : "remove") type_if=tap"
        try await run("PATH=$PWD:$PATH XENBUS_PATH=\(Self.backend(name)) vif=\(vif) INTERFACE=\(vif)-emu ./\(script) \(arguments)")
    }

    /// A port without a filter, which stands for the rest of the network.
    func wire(on bridge: String = "lan") async throws -> Tap {
        let tap = try await makeTap("wire")
        try await run("ip link set wire master \(bridge) up")
        try await awaitForwarding("wire")
        return tap
    }

    /// The kernel reports a carrier a moment late.
    func awaitForwarding(_ port: String) async throws {
        try await run("until ip link show \(port) > /dev/null; bridge link show dev \(port) | grep -q forwarding; do :; done")
    }

    /// Receives the frames of one type that reach the protocols of Domain-0.
    func listen(to type: UInt16) async -> Tap {
        Tap(
            await inside {
                socket(AF_PACKET, Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), Int32(type.bigEndian))
            })
    }

    /// Receives all frames that one device sends or receives.
    func capture(on device: String) async throws -> Tap {
        let descriptor = await inside { () -> Int32 in
            let descriptor = socket(AF_PACKET, Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
            // A `sockaddr_ll` with ETH_P_ALL.
            var target: [UInt8] = NetlinkBytes.of(UInt16(AF_PACKET)) + [0, 3]
            target += NetlinkBytes.of(if_nametoindex(device)) + [UInt8](repeating: 0, count: 12)
            let status = target.withUnsafeBytes { bind(descriptor, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), 20) }
            return status == 0 ? descriptor : -1
        }
        try #require(descriptor >= 0)
        return Tap(descriptor)
    }

    /// Lets `ip` make the device of WireGuard with wireguard-go, because not each kernel has the module. That program ends with the folder.
    /// `wg` records its arguments.
    func useWireGuardOfUserSpace() async throws {
        let standIns = [
            "apart": """
            mkdir -p /run/wireguard \(folder)/sockets
            exec unshare --mount sh -ec 'mount --bind \(folder)/sockets /run/wireguard; exec "$@"' sh "$@"
            """,
            "wg": "echo $* >> \(folder)/wg-calls; exec \(folder)/apart /usr/bin/wg $*",
            "ip": """
            [ "$1" = -batch ] || exec /bin/ip "$@"
            commands=$(cat)
            case $commands in
              'link add name ovmwg '*' type wireguard')
                [ ! -e \(folder)/no-module ] || { echo 'Error: Unknown device type.' >&2; exit 2; }
                while [ -e \(folder)/sockets/ovmwg.sock ]; do :; done
                \(folder)/apart /usr/bin/wireguard-go ovmwg < /dev/null > /dev/null 2>&1 || exit 1
                commands=${commands% type wireguard}
                commands="link set dev ${commands#link add name }" ;;
            esac
            echo "$commands" | /bin/ip -batch -
            """,
        ]
        for (name, text) in standIns {
            try WholeFile.write("#!/bin/sh\nPATH=/usr/bin:/bin\n\(text)\n", to: "\(folder)/\(name)", mode: 0o700)
        }
    }

    private static func backend(_ name: String) -> String {
        "backend/vif/" + name.dropFirst(3).prefix { $0 != "-" }.split(separator: ".").joined(separator: "/")
    }

    private func makeTap(_ name: String) async throws -> Tap {
        let descriptor = await inside {
            // TUNSETIFF with IFF_TAP and IFF_NO_PI.
            var request = Array(name.utf8) + [UInt8](repeating: 0, count: 40 - name.utf8.count)
            (request[16], request[17]) = (0x02, 0x10)
            let descriptor = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC)
            return ioctl(descriptor, 0x4004_54CA, &request) == 0 ? descriptor : -1
        }
        try #require(descriptor >= 0)
        return Tap(descriptor)
    }

    private func enter() { precondition(Self.setns(namespace, Self.networkNamespace) == 0, "a test could not enter its namespace") }

    private func inside<Value: Sendable>(_ work: @escaping @Sendable () -> Value) async -> Value {
        await Self.onThread {
            self.enter()
            return work()
        }
    }

    private static func onThread<Value: Sendable>(_ work: @escaping @Sendable () -> Value) async -> Value {
        await withCheckedContinuation { continuation in
            precondition(SystemThread.start(name: "scene") { continuation.resume(returning: work()) }, "a test got no thread")
        }
    }
}

/// The guest's end of a port. The kernel has delivered a frame when the write returns.
final class Tap: Sendable {
    private let descriptor: Int32

    init(_ descriptor: Int32) { self.descriptor = descriptor }
    deinit { close(descriptor) }

    func send(_ frame: [UInt8]) { #expect(write(descriptor, frame, frame.count) == frame.count) }

    /// Takes all frames that have arrived.
    func frames() -> [[UInt8]] {
        var (found, buffer) = ([[UInt8]](), [UInt8](repeating: 0, count: 10_000))
        while case let count = read(descriptor, &buffer, 10_000), count > 0 { found.append(Array(buffer[..<count])) }
        return found
    }

    /// Like `reaches`, for a way through a process. It repeats the frame until that arrives, at most for a minute.
    func eventuallyReaches(_ other: Tap, with frame: [UInt8]) -> Bool {
        for _ in 0..<120 {
            send(frame)
            var waiting = pollfd(fd: other.descriptor, events: Int16(POLLIN), revents: 0)
            while poll(&waiting, 1, 500) > 0 { if other.frames().contains(frame) { return true } }
        }
        return false
    }

    func reaches(_ other: Tap, with frame: [UInt8]) -> Bool {
        _ = other.frames()
        send(frame)
        return other.frames().contains(frame)
    }
}

extension Trait where Self == ConditionTrait {
    static var needsRoot: Self { .enabled(if: geteuid() == 0, "A network namespace needs root.") }
}

func ip(_ text: String) -> IPAddress { IPAddress(text) ?? IPAddress(.v4, 0) }

func network(_ number: UInt64, _ kind: NetworkKind) throws -> Network {
    Network(id: NetworkID(number), name: try #require(NetworkName("net\(number)")), kind: kind)
}

/// The guest with a number has the MAC address 02:00:00:00:00:0N, and the addresses 10.0.0.1N and fd00::1N.
func guest(_ number: UInt64, on bridge: String = "lan", firewall: [String] = []) -> PortFilter {
    var filter = PortFilter(address: 0x02 << 40 | number, bridge: bridge)
    filter.own = [ip("10.0.0.1\(number)"), ip("fd00::1\(number)")]
    filter.firewall = firewall.compactMap(FirewallRule.init)
    return filter
}
