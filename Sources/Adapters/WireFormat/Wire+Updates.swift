import PoolModel
import SwiftProtobuf

extension WirePackageUpdates {
    init(_ updates: [PackageUpdate]) {
        self.init()
        for update in updates {
            var wire = WirePackageUpdate()
            wire.name = update.name
            wire.version = update.version
            if let installed = update.installedVersion { wire.installedVersion = installed }
            packages.append(wire)
        }
    }

    func model() throws(WireError) -> [PackageUpdate] {
        let updates = packages.prefix(PackageUpdate.listLimit).compactMap {
            PackageUpdate(name: $0.name, version: $0.version, installedVersion: $0.hasInstalledVersion ? $0.installedVersion : nil)
        }
        guard updates.count == packages.count else { throw .outOfRange("package_updates.packages") }
        return updates
    }
}

extension WirePoolUpdate {
    init(_ wish: PoolUpdate) {
        self.init()
        check = wish.check.number
        mayReboot = wish.mayReboot
        mayShutDown = wish.mayShutDown
        timeoutSeconds = Int64(wish.timeoutSeconds)
    }

    func model() throws(WireError) -> PoolUpdate {
        PoolUpdate(
            check: TaskID(check), mayReboot: mayReboot, mayShutDown: mayShutDown,
            timeoutSeconds: try WireField.amount(timeoutSeconds, "update_pool.timeout_seconds"))
    }
}

extension WireRollingUpdate {
    init(_ update: RollingUpdate) {
        self.init()
        remaining = update.remaining.map(\.number)
        done = update.done.map(\.number)
        mayReboot = update.mayReboot
    }

    func model() throws(WireError) -> RollingUpdate {
        var update = RollingUpdate(remaining: try WireField.servers(remaining, "update.remaining"), mayReboot: mayReboot)
        update.done = try WireField.servers(done, "update.done")
        return update
    }
}

extension WireUpdateEnded {
    init(_ id: TaskID, _ end: UpdateOutcome) {
        self.init()
        task = id.number
        switch end {
        case .listed(let packages): listed = WirePackageUpdates(packages)
        case .installed: installed = true
        case .failed(let cause): failed = WireMessage(cause)
        }
    }

    func model() throws(WireError) -> UpdateOutcome {
        switch outcome {
        case .listed(let wire): return .listed(try wire.model())
        case .installed: return .installed
        case .failed(let cause): return .failed(try cause.model())
        case nil: throw .unknown("update_ended.outcome")
        }
    }
}
