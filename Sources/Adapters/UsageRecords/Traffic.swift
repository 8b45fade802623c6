/// The disk and network traffic as guests see it, in bytes per second. A value is nil if no device was counted.
package typealias Traffic = Figures<TrafficFlow>
package typealias TrafficMean = FigureMean<TrafficFlow>

/// The numbers are places in the files.
package enum TrafficFlow: Int, FigureKind {
    case diskRead, diskWritten, networkReceived, networkSent
}

extension Figures where Kind == TrafficFlow {
    package typealias Flow = TrafficFlow

    /// Read and written together.
    package var ofDisks: Double? { self[.diskRead].map { $0 + (self[.diskWritten] ?? 0) } ?? self[.diskWritten] }
}
