package import APIDocuments

/// The texts of the command line before and after a server is declared dead.
package enum DeclarationText {
    /// The kinds of events that show the last sign of life of a server.
    package static let signsOfLife = "server-lost,server-reachable,session-blocked,session-opened,session-released"

    /// The reason why the server is not declared dead, and what to do instead. Nil if an operator must decide.
    package static func refusal(of server: ServerDocument) -> String? {
        let name = TextTable.printable(server.name)
        if server.session == nil {
            return """
                Server \(name) does not need to be declared dead. It was never active in the pool and has no virtual machines. To remove \
                the server, run `ovm server delete \(name)`.
                """
        }
        guard server.isReachable else { return nil }
        return """
            Server \(name) cannot be declared dead, because it was reachable a few seconds ago. If you have just switched the server off, \
            try again in 10 seconds. To take a running server out of service, run `ovm server maintenance on \(name)`. Then migrate or \
            stop its virtual machines, and shut the server down.
            """
    }

    /// The facts for the decision, one per line.
    ///
    /// - Parameter lastSign: the newest event of a kind in ``signsOfLife``. Nil if the pool's history has none.
    package static func facts(about server: ServerDocument, lastSign: EventDocument?) -> String {
        let name = TextTable.printable(server.name)
        // The message of a loss would only repeat that the server is silent.
        let detail = lastSign.map { $0.kind == "server-lost" ? "" : " \(TextTable.printable($0.wholeMessage))" } ?? ""
        var lines = [
            lastSign.map { "Server \(name) has been silent since \(QuantityText.time($0.time)).\(detail)" }
                ?? "The time of the last contact with server \(name) is unknown."
        ]
        if server.status == "blocked" {
            if lastSign == nil { lines = [] }
            lines.append(
                """
                The agent of server \(name) has tried to reconnect, so the server is probably still running. See `ovm server show \(name)`.
                """
            )
        }
        if server.machineCount == 0 {
            lines.append("The pool has no virtual machines on server \(name).")
        } else {
            lines.append("If you declare the server dead, the pool treats these virtual machines as powered off: \(machines(of: server)).")
            lines.append("The pool then tries to restart those that were running, unless their `autostart` setting is off.")
            lines.append("If server \(name) is still on, a virtual machine could run on two servers at once and corrupt its disks.")
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// The question on a terminal. The answer is the server's name.
    package static let question = "If you have verified that the server is off, type its name to declare it dead: "

    /// The advice after the operator has not confirmed the declaration, or if there is no terminal to ask on.
    package static func unconfirmed(_ server: ServerDocument) -> String {
        let name = TextTable.printable(server.name)
        return "Nothing was changed. If you have verified that server \(name) is off, repeat the command with `--yes \(name)`."
    }

    /// The result.
    ///
    /// - Parameters:
    ///   - former: the server before the declaration, with its virtual machines.
    ///   - dead: the server after it.
    package static func result(_ former: ServerDocument, _ dead: ServerDocument) -> String {
        let name = TextTable.printable(former.name)
        let freed =
            former.machineCount == 0
            ? ""
            : " These virtual machines can start on other servers: \(machines(of: former)). The pool starts the ones that were running."
        return "\(name) was declared dead.\(freed) \(TextTable.printable(dead.blockedReason?.followed(by: dead.remedy) ?? ""))"
    }

    private static func machines(of server: ServerDocument) -> String {
        let names = (server.machines ?? []).prefix(8).map { TextTable.printable($0.name) }
        let rest = server.machineCount - names.count
        return names.joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }
}
