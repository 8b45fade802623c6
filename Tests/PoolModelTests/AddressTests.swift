import Glibc
import PoolModel
import Testing

@Suite("IP addresses, ranges and firewall rules") struct IPAddressTests {
    @Test("the reader agrees with inet_pton on random texts, and the writer's text is read back")
    func agreesWithLibc() {
        let seed = UInt64.random(in: 0...UInt64.max)
        var random = SplitMix64(seed: seed)
        let pieces = ["0", "1", "00", "255", "256", "ff", "FFFF", "12345", ":", ":", ":", "::", ".", "1.2.3.4", "g", " ", "-1", "١"]
        var valid = 0
        for _ in 0..<30_000 {
            let text = (0...random.next() % 12).map { _ in pieces[Int(random.next() % UInt64(pieces.count))] }.joined()
            var bytes = [UInt8](repeating: 0, count: text.contains(":") ? 16 : 4)
            let expected = inet_pton(bytes.count == 4 ? AF_INET : AF_INET6, text, &bytes) == 1 ? bytes : nil

            let read = IPAddress(text)

            #expect(read?.bytes == expected, "\(text), seed \(seed)")
            #expect(read.flatMap { IPAddress($0.description) } == read, "\(text), seed \(seed)")
            if read != nil { valid += 1 }
        }
        #expect(valid > 100, "seed \(seed)")
    }

    @Test(
        "IPv6 has the canonical text of RFC 5952",
        arguments: [("2001:DB8:0:0:1:0:0:1", "2001:db8::1:0:0:1"), ("1:0:2:3:4:5:6:7", "1:0:2:3:4:5:6:7"), ("0::0", "::"), ("1::", "1::")])
    func canonical(text: String, expected: String) { #expect(IPAddress(text)?.description == expected) }

    @Test(
        "a range has only hosts of one subnet",
        arguments: [
            ("10.9.0.0/24", 254), ("10.0.20.50-250/24", 201), ("10.0.0.200-10.0.1.9/23", 66), ("10.0.0.0/31", 2), ("fd00::10-1f/64", 16),
            ("fd00::/64", Int.max), ("10.0.0.5/24", nil), ("10.0.0.5-255/24", nil), ("10.0.0.9-5/24", nil), ("10.0.0.5-10.0.1.5/24", nil),
            ("10.0.0.0", nil), ("10.0.0.0/33", nil), ("224.0.0.0/24", nil), ("10.0.0.5-fd00::1/24", nil), ("", nil), ("-/8", nil),
            ("/", nil),
        ] as [(String, Int?)])
    func ranges(text: String, count: Int?) {
        let range = AddressRange(text)

        #expect(range?.count == count)
        #expect(range.flatMap { AddressRange($0.description) } == range)
    }

    @Test(
        "a firewall rule keeps its text", arguments: ["tcp:443", "udp:1-65535", "tcp:22:10.0.0.0/8", "tcp:22:fd00::/8", "udp:53:0.0.0.0/0"])
    func rules(text: String) { #expect(FirewallRule(text)?.description == text) }

    @Test(
        "a typing error makes no rule",
        arguments: ["tcp", "tcp:", "tcp:0", "tcp:65536", "tcp:9-8", "icmp:1", "tcp:22:", "tcp:22:10.0.0.1/8"])
    func wrongRules(text: String) { #expect(FirewallRule(text) == nil) }
}
