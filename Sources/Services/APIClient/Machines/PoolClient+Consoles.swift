package import AgentPorts
import APIDocuments
import ConsoleStreams
import NIOHTTP1

extension PoolClient {
    /// Opens the text console of a virtual machine, through any server that answers.
    package func openConsole(_ name: String) async throws(ClientError) -> any ConsoleStream {
        try await query.openSocket(API.openConsole.path(name), reason: reason)
    }

    /// Opens the display of a virtual machine, as the byte stream of its VNC server.
    package func openDisplay(_ name: String) async throws(ClientError) -> any ConsoleStream {
        try await query.openSocket(API.openDisplay.path(name), reason: reason)
    }

    /// Returns the recent output of a virtual machine's text console.
    package func consoleLog(_ name: String) async throws(ClientError) -> String {
        let headers = reason.map { [(name: APIHeader.reason, value: $0)] } ?? []
        var request = ClientRequest(.GET, API.showConsoleLog.path(name), headers: headers)
        request.onOlderState = onOlderState
        let response = try await query.send(request)
        return String(decoding: response.body, as: UTF8.self)
    }
}

extension FailoverClient {
    /// Opens a WebSocket on its own connection.
    func openSocket(_ path: String, reason: String?) async throws(ClientError) -> any ConsoleStream {
        var headers = [
            (name: "Connection", value: "Upgrade"), (name: "Upgrade", value: "websocket"),
            (name: "Sec-WebSocket-Version", value: WebSocketHandshake.version),
            (name: "Sec-WebSocket-Key", value: WebSocketHandshake.makeKey()),
            (name: "Sec-WebSocket-Protocol", value: WebSocketHandshake.subprotocol),
        ]
        if let reason { headers.append((name: APIHeader.reason, value: reason)) }
        let request = ClientRequest(.GET, path, headers: headers)
        var attempts = Attempts(request, timeout: limits.timeout)
        while true {
            for address in serversInOrder() {
                do {
                    let opening = SocketOpening(
                        address: address, head: requestHead(request, address), tls: try context(for: address), limits: limits, group: group)
                    switch try await opening.run() {
                    case .console(let stream):
                        remember(address)
                        return stream
                    case .response(let response):
                        guard try attempts.judge(response, from: address) == nil else {
                            throw ClientError.badAnswer(cause: "\(address) did not open the console connection.")
                        }
                    }
                } catch let failure as AttemptFailure {
                    try attempts.note(failure, at: address)
                } catch let error as ClientError {
                    if takesOtherToken(after: error) { return try await openSocket(path, reason: reason) }
                    throw error
                } catch {
                    throw ClientError.unexpected(error, in: "The request to \(address)")
                }
            }
            try await attempts.pauseOrGiveUp()
        }
    }
}
