import PoolModel

extension WireSavedState {
    init(_ savedState: SavedState) {
        self.init()
        server = savedState.server.number
        epoch = savedState.epoch.number
        if let root = savedState.root { self.root = root }
        if let known = savedState.processor { processor = WireGuestProcessor(known) }
    }

    func model() throws(WireError) -> SavedState {
        SavedState(
            server: try WireField.server(server, "savedState.server"), epoch: PlacementEpoch(epoch), root: hasRoot ? root : nil,
            processor: hasProcessor ? try processor.model() : nil)
    }
}

extension WireSavedStateRemoved {
    init(_ machine: VirtualMachineID, _ server: ServerID, _ session: SessionNumber, _ epoch: PlacementEpoch, _ failure: Message?) {
        self.init()
        self.machine = machine.number
        self.server = server.number
        self.session = session.number
        self.epoch = epoch.number
        if let failure { self.failure = WireMessage(failure) }
    }
}
