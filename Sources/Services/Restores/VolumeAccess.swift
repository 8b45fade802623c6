import PoolModel
import PoolStateMachine
import PoolViews

/// Decides which volumes of the pool a restored machine may get. A backup has only their names, and a stranger's volume may have such a
/// name by now. The pool does not check that if an administrator restores the machine.
struct VolumeAccess {
    let group: GroupID?
    let owner: AccountID?
    let state: PoolView

    func mayInsert(_ iso: Volume) -> Bool {
        if case .failed = iso.state { return false }
        return iso.kind == .iso && (iso.isApproved || isOwn(iso.group, iso.owner))
    }

    /// An adopted disk may have no former owner. It is enough that another machine of the same people has such access to it.
    func mayShare(_ volume: Volume, isWritten: Bool) -> Bool {
        if case .failed = volume.state { return false }
        guard volume.kind == .disk else { return false }
        let path = state.path(of: volume)
        return state.machines.contains { machine in
            guard let disk = machine.requirements.disks.first(where: { $0.path == path && $0.access != .write }) else { return false }
            if isOwn(volume.group, volume.owner) { return true }
            return isOwn(machine.group, machine.owner) && (disk.access.isWritten || !isWritten)
        }
    }

    private func isOwn(_ otherGroup: GroupID?, _ otherOwner: AccountID?) -> Bool {
        guard otherGroup == group else { return false }
        return group != nil || user(otherOwner) == user(owner)
    }

    /// Managers and administrators count as one owner, because each of them may use all volumes.
    private func user(_ account: AccountID?) -> AccountID? {
        guard let account, let role = state.accounts[account]?.role else { return account }
        return role < .manager ? account : nil
    }
}
