import PoolModel
import SwiftProtobuf

extension WireAutostart {
    init(_ settings: AutostartSettings) {
        self.init()
        isOff = !settings.isOn
        order = Int64(settings.order)
        delaySeconds = settings.delay.components.seconds
    }

    func model() throws(WireError) -> AutostartSettings {
        var settings = AutostartSettings()
        settings.isOn = !isOff
        settings.order = try WireField.amount(order, "autostart.order")
        guard PoolLimits.startOrders.contains(settings.order) else { throw .outOfRange("autostart.order") }
        settings.delay = .seconds(try WireField.amount(delaySeconds, "autostart.delay_seconds"))
        return settings
    }
}

extension WireAwaitedStart {
    init(_ awaited: AwaitedStart) {
        self.init()
        sharedRoots = awaited.sharedRoots
        isFailover = awaited.isFailover
        isRestart = awaited.isRestart
        doublings = UInt32(clamping: awaited.doublings)
        isOverdue = awaited.isOverdue
        failures = awaited.failures.map { failure in
            .with {
                $0.server = failure.server.number
                $0.cause = WireMessage(failure.cause)
            }
        }
    }

    func model() throws(WireError) -> AwaitedStart {
        let failures = try failures.converted { (wire) throws(WireError) in
            FailedStart(server: try WireField.server(wire.server, "awaited_start.server"), cause: try wire.cause.model())
        }
        var awaited = AwaitedStart(sharedRoots: sharedRoots, failures: failures)
        awaited.isFailover = isFailover
        awaited.isRestart = isRestart
        awaited.doublings = min(Int(doublings), PoolLimits.pauseDoublings)
        awaited.isOverdue = isOverdue
        return awaited
    }
}
