/// A name for PCI or USB devices that can replace each other, at most one in each server. Machines ask for the name.
package struct PoolDevice: Hashable, Sendable {
    package struct Location: Hashable, Sendable {
        package let server: ServerID
        package let address: DeviceAddress
        /// The product that was there when the administrator named the address.
        package let product: DeviceProduct

        package init(server: ServerID, address: DeviceAddress, product: DeviceProduct) {
            self.server = server
            self.address = address
            self.product = product
        }
    }

    package static let limit = 256
    package static let limitOfMachine = 8

    package let name: String
    /// Sorted by server.
    package var locations: [Location] = []
    /// The groups whose machines may use it. Sorted.
    package var groups: [GroupID] = []
    package var allowsRoot = false

    package init(name: String) { self.name = name }

    /// The command line uses `none` for an empty list.
    package static func isName(_ text: String) -> Bool { NameRule.accepts(text, longest: 63) && text != "none" }

    package func location(on server: ServerID) -> Location? { locations.first { $0.server == server } }

    /// Whether a machine of this group may start with it. A machine without a group has got it from an administrator.
    package func admits(_ group: GroupID?) -> Bool { group.map { groups.contains($0) } ?? true }
}

/// Nil and empty lists keep the present values.
package struct PoolDeviceChange: Hashable, Sendable {
    package struct Location: Hashable, Sendable {
        package let server: MemberReference
        /// Nil takes the server out.
        package let address: DeviceAddress?

        package init(server: MemberReference, address: DeviceAddress?) {
            self.server = server
            self.address = address
        }
    }

    package var locations: [Location] = []
    package var groups = ListChange<GroupReference>()
    package var allowsRoot: Bool?
    /// The consent that a storage device among `locations` shares its name with another device.
    package var allowsDifferentData = false

    package init() {}
}

package enum PoolDeviceRequest: Hashable, Sendable {
    case create(PoolDeviceChange)
    case change(PoolDeviceChange)
    case delete
}
