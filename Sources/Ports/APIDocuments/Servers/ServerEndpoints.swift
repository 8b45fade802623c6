extension API {
    package static var listServers: Endpoint<NoBody, Page<ServerDocument>> {
        Endpoint(
            .get, "/v1/servers", for: .viewer, "All servers.",
            "Ordered by name, with the capacity and the free resources of each server.",
            kind: .list(by: .serverName))
    }

    package static var showServer: Endpoint<NoBody, ServerDocument> {
        Endpoint(
            .get, "/v1/servers/{name}", for: .viewer, "One server.",
            """
            Includes the virtual machines on this server. `blockedReason` of a machine says why no other server could run it now. Check \
            this before you shut the server down.
            """,
            problems: [.notFound])
    }

    package static var renameServer: Endpoint<RenameServerRequest, ServerDocument> {
        Endpoint(
            .patch, "/v1/servers/{name}", for: .manager, "Renames a server.",
            """
            For managers. The virtual machines keep running. Their preferred servers and the chosen voters follow the new name. \
            Earlier events keep the former name.
            """,
            problems: [.notFound, .conflict])
    }

    package static var removeServer: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/servers/{name}", for: .manager, "Removes a server from the pool permanently.",
            """
            For managers. Refused while virtual machines are placed on the server, or while its last report lists unmanaged domains \
            of the pool's virtual machines. The server's certificate becomes invalid immediately.
            """,
            problems: [.notFound, .conflict])
    }

    package static var beginMaintenance: Endpoint<NoBody, ServerDocument> {
        Endpoint(
            .put, "/v1/servers/{name}/maintenance", for: .manager, "Puts a server into maintenance: no new starts.",
            """
            For managers. No virtual machine is started on the server. Machines that run there continue to run, and are listed in \
            `machines`. If the server is already in maintenance, nothing changes.
            """,
            problems: [.notFound])
    }

    package static var endMaintenance: Endpoint<NoBody, ServerDocument> {
        Endpoint(
            .delete, "/v1/servers/{name}/maintenance", for: .manager, "Ends a server's maintenance.",
            "For managers. The server accepts starts again. If it is not in maintenance, nothing changes.",
            problems: [.notFound])
    }

    package static var declareServerDead: Endpoint<DeclareDeadRequest, ServerDocument> {
        Endpoint(
            .post, "/v1/servers/{name}/declare-dead", for: .manager,
            "Declares that a server is off, so that its virtual machines can start on other servers.",
            """
            For managers. Send this only if somebody has seen that the server is off. If the server still runs, its virtual machines \
            can run twice, which destroys their disks. Refused while the server reports to the pool, or if `session` is no longer its last \
            session. All its virtual machines become `PoweredOff`, or `Suspended` if their memory is in a saved state. The pool starts the \
            ones that were running, unless their `autostart` is off. The server can return after a reboot, or be removed. If the server \
            was declared dead already, nothing changes.
            """,
            problems: [.notFound, .conflict])
    }

    package static var showUsage: Endpoint<NoBody, UsageDocument> {
        Endpoint(
            .get, "/v1/usage", for: .viewer, "The load of the pool, of a server or of a virtual machine over time.",
            """
            `times` has the start of each step, in seconds since 1970. `processors` and `memory` have the used share in each step, from 0 \
            to 1, or null if nothing was measured. For a virtual machine, this is the share of its own virtual CPUs and memory. Each \
            server keeps its data for a day in steps of 15 seconds, and for a year in steps of an hour. The answering server asks the \
            other servers: `missing` lists those that did not answer. `diskRead`, `diskWritten`, `networkReceived` and `networkSent` \
            have the traffic of the guests in bytes per second, or null if no device was counted. Disks that QEMU serves are not \
            counted: emulated disks, shared disks, network disks, and all formats except raw.
            """,
            kind: .other,
            query: [
                APIParameter("server", .serverName, "only the virtual machines on this server"),
                APIParameter("vm", .machineName, "only this virtual machine"),
                APIParameter("repository", .repositoryName, "only the disks in this repository; not together with `vm`"),
                APIParameter("from", .usagePeriod, "the length of the period until now, from 60s to 31622400s (a year); default: 86400s"),
                APIParameter(
                    "step", .usageStep, "the length of a step: at least 15s, or 3600s if the period is longer than a day; default: 300s"),
            ], problems: [.notFound, .notReady])
    }
}

package struct RenameServerRequest: APIObject {
    package var name: String

    package static let schema = SchemaNotes("RenameServer", "Renames a server.", [Field("name", .serverName, "The new name.")])

    package init(name: String) { self.name = name }
}
