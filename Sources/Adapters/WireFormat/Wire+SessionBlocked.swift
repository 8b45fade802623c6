import PoolModel

extension WireSessionBlocked {
    init(_ server: ServerID, _ session: SessionNumber, _ blockedReason: Message) {
        self.init()
        self.server = server.number
        self.session = session.number
        self.blockedReason = WireMessage(blockedReason)
    }

    func model() throws(WireError) -> PoolCommand {
        .sessionBlocked(
            server: try WireField.server(server, "session_blocked.server"), session: SessionNumber(session),
            blockedReason: try blockedReason.model())
    }
}
