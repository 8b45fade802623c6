/// The requests that wait for a dnsmasq, as the kernel shows them in the network namespace of that dnsmasq.
struct DHCPQueue: Hashable {
    private let isWaiting: Bool
    /// The kernel counts a datagram when a program reads it.
    private let readCount: UInt64

    /// - Parameters:
    ///   - sockets: the text of /proc/net/udp.
    ///   - counters: the text of /proc/net/snmp.
    init?(sockets: String, counters: String) {
        let numbers: [Substring]? = counters.split(separator: "\n").last { $0.hasPrefix("Udp: ") }?.split(separator: " ")
        guard let count: UInt64 = numbers?.dropFirst().first.flatMap({ UInt64($0) }) else { return nil }
        readCount = count
        // The second column ends with the port, and the fifth one with the bytes that nobody has read.
        isWaiting = sockets.split(separator: "\n").map { $0.split(separator: " ") }.contains { columns in
            columns.count > 4 && columns[1].hasSuffix(":0043") && !columns[4].hasSuffix(":00000000")
        }
    }

    /// Whether dnsmasq has read none of the requests that waited at an earlier look.
    func isStuck(since earlier: DHCPQueue) -> Bool { isWaiting && self == earlier }
}
