extension API {
    package static var openConsole: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/v1/vms/{name}/console", for: .user, "The text console, as a WebSocket.",
            """
            For users and administrators. An event records who opens the console. Send `Upgrade: websocket`; other requests get 426. The \
            answering server gets the console from the machine's server. Several clients can open the same console at the same time, and \
            all of them can type. The close frame says why the connection ended.
            """,
            kind: .other, status: 101, problems: [.notFound, .conflict, .upgradeRequired, .consoleUnreachable, .outcomeUnknown])
    }

    package static var openDisplay: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/v1/vms/{name}/display", for: .user, "The display by VNC (RFC 6143), as a WebSocket.",
            """
            Works like the text console, with the data of the machine's VNC server. If the vm.cfg sets a VNC password, the viewer asks for \
            it.
            """,
            kind: .other, status: 101, problems: [.notFound, .conflict, .upgradeRequired, .consoleUnreachable, .outcomeUnknown])
    }

    package static var openThumbnail: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/v1/vms/{name}/thumbnail", for: .user, "One look at the display by VNC (RFC 6143), as a WebSocket.",
            """
            Works like the display, but only shows. A key, a move of the pointer or a password ends the connection, and so does the \
            server after \(SentenceText.span(APILimits.thumbnailLifetime)). The event and the audit log say that this was a thumbnail.
            """,
            kind: .other, status: 101, problems: [.notFound, .conflict, .upgradeRequired, .consoleUnreachable, .outcomeUnknown])
    }

    package static var showConsoleLog: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/v1/vms/{name}/console/log", for: .user, "The latest output of the text console.",
            """
            For users and administrators. An event records who reads the log. Without a Server Pool Master, only the audit log of the \
            answering server records this. The log stays on the server after the machine has ended or crashed, until the machine is \
            deleted. Returns the last \(APILimits.consoleLogBytes) bytes as text; invalid UTF-8 is replaced. The text comes from the guest \
            and can contain control characters.
            """,
            media: "text/plain; charset=utf-8", problems: [.notFound, .conflict, .consoleUnreachable, .outcomeUnknown])
    }
}
