/// The names of some figures. Their numbers are 0 to 7.
package protocol FigureKind: CaseIterable, Hashable, Sendable {
    var rawValue: Int { get }
}

/// Amounts that can be added up over machines, and averaged over time. A figure is nil if it was not measured.
package struct Figures<Kind: FigureKind>: Hashable, Sendable {
    /// A petabyte per second. Sums of such rates cannot overflow.
    package static var greatestRate: Double { 1e15 }

    package static var unknown: Figures { Figures { _ in nil } }

    /// -1 for an unknown figure.
    private var values: SIMD8<Double> = SIMD8(-1, -1, -1, -1, -1, -1, -1, -1)

    /// A figure that is impossible counts as unknown.
    package init(_ figure: (Kind) -> Double?) {
        for kind in Kind.allCases { self[kind] = figure(kind) }
    }

    package subscript(kind: Kind) -> Double? {
        get {
            let value: Double = values[kind.rawValue]
            return value < 0 ? nil : value
        }
        set { values[kind.rawValue] = newValue.flatMap { $0 >= 0 && $0 <= Self.greatestRate ? $0 : nil } ?? -1 }
    }

    /// Adds the figures that are known.
    package static func + (left: Figures, right: Figures) -> Figures {
        Figures { kind in
            guard let figure: Double = left[kind] else { return right[kind] }
            return figure + (right[kind] ?? 0)
        }
    }

    func scaled(by factor: Double) -> Figures { Figures { kind in self[kind].map { $0 * factor } } }
}

/// The average of each figure, over the measurements that have it.
package struct FigureMean<Kind: FigureKind>: Sendable {
    private var sums: SIMD8<Double> = SIMD8()
    private var counts: SIMD8<Double> = SIMD8()

    package init(of all: [Figures<Kind>] = []) {
        for figures in all { add(figures) }
    }

    package mutating func add(_ figures: Figures<Kind>) {
        for kind in Kind.allCases {
            guard let figure: Double = figures[kind] else { continue }
            sums[kind.rawValue] += figure
            counts[kind.rawValue] += 1
        }
    }

    package var value: Figures<Kind> { Figures { counts[$0.rawValue] > 0 ? sums[$0.rawValue] / counts[$0.rawValue] : nil } }
}
