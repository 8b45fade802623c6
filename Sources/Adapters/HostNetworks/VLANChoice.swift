import PoolModel

/// The decision where the VLAN device of a network belongs.
enum VLANChoice: Hashable {
    case carrier(Link)
    /// A VLAN device that exists can stay.
    case refused(String)
    /// A VLAN device would take frames away from the server, so it must go.
    case conflict(String)

    /// - Parameter bridgeVLANs: the VLANs of bridges and their ports, by the index of the device.
    init(tag: Int, uplink name: String, mtu: Int, links: Links, bridgeVLANs: [Int: [Int]]) {
        guard let uplink = links[name] else {
            self = .refused("The server has no device \(name). Make that bridge, or create the network on another one.")
            return
        }
        let candidates = (uplink.kind == "bridge" ? links.ports(of: uplink) : [uplink]).filter {
            !$0.isGuest && $0.name != "lo" && ["", "bond", "team", "dsa", "veth"].contains($0.kind)
        }
        // Containers join a bridge with veth devices.
        let cards = candidates.allSatisfy { $0.kind == "veth" } ? candidates : candidates.filter { $0.kind != "veth" }
        if let card = cards.first(where: { Self.user(of: tag, on: $0, links, bridgeVLANs) != nil }),
            let user = Self.user(of: tag, on: card, links, bridgeVLANs)
        {
            self = .conflict(
                "The server uses VLAN \(tag) itself, on \(user.name). Use another VLAN, or a network on a bridge of that VLAN.")
        } else if cards.count > 1 {
            self = .refused("The bridge \(name) has \(cards.count) cards. Create the network on one of them, or join them in a bond.")
        } else if let card = cards.first {
            self = Self.check(card, mtu: mtu, links: links)
        } else {
            self = .refused("\(name) is no card or bond, and has none as its port. Create the network on a card, a bond or their bridge.")
        }
    }

    private static func check(_ card: Link, mtu: Int, links: Links) -> VLANChoice {
        if let master = links[index: card.master], master.kind != "bridge" {
            return .refused("The card \(card.name) is a part of \(master.name). Create the network on a bond or on a Linux bridge.")
        }
        guard card.mtu >= mtu else {
            return .refused("\(card.name) has the MTU \(card.mtu), but the network needs \(mtu). Raise the first, or lower the second.")
        }
        return card.isUp ? .carrier(card) : .refused("\(card.name) is down. Set it up in the server's network configuration.")
    }

    /// A device of the administrator that receives this VLAN from the card.
    private static func user(of tag: Int, on card: Link, _ links: Links, _ bridgeVLANs: [Int: [Int]]) -> Link? {
        if let bridge = links[index: card.master], bridge.filtersVLANs, bridgeVLANs[card.index]?.contains(tag) == true { return bridge }
        let cards = Set(links.cards(below: card) + [card.name])
        return links.all.first { link in
            guard link.kind == "vlan", link.tag == tag, !link.isOwn, let lower = links[index: link.lower] else { return false }
            return lower == card || lower.index == card.master || !cards.isDisjoint(with: links.cards(below: lower, throughVLANs: false))
        }
    }
}
