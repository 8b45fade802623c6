/// The kernel's counters of one block device since it was made (Documentation/block/stat.rst of Linux). Reading them touches no disk.
package struct BlockDeviceCounters: Hashable, Sendable {
    /// The finished requests of one kind.
    package struct Requests: Hashable, Sendable {
        package var operations: UInt64
        /// Each has 512 bytes, whatever the device has. Flushes have none.
        package var sectors: UInt64
        /// The sum of their times, including the wait in the device's queue. The kernel prints only 32 bits of it.
        package var milliseconds: UInt32

        package init(operations: UInt64 = 0, sectors: UInt64 = 0, milliseconds: UInt32 = 0) {
            self.operations = operations
            self.sectors = sectors
            self.milliseconds = milliseconds
        }

        package var bytes: UInt64 { sectors &* 512 }

        /// The requests after an earlier reading. Nil if the counters have begun again, as those of a new device do.
        package func since(_ earlier: Requests) -> Requests? {
            guard operations >= earlier.operations, sectors >= earlier.sectors else { return nil }
            return Requests(
                operations: operations - earlier.operations, sectors: sectors - earlier.sectors,
                milliseconds: milliseconds &- earlier.milliseconds)
        }
    }

    package let reads: Requests
    /// A flush that a program asks for also counts here, as a write without sectors.
    package let writes: Requests
    package let discards: Requests
    /// The flushes that reached the driver. Partitions and most devices of the device mapper count none.
    package let flushes: Requests
    /// The requests that have begun and have not ended.
    package let inFlight: UInt64
    /// The time in which the device had a request. The kernel prints only 32 bits of it.
    package let busyMilliseconds: UInt32

    /// Nil if the device does not exist.
    ///
    /// - Parameters:
    ///   - device: the kernel's name, such as `dm-3`.
    ///   - system: the folder of sysfs(5).
    package init?(device: String, system: String = "/sys") { self.init(file: "\(system)/class/block/\(device)/stat") }

    /// - Parameter number: the major and the minor number in decimal, such as `253:3`.
    package init?(number: String, system: String = "/sys") { self.init(file: "\(system)/dev/block/\(number)/stat") }

    private init?(file: String) {
        let words: [Substring] = (SystemFile.text(file) ?? "").split(whereSeparator: \.isWhitespace)
        let fields: [UInt64] = words.compactMap { UInt64($0) }
        guard fields.count == words.count, fields.count >= 17 else { return nil }
        func requests(from first: Int) -> Requests {
            Requests(operations: fields[first], sectors: fields[first + 2], milliseconds: UInt32(truncatingIfNeeded: fields[first + 3]))
        }
        reads = requests(from: 0)
        writes = requests(from: 4)
        discards = requests(from: 11)
        flushes = Requests(operations: fields[15], milliseconds: UInt32(truncatingIfNeeded: fields[16]))
        inFlight = fields[8]
        busyMilliseconds = UInt32(truncatingIfNeeded: fields[9])
    }
}
