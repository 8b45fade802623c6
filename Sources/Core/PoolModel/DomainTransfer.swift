/// The transfer of a domain's memory from one server to another: one attempt to migrate one machine, as both servers see it.
package struct DomainTransfer: Hashable, Sendable {
    package let machine: VirtualMachineID
    package let name: VirtualMachineName
    /// The epoch of the domain on the receiving server if the machine is handed over. With the machine it identifies the attempt
    /// permanently.
    package let epoch: PlacementEpoch
    /// The other server.
    package let peer: ServerID
    /// Whether the guest runs while its memory is sent. Otherwise the guest is suspended from the beginning.
    package let isLive: Bool
    /// The limit in MiB per second. Nil means no limit.
    package let bandwidth: Int?
    /// The approximate minimum amount of data to send.
    package let memory: Mebibytes
    /// Nil if the transfer finishes, however long the guest pauses.
    package var pauseLimit: PauseLimit?
    /// Whether the sender tells the receiver the guest's pause. An agent of format 1 would close the connection at that frame.
    package var announcesPause: Bool = false
    /// The disks that are sent before the memory.
    package var disks: [DiskTransfer] = []
    /// Tells the connections of one attempt apart. The memory has lane 0, and each disk has a lane for each direction.
    package var lane = 0

    /// The sizes of `disks` together.
    package var diskSize: Mebibytes { disks.reduce(.zero) { $0 + $1.size } }

    package init(
        machine: VirtualMachineID, name: VirtualMachineName, epoch: PlacementEpoch, peer: ServerID, isLive: Bool, bandwidth: Int?,
        memory: Mebibytes
    ) {
        self.machine = machine
        self.name = name
        self.epoch = epoch
        self.peer = peer
        self.isLive = isLive
        self.bandwidth = bandwidth
        self.memory = memory
    }
}
