/// The endpoints about the room for one failure, and about the balance of the load.
package enum CapacityAPI {
    package static var showFailoverCapacity: Endpoint<NoBody, FailoverCapacityDocument> {
        Endpoint(
            .get, "/v1/pool/failover-capacity", for: .viewer, "Whether any one server may fail.",
            """
            The answering server plays the failure of each server, and the restart of its protected virtual machines on the others. It \
            also checks whether a majority of the voters would remain. You get only the virtual machines that you see. In a large and \
            busy pool, the result can be a moment older than the state: `checkedAt` has its index.
            """)
    }

    package static var showBalance: Endpoint<NoBody, BalanceDocument> {
        Endpoint(
            .get, "/v1/pool/balance", for: .viewer, "A plan of migrations that would balance the load.",
            """
            For accounts that see the whole pool. The load of a server is the higher of two shares: the CPU time that its virtual \
            machines used in the last 10 minutes, and the memory that they reserve. The plan has at most five migrations. It leaves out \
            locked machines, those above 32 GiB, and those that migrated in the last hour. It breaks no further rule, and keeps the room \
            for one failure.
            """,
            problems: [.forbidden])
    }

    package static var applyBalance: Endpoint<NoBody, BalanceDocument> {
        Endpoint(
            .post, "/v1/pool/balance", for: .manager, "Makes a plan that balances the load, and carries it out.",
            """
            For managers. The answer has the plan, and the task that migrates one virtual machine after the other. There is no task if \
            the plan is empty.
            """,
            mayBeginTask: true, problems: [.conflict])
    }

    package static var showMachineLoads: Endpoint<NoBody, MachineLoadsDocument> {
        Endpoint(
            .get, "/v1/usage/machines", for: .viewer, "The recent CPU time of the virtual machines on the answering server.",
            "The averages of the last 10 minutes. A server that plans a balance reads them from all other servers.", kind: .other,
            query: [APIParameter("wholePool", .flag, "true adds the machines of all other servers that answer")])
    }
}
