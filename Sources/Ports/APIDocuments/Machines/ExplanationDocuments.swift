package struct ExplanationDocument: APIObject {
    package var vm: String
    package var chosen: String?
    package var blockedReason: String?
    package var remedy: RemedyDocument?
    package var processorGaps: [ProcessorGapDocument]?
    package var servers: [ServerExplanationDocument]

    package static let schema = SchemaNotes(
        "Explanation", "The server on which a virtual machine would start, and all servers with their scores or refusals.",
        [
            Field("vm", "The name of the virtual machine."),
            Field("chosen", "The name of the server that a start would choose; absent if every server is refused."),
            Field("blockedReason", "The refusal of a start now, whatever the servers are. Absent if there is none."),
            Field("remedy", "The advice that follows `blockedReason`, or the advice if no server can take the unchanged machine."),
            Field("processorGaps", "The servers whose CPUs cannot take the running guest. Absent if there are none."),
            Field("servers", "All servers: first the candidates, best first, then the refused servers, ordered by name."),
        ])

    package init(vm: String, chosen: String?, blockedReason: String? = nil, servers: [ServerExplanationDocument]) {
        self.vm = vm
        self.chosen = chosen
        self.blockedReason = blockedReason
        self.servers = servers
    }
}

package struct ServerExplanationDocument: APIObject {
    package var server: String
    package var score: Int?
    package var shares: SharesDocument?
    package var refusal: RefusalDocument?
    package var brokenRules: [BrokenRuleDocument]?

    package static let schema = SchemaNotes(
        "ServerExplanation", "The score of a server (its smallest share, in millionths), or the reason why it is refused.",
        [
            Field("server", "The server's name."),
            Field("score", "The smallest of the shares, in millionths; absent if the server is refused."),
            Field("shares", "The resources that would remain free. Absent if the server is refused."),
            Field("refusal", "The first reason against the server. Absent if the server is a candidate."),
            Field(
                "brokenRules",
                """
                The soft rules that a start on this server would break; absent if there are none. A server that breaks fewer rules is \
                better, whatever its score is.
                """),
        ])

    package init(
        server: String, score: Int?, shares: SharesDocument?, refusal: RefusalDocument?, brokenRules: [BrokenRuleDocument]? = nil
    ) {
        self.server = server
        self.score = score
        self.shares = shares
        self.refusal = refusal
        self.brokenRules = brokenRules
    }
}

package struct SharesDocument: APIObject {
    package var memory: Int
    package var virtualCPUs: Int
    package var network: Int
    package var disk: Int

    package static let schema = SchemaNotes(
        "Shares", "The share of each resource that would remain free, in millionths.",
        [
            Field("memory", "The share of the memory."),
            Field("virtualCPUs", "The share of the virtual CPUs."),
            Field("network", "The share of the network bandwidth."),
            Field("disk", "The share of the local disk space."),
        ])

    package init(memory: Int, virtualCPUs: Int, network: Int, disk: Int) {
        self.memory = memory
        self.virtualCPUs = virtualCPUs
        self.network = network
        self.disk = disk
    }
}

package struct RefusalDocument: APIObject {
    package var type: String
    package var message: String

    package static let schema = SchemaNotes(
        "Refusal", "The reason why a server is refused.",
        [
            Field("type", .placementRefusal, "A stable identifier, such as `not-enough-memory`."),
            Field("message", "A sentence with the figures."),
        ])

    package init(type: String, message: String) {
        self.type = type
        self.message = message
    }
}
