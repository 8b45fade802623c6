import PoolModel

/// A duration with limits. Each use draws a new value, evenly distributed between the limits.
package struct SimulatedSpan: Hashable, Sendable, Codable {
    package let least: Duration
    package let most: Duration

    /// - Precondition: both limits are at least zero, and `most` is not below `least`.
    package init(_ least: Duration, _ most: Duration) {
        precondition(least >= .zero && most >= least, "a span was \(least) to \(most)")
        self.least = least
        self.most = most
    }

    /// Creates a constant duration.
    package init(_ length: Duration) { self.init(length, length) }

    /// Reads both limits and rejects values that `init` would not accept. The data may come from anybody who can reach the socket.
    package init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        least = try container.decode(Duration.self, forKey: .least)
        most = try container.decode(Duration.self, forKey: .most)
        guard least >= .zero, most >= least, most <= SimulatedDurations.longest else {
            throw DecodingError.dataCorruptedError(forKey: .most, in: container, debugDescription: "the span is outside the limits")
        }
    }
}

/// The durations of the operations on a simulated host.
package struct SimulatedDurations: Hashable, Sendable, Codable {
    package var create: SimulatedSpan
    package var unpause: SimulatedSpan
    package var pause = SimulatedSpan(.milliseconds(1), .milliseconds(5))
    package var resize = SimulatedSpan(.milliseconds(5), .milliseconds(50))
    /// The time to attach or detach a device, or to change a medium.
    package var changeDevice = SimulatedSpan(.milliseconds(5), .milliseconds(50))
    /// The time to pass a shutdown or reboot request to the guest. The guest then needs `guestShutdown`.
    package var shutdown: SimulatedSpan
    package var destroy: SimulatedSpan
    /// The time to suspend a guest and write its saved state. Reading a saved state takes the same time, in addition to `create`.
    package var suspend = SimulatedSpan(.milliseconds(100), .milliseconds(500))
    /// The time to send 1 GiB of memory to another host. The receiver needs `create` after all data has arrived.
    package var sendGibibyte = SimulatedSpan(.milliseconds(400), .seconds(1))
    /// The time to dump the memory of an ended guest to a file.
    package var dump = SimulatedSpan(.milliseconds(100), .milliseconds(500))
    /// The time from the request until the guest has shut down.
    package var guestShutdown: SimulatedSpan

    /// The upper limit for all durations.
    package static let longest: Duration = .seconds(24 * 60 * 60)

    package init(
        create: SimulatedSpan = SimulatedSpan(.milliseconds(50), .milliseconds(150)),
        unpause: SimulatedSpan = SimulatedSpan(.milliseconds(1), .milliseconds(5)),
        shutdown: SimulatedSpan = SimulatedSpan(.milliseconds(1), .milliseconds(5)),
        destroy: SimulatedSpan = SimulatedSpan(.milliseconds(20), .milliseconds(60)),
        guestShutdown: SimulatedSpan = SimulatedSpan(.milliseconds(300), .milliseconds(800))
    ) {
        self.create = create
        self.unpause = unpause
        self.shutdown = shutdown
        self.destroy = destroy
        self.guestShutdown = guestShutdown
    }

    /// Returns the normal duration range for a kind of operation.
    func span(of kind: DomainOperationKind) -> SimulatedSpan {
        switch kind {
        case .create: create
        case .unpause: unpause
        case .pause: pause
        case .resize: resize
        case .changeDevice: changeDevice
        case .shutdown, .reboot: shutdown
        case .destroy: destroy
        case .dump: dump
        case .suspend: suspend
        case .unsuspend: unpause
        case .removeSavedState: pause
        case .send: sendGibibyte
        case .receive: create
        }
    }
}

extension SplitMix64 {
    /// Returns a random duration within `span`. It draws a number even if both limits are equal, so that later draws stay the same.
    mutating func draw(from span: SimulatedSpan) -> Duration { duration(from: span.least, to: span.most) }
}
