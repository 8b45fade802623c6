/// The endpoints about the measurements of the last minute.
package enum DiagnosisAPI {
    package static var showRecentUsage: Endpoint<NoBody, RecentUsageDocument> {
        Endpoint(
            .get, "/v1/usage/recent", for: .viewer, "The load of servers, virtual machines and repositories in the last minute.",
            """
            Each server measures every 15 seconds, and the answering server asks the others. You get only the names and the numbers of \
            the virtual machines and the tasks that you see.
            """,
            kind: .other, query: [APIParameter("local", .flag, "true gives only the measurements of the answering server")])
    }

    package static var diagnoseMachine: Endpoint<NoBody, DiagnosisDocument> {
        Endpoint(
            .get, "/v1/vms/{name}/diagnosis", for: .viewer, "Names the bottleneck of a virtual machine.",
            """
            The diagnosis uses the measurements of the last minute. It names another virtual machine only if you see that machine. The \
            verdict is `clear` only if the pool has measured the CPUs, each disk, the interfaces and Domain-0. If the guest does not \
            report its use of memory, `unmeasured` says so.
            """,
            kind: .other, problems: [.notFound])
    }
}
