import Leases
import OpenSSLTransport
import PoolModel
import Synchronization

/// Signs beats and orders with HMAC-SHA-256, and verifies them. So the holder of the storage can neither forge nor move a block.
final class SlotSigner: Sendable {
    private static let mostKeys = 4
    private static let signature = SlotLayout.signedSize..<SlotLayout.signedSize + SHA256Digest.byteCount

    private let readSecret: @Sendable () -> [UInt8]?
    /// The keys that this process has seen, the present one first.
    private let known = Mutex<[[UInt8]]>([])

    /// - Parameter readSecret: returns the present secret of the pool. After nil, the last one stays in use.
    init(readSecret: @escaping @Sendable () -> [UInt8]?) { self.readSecret = readSecret }

    /// Returns the block of a beat. It has no signature if there is no key.
    func block(of beat: Beat, slot: Int) -> [UInt8] { Self.signed(beat.block, for: "\(slot)", with: keys().first) }

    /// Reads the blocks of the slots, from slot 0 on. A nil block is empty.
    func contents(of blocks: [ArraySlice<UInt8>?]) -> [SlotContent] {
        let key = keys().first
        return blocks.enumerated().map { slot, block in
            guard let block else { return .empty }
            let content = SlotContent(block: block)
            guard case .beat(let beat) = content, !Self.isSigned(block, for: "\(slot)", with: key) else { return content }
            return .beat(beat.withoutClaims)
        }
    }

    /// Returns the block of an order for the holder that has written `beatBlock`. It has no signature if that is no beat.
    ///
    /// A holder that is cut off or removed has not got the pool's new key. So the order has the key of the beat, if that is known.
    func block(of order: SlotOrder, slot: Int, answering beatBlock: ArraySlice<UInt8>) -> [UInt8] {
        guard case .beat(let beat) = SlotContent(block: beatBlock) else { return order.block }
        let keys = keys()
        let key = keys.first { Self.isSigned(beatBlock, for: "\(slot)", with: $0) } ?? keys.first
        return Self.signed(order.block, for: Self.context(ofOrderAfter: beat, slot: slot), with: key)
    }

    /// Returns the order in a block, if it is signed for the holder of this beat.
    func order(in block: ArraySlice<UInt8>, slot: Int, after beat: Beat) -> SlotOrder? {
        guard let order = SlotOrder(block: block) else { return nil }
        return Self.isSigned(block, for: Self.context(ofOrderAfter: beat, slot: slot), with: keys().first) ? order : nil
    }

    /// An order ends with its session, with a reboot, and with new terms. It names the session itself. So a replay has no effect.
    private static func context(ofOrderAfter beat: Beat, slot: Int) -> String { "\(slot) \(beat.boot) \(beat.terms)" }

    private func keys() -> [[UInt8]] {
        let key = readSecret().map { Cryptography.authenticationCode(for: "ovm slots".utf8, key: $0) }
        return known.withLock { known in
            if let key, key != known.first { known = [key] + known.prefix(Self.mostKeys - 1) }
            return known
        }
    }

    private static func signed(_ block: [UInt8], for context: String, with key: [UInt8]?) -> [UInt8] {
        guard let key else { return block }
        var signed = block
        signed.replaceSubrange(signature, with: code(of: block[...], context, key))
        return signed
    }

    private static func isSigned(_ block: ArraySlice<UInt8>, for context: String, with key: [UInt8]?) -> Bool {
        guard let key else { return false }
        return Cryptography.areEqual(Array(block.dropFirst(signature.lowerBound).prefix(signature.count)), code(of: block, context, key))
    }

    private static func code(of block: ArraySlice<UInt8>, _ context: String, _ key: [UInt8]) -> [UInt8] {
        Cryptography.authenticationCode(for: Array(block.prefix(SlotLayout.signedSize)) + Array(context.utf8), key: key)
    }
}
