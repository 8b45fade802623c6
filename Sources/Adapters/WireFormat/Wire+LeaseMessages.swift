import AgentCore
import Leases
import PoolModel
import SwiftProtobuf

import struct FoundationEssentials.Data

extension WirePeerFrame.OneOf_Kind {
    init(_ message: LeaseMessage) {
        switch message {
        case .request(let request):
            self = .leaseRequest(
                .with {
                    $0.number = request.number
                    $0.session = request.session.number
                    $0.boot = WireUuid(request.boot)
                    $0.terms = request.terms
                    $0.isEnded = request.isEnded
                    $0.lastBeat = request.lastBeat
                })
        case .answer(let number): self = .leaseAnswer(number)
        case .slotsWanted(let number, let terms, let orders):
            self = .slotsWanted(
                .with {
                    $0.number = number
                    $0.terms = terms.number
                    $0.orders = orders.map { WirePlacedOrder($0) }
                })
        case .slotsRead(let number, let contents):
            self = .slotsRead(
                .with {
                    $0.number = number
                    $0.slots = contents.map { WireSlotContent($0) }
                })
        }
    }
}

extension WireLeaseRequest {
    var model: LeaseMessage {
        .request(
            LeaseRequest(
                number: number, session: SessionNumber(session), boot: boot.model, terms: terms, isEnded: isEnded, lastBeat: lastBeat))
    }
}

extension WireSlotsWanted {
    func model() throws(WireError) -> LeaseMessage {
        guard orders.count <= PoolLimits.servers else { throw .outOfRange("slots_wanted.orders") }
        return .slotsWanted(
            number: number, terms: LogIndex(terms), orders: try orders.converted { (wire) throws(WireError) in try wire.model() })
    }
}

extension WireSlotsRead {
    func model() throws(WireError) -> LeaseMessage {
        guard slots.count <= PoolLimits.servers else { throw .outOfRange("slots_read.slots") }
        return .slotsRead(number: number, try slots.converted { (wire) throws(WireError) in try wire.model() })
    }
}

extension WirePlacedOrder {
    fileprivate init(_ placed: PlacedOrder) {
        self.init()
        slot = UInt32(placed.slot)
        block = WireBlock.data(of: placed.order.block)
    }

    fileprivate func model() throws(WireError) -> PlacedOrder {
        guard slot < PoolLimits.servers, let order = SlotOrder(block: WireBlock.block(of: block)) else { throw .outOfRange("order") }
        return PlacedOrder(slot: Int(slot), order: order)
    }
}

extension WireSlotContent {
    fileprivate init(_ content: SlotContent) {
        self.init()
        switch content {
        case .empty: break
        case .beat(let written): beat = WireBlock.data(of: written.block)
        case .damaged(let hash): damaged = hash
        }
    }

    fileprivate func model() throws(WireError) -> SlotContent {
        switch kind {
        case nil: return .empty
        case .damaged(let hash): return .damaged(hash)
        case .beat(let data):
            let content = SlotContent(block: WireBlock.block(of: data))
            guard case .beat = content else { throw .outOfRange("slot.beat") }
            return content
        }
    }
}

/// A block has its content in the first sector.
private enum WireBlock {
    private static let sectorSize = 512

    static func data(of block: [UInt8]) -> Data {
        var used = block.prefix(sectorSize)
        while used.last == 0 { used.removeLast() }
        return Data(used)
    }

    static func block(of data: Data) -> ArraySlice<UInt8> {
        let used = [UInt8](data.prefix(sectorSize))
        return (used + [UInt8](repeating: 0, count: SlotLayout.blockSize - used.count))[...]
    }
}
