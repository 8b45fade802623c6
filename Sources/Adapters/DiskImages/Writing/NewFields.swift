/// A new header, with numbers at fixed places.
struct NewFields {
    private(set) var bytes: [UInt8]
    private let order: Fields.Order

    init(count: Int, order: Fields.Order) {
        bytes = [UInt8](repeating: 0, count: count)
        self.order = order
    }

    mutating func set<Number: FixedWidthInteger>(_ number: Number, at offset: Int) {
        bytes.replaceSubrange(offset..<offset + MemoryLayout<Number>.size, with: Self.table(of: [number], order: order, unit: 1))
    }

    /// The numbers one after the other, and zeros up to a multiple of `unit` bytes.
    static func table<Number: FixedWidthInteger>(of numbers: [Number], order: Fields.Order, unit: Int) -> [UInt8] {
        let ordered: [Number] = numbers.map { order == .big ? $0.bigEndian : $0.littleEndian }
        let bytes: [UInt8] = ordered.withUnsafeBytes { [UInt8]($0) }
        return bytes + [UInt8](repeating: 0, count: (unit - bytes.count % unit) % unit)
    }
}
