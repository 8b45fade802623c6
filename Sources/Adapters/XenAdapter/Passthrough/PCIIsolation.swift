import Glibc
import PoolModel

/// Decides whether a PCI function can reach another one without passing the IOMMU.
///
/// Xen owns the IOMMU, so Domain-0 has no IOMMU groups. Xen itself gives any function away.
struct PCIIsolation {
    private let sysfs: Sysfs

    init(_ sysfs: Sysfs) { self.sysfs = sysfs }

    func isShared(_ address: DeviceAddress) -> Bool {
        // The owner of a physical function controls its virtual functions.
        guard !sysfs.has("\(address.node)/virtfn0") else { return true }
        let chain = sysfs.chain(to: address.node)
        guard chain.count > 1 else {
            let functions = (0..<8).compactMap { DeviceAddress("\(address.text.dropLast())\($0)") }
            return reaches(address, functions.filter { sysfs.has($0.node) })
        }
        return zip(chain, chain.dropFirst()).contains { bridge, function in
            reaches(function, sysfs.names(in: bridge.node).compactMap { DeviceAddress($0) })
        }
    }

    private func reaches(_ function: DeviceAddress, _ neighbours: [DeviceAddress]) -> Bool {
        !isVirtual(function) && neighbours.contains { $0 != function && !isVirtual($0) } && !hasAccessControl(function)
    }

    private func isVirtual(_ function: DeviceAddress) -> Bool { sysfs.has("\(function.node)/physfn") }

    /// Whether Access Control Services (ACS) send all requests of the function to the IOMMU.
    private func hasAccessControl(_ function: DeviceAddress) -> Bool {
        let descriptor = open(sysfs.path("\(function.node)/config"), O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        func word(at offset: Int) -> UInt32? {
            var value: UInt32 = 0
            return pread(descriptor, &value, 4, offset) == 4 ? value : nil
        }
        var offset = 0x100
        // The list of extended capabilities comes from the device, and may be a circle.
        for _ in 0..<64 {
            guard offset >= 0x100, let header = word(at: offset) else { break }
            if header & 0xffff == 0x000d, let registers = word(at: offset + 4) {
                // Source validation, both redirections and upstream forwarding must be on, if the function has them.
                let needed: UInt32 = registers & 0x1d
                return (registers >> 16) & needed == needed
            }
            offset = Int(header >> 20) & 0xffc
        }
        return false
    }
}
