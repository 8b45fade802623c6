extension API {
    package static var listRules: Endpoint<NoBody, Page<RuleDocument>> {
        Endpoint(
            .get, "/v1/rules", for: .viewer, "All rules, with the servers on which they are broken.",
            """
            Ordered by name. `broken` lists the servers on which running machines break a rule. Rules apply to starts and move no running \
            machine.
            """,
            kind: .list(by: .ruleName))
    }

    package static var createRule: Endpoint<CreateRuleRequest, RuleDocument> {
        Endpoint(
            .post, "/v1/rules", for: .user, "Creates a rule. Running machines are not moved.",
            """
            Affinity keeps virtual machines on the same server, anti-affinity on different servers. A hard rule prevents a start that \
            would break it. A soft rule only influences the choice of the server. A hard rule that contradicts another hard rule is \
            refused.
            """,
            status: 201, problems: [.notFound, .conflict], hasDryRun: true)
    }

    package static var showRule: Endpoint<NoBody, RuleDocument> {
        Endpoint(
            .get, "/v1/rules/{name}", for: .viewer, "One rule, by name or ID, with its members.",
            "With its members: the virtual machines that it names and those that have its tags.",
            problems: [.notFound])
    }

    package static var changeRule: Endpoint<ChangeRuleRequest, RuleDocument> {
        Endpoint(
            .patch, "/v1/rules/{name}", for: .user, "Changes the strength and the members of a rule. Running machines are not moved.",
            """
            Adds and removes single members, so that two clients do not undo each other's changes. A hard rule that would contradict \
            another hard rule is refused. A change that only loosens a rule is always accepted.
            """,
            problems: [.notFound, .conflict], hasDryRun: true)
    }

    package static var deleteRule: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/rules/{name}", for: .user, "Deletes a rule, by name or ID.",
            "Running machines are not moved.",
            problems: [.notFound])
    }
}
