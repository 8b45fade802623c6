extension API {
    package static var health: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/healthz", for: .everyone, "Whether the process responds.",
            "Returns 200 as long as the process responds. If it does not respond, restart the agent.",
            kind: .other, media: "text/plain")
    }

    package static var readiness: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/readyz", for: .everyone, "Whether this server knows a master and is up to date.",
            """
            For load balancers. Returns 200 if this server knows a Server Pool Master and is up to date. Otherwise it returns 503 with the \
            cause. It also returns 503 as soon as the agent begins to stop. No credential is needed.
            """,
            kind: .other, media: "text/plain")
    }

    package static var description: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/openapi.json", for: .everyone, "This document.",
            "This OpenAPI document. No credential is needed. Frequent requests get 429.",
            kind: .other, media: "application/json")
    }

    package static var metrics: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/metrics", for: .monitor, "Metrics of this server, in Prometheus' text format.",
            """
            Consensus, storage, requests, servers and virtual machines, as this server knows them. The master is not asked. An account \
            that does not see the whole pool gets only the metrics of its virtual machines.
            """,
            kind: .other, media: "text/plain")
    }
}
