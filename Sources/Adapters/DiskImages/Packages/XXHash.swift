/// XXH64 with the seed 0, by doc/xxhash_spec.md of the xxHash project. XVA files have it as the checksum of each block.
enum XXHash {
    private static let primes: (UInt64, UInt64, UInt64, UInt64, UInt64) = (
        0x9E37_79B1_85EB_CA87, 0xC2B2_AE3D_27D4_EB4F, 0x1656_67B1_9E37_79F9, 0x85EB_CA77_C2B2_AE63, 0x27D4_EB2F_1656_67C5
    )

    static func of(_ bytes: [UInt8]) -> UInt64 {
        bytes.withUnsafeBytes { bytes in
            func word(_ offset: Int) -> UInt64 { UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)) }
            var (hash, index) = (primes.4, 0)
            if bytes.count >= 32 {
                var lanes = (primes.0 &+ primes.1, primes.1, UInt64(0), 0 &- primes.0)
                while index + 32 <= bytes.count {
                    lanes.0 = round(lanes.0, word(index))
                    lanes.1 = round(lanes.1, word(index + 8))
                    lanes.2 = round(lanes.2, word(index + 16))
                    lanes.3 = round(lanes.3, word(index + 24))
                    index += 32
                }
                hash = rotated(lanes.0, 1) &+ rotated(lanes.1, 7)
                hash &+= rotated(lanes.2, 12) &+ rotated(lanes.3, 18)
                for lane in [lanes.0, lanes.1, lanes.2, lanes.3] { hash = (hash ^ round(0, lane)) &* primes.0 &+ primes.3 }
            }
            hash &+= UInt64(bytes.count)
            while index + 8 <= bytes.count {
                hash = rotated(hash ^ round(0, word(index)), 27) &* primes.0 &+ primes.3
                index += 8
            }
            if index + 4 <= bytes.count {
                let half = UInt64(UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: index, as: UInt32.self)))
                hash = rotated(hash ^ (half &* primes.0), 23) &* primes.1 &+ primes.2
                index += 4
            }
            for byte in bytes[index...] { hash = rotated(hash ^ (UInt64(byte) &* primes.4), 11) &* primes.0 }
            hash = (hash ^ (hash >> 33)) &* primes.1
            hash = (hash ^ (hash >> 29)) &* primes.2
            return hash ^ (hash >> 32)
        }
    }

    private static func round(_ lane: UInt64, _ input: UInt64) -> UInt64 { rotated(lane &+ input &* primes.1, 31) &* primes.0 }
    private static func rotated(_ value: UInt64, _ bits: UInt64) -> UInt64 { value &<< bits | value &>> (64 - bits) }
}
