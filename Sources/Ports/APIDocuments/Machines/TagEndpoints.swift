extension API {
    package static var listTags: Endpoint<NoBody, TagListDocument> {
        Endpoint(
            .get, "/v1/vms/{name}/tags", for: .viewer, "The tags of a virtual machine.",
            "Ordered by key. `prefix` selects keys that begin with it, such as `owner/`.",
            kind: .list(by: .tagKey), query: [APIParameter("prefix", .tagPrefix, "only keys that begin with this text")],
            problems: [.notFound])
    }

    package static var showTag: Endpoint<NoBody, TagDocument> {
        Endpoint(
            .get, "/v1/vms/{name}/tags/{key...}", for: .viewer, "One tag. The key can contain slashes.",
            "The value is text of at most \(APILimits.tagValueBytes) bytes.",
            problems: [.notFound])
    }

    package static var putTag: Endpoint<String, TagDocument> {
        Endpoint(
            .put, "/v1/vms/{name}/tags/{key...}", for: .user, "Sets a tag. The key can contain slashes.",
            """
            The body is the value, a JSON string of at most \(APILimits.tagValueBytes) bytes. The members of rules that select by this tag \
            change immediately.
            """,
            problems: [.notFound], hasDryRun: true)
    }

    package static var deleteTag: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/vms/{name}/tags/{key...}", for: .user, "Deletes a tag. The key can contain slashes.",
            "The members of rules that select by this tag change immediately. Running machines are not moved.",
            problems: [.notFound])
    }
}
