package import PoolModel

/// A copy of the pool in which a package has already arrived. It finds the refusals of an import before hours of copying.
package struct ImportTrial: Sendable {
    /// The refusal of the package itself.
    package let refusal: PoolRefusal?
    package let view: PoolView
    private let principal: Principal

    /// - Parameter space: the space that the data of the package will take.
    package init(of package: VolumeDefinition, _ contents: PackageContents, space: Mebibytes, by principal: Principal, _ pool: PoolView) {
        var state = pool.state
        var refusal: PoolRefusal?
        let isNew = state.volumes.named(package.name) == nil
        let index = state.appliedIndex.next
        let entry = PoolEntry(command: .createVolume(package), principal: principal, proposedAt: state.poolTime)
        if isNew, case .refused(let found) = state.apply(entry, at: index).outcome { refusal = found }
        if var volume = state.volumes.named(package.name) {
            volume.state = .ready
            volume.contents = contents
            volume.reserved = isNew ? min(space, volume.size) : .zero
            state.storage.store(volume, at: index)
        }
        self.refusal = refusal
        self.principal = principal
        view = PoolView(state, seenBy: pool.visibility)
    }

    package func refusal(of command: PoolCommand) -> PoolRefusal? {
        view.state.refusal(of: PoolEntry(command: command, principal: principal, proposedAt: view.poolTime))
    }
}
