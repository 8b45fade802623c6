import Glibc
import SystemBasics

/// One interface of a simulated guest. Its packets are datagrams between Unix sockets without a file, so they reach the guests of each
/// simulated host on this computer.
final class SimulatedWire {
    private static let request: UInt8 = 1
    private static let echo: UInt8 = 2
    /// A packet has its kind, the MAC address of its sender as text, and padding.
    static let sizes: ClosedRange<Int> = 18...65_535

    private let segment: String
    private let own: String
    private let limitFile: String
    private let socket: OwnedDescriptor

    /// Nil while another guest has the address.
    ///
    /// - Parameter segment: the name of all that a packet can reach.
    init?(_ own: String, in segment: String, limitFile: String) {
        self.segment = segment
        self.own = own
        self.limitFile = limitFile
        let type: Int32 = Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue) | Int32(SOCK_NONBLOCK.rawValue)
        let descriptor: OwnedDescriptor = OwnedDescriptor(Glibc.socket(AF_UNIX, type, 0))
        socket = descriptor
        guard Self.withAddress(own, in: segment, { Glibc.bind(descriptor.number, $0, $1) }) == 0 else { return nil }
    }

    func requestEcho(from peer: String, bytes: Int) { send(Self.request, to: peer, bytes: bytes) }

    /// Answers the waiting requests, and returns the echoes.
    func receive() -> [(peer: String, bytes: Int)] {
        var echoes: [(peer: String, bytes: Int)] = []
        var head: [UInt8] = [UInt8](repeating: 0, count: Self.sizes.lowerBound)
        for _ in 0..<64 {
            let count: Int = recv(socket.number, &head, Self.sizes.lowerBound, Int32(MSG_TRUNC))
            guard count >= 0 else { break }
            guard Self.sizes.contains(count), count <= limit else { continue }
            let peer: String = String(decoding: head.dropFirst(), as: UTF8.self)
            if head[0] == Self.request { send(Self.echo, to: peer, bytes: count) } else { echoes.append((peer, count)) }
        }
        return echoes
    }

    private var limit: Int {
        do throws(FileStream.Failure) {
            let file: FileStream = try FileStream(reading: limitFile)
            defer { file.close() }
            return Int(String(decoding: try file.read(upTo: 16), as: UTF8.self).filter { !$0.isWhitespace }) ?? 0
        } catch { return .max }
    }

    /// A packet that nobody takes is lost.
    private func send(_ kind: UInt8, to peer: String, bytes: Int) {
        guard bytes <= limit else { return }
        let packet: [UInt8] = [kind] + Array(own.utf8) + [UInt8](repeating: 0, count: bytes)
        _ = Self.withAddress(peer, in: segment) { sendto(socket.number, packet, bytes, 0, $0, $1) }
    }

    private static func withAddress<Value>(_ mac: String, in segment: String, _ call: (UnsafePointer<sockaddr>, socklen_t) -> Value)
        -> Value
    {
        var address: sockaddr_un = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: "\0ovm \(mac) \(segment)".utf8.prefix($0.count)) }
        return withUnsafePointer(to: address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { call($0, socklen_t(MemoryLayout<sockaddr_un>.size)) }
        }
    }
}
