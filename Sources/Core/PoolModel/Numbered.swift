/// A value that is only a number, such as an identifier or a position in the log.
///
/// Other modules compare these values all the time. Without `@inlinable` here and `@usableFromInline` on the type, each comparison would be
/// several indirect calls.
@usableFromInline
package protocol Numbered: Hashable, Comparable, Sendable, CustomStringConvertible {
    var number: UInt64 { get }
}

extension Numbered {
    @inlinable package static func == (left: Self, right: Self) -> Bool { left.number == right.number }
    @inlinable package static func < (left: Self, right: Self) -> Bool { left.number < right.number }
    @inlinable package func hash(into hasher: inout Hasher) { hasher.combine(number) }
    @inlinable package var description: String { String(number) }
}
