import APIDocuments
import PoolModel
import PoolStateMachine

/// A parameter of an operation, in its path, query or headers.
struct OpenAPIParameter: Sendable {
    let name: String
    let place: String
    let meaning: String
    let schema: OpenAPISchema
    var isAlwaysAsked = false

    static let idempotencyKey = OpenAPIParameter(
        name: APIHeader.idempotencyKey, place: "header",
        meaning:
            "A UUID. A repeated request with the same UUID changes nothing. The pool keeps up to 100,000 UUIDs, each for 1 min to 24 h.",
        schema: .form(.uuid))
    static let reason = OpenAPIParameter(
        name: APIHeader.reason, place: "header", meaning: "The reason, which events show. At most 256 bytes.", schema: .form(.reason))

    static let ifMatch = OpenAPIParameter(
        name: "If-Match", place: "header",
        meaning: "The ETag of the object, or the index of its version in quotes. The object changes only if this is still its version.",
        schema: .form(.entityTags))
    static let ifNoneMatch = OpenAPIParameter(
        name: "If-None-Match", place: "header", meaning: "The ETag of an earlier answer. The answer is 304 if nothing has changed.",
        schema: .form(.entityTags))

    static func inPath(_ name: String, of path: String) -> OpenAPIParameter {
        OpenAPIParameter(name: name, place: "path", meaning: "Percent-encoded.", schema: pathSchema(name, path))
    }

    static func inQuery(_ name: String, of path: String, meaning: String) -> OpenAPIParameter {
        let schema = schemasOfPaths["\(path) \(name)"] ?? (name == "after" ? elementSchemas[path] : querySchemas[name])
        return OpenAPIParameter(
            name: name, place: "query", meaning: meaning, schema: schema ?? .form(.printable),
            isAlwaysAsked: path == "/v1/pool/diff" && name == "from")
    }

    private var isRequired: Bool { place == "path" || isAlwaysAsked }

    var json: OpenAPIValue {
        var members: [(String, OpenAPIValue)] = [
            ("name", .text(name)), ("in", .text(place)), ("description", .text(meaning)), ("required", .boolean(isRequired)),
            ("schema", schema.json),
        ]
        // An idempotency key has no example, because copies of it would be used twice. An ETag has none, because it would never match.
        if place != "header" || name == APIHeader.reason {
            members.append(("example", OpenAPIExample.value(of: schema, called: "parameter.\(name)")))
        }
        return .object(members)
    }

    private static func pathSchema(_ name: String, _ path: String) -> OpenAPISchema {
        switch name {
        case "id": .whole(1...Int.max)
        case "key": .form(.tagKey)
        case "device": .form(.virtualDevice)
        case "interface": .form(.interfaceName)
        case "name" where path.hasPrefix("/v1/servers"): .form(.serverName)
        case "name" where path.hasPrefix("/v1/vms"): .form(.machineName)
        case "name" where path.hasPrefix("/v1/rules"): .form(.ruleName)
        case "name" where path.hasPrefix("/v1/accounts"): .form(.accountName)
        case "name" where path.hasPrefix("/v1/groups"): .form(.groupName)
        case "name" where path.hasPrefix("/v1/repositories"): .form(.repositoryName)
        case "name" where path.hasPrefix("/v1/volumes"): .form(.volumeName)
        case "name" where path.hasPrefix("/v1/templates"): .form(.templateName)
        default: .text
        }
    }

    /// The schemas of the names or numbers by which lists are ordered.
    private static let elementSchemas: [String: OpenAPISchema] = [
        "/v1/accounts": .form(.accountName), "/v1/rules": .form(.ruleName), "/v1/servers": .form(.serverName),
        "/v1/vms": .form(.machineName),
        "/v1/vms/{name}/tags": .form(.tagKey),
        "/v1/tasks": .whole(0...Int.max), "/v1/tokens": .whole(0...Int.max),
        "/v1/repositories": .form(.repositoryName), "/v1/volumes": .form(.volumeName), "/v1/templates": .form(.templateName),
        "/v1/repositories/{name}/files": .form(.storedPath),
        "/v1/groups": .whole(0...Int.max), "/v1/accounts/{name}/tokens": .whole(0...Int.max),
    ]

    /// The parameters that have another meaning on one path than on all others.
    private static let schemasOfPaths: [String: OpenAPISchema] = [
        "/v1/usage from": .form(.usagePeriod), "/v1/usage step": .form(.usageStep),
        "/v1/sso/login to": .form(.localPath), "/v1/events from": .form(.time), "/v1/events to": .form(.time),
        "/v1/repositories/{name}/files limit": .whole(1...APILimits.filesOfRepository), "/v1/volumes kind": .form(.volumeKind),
        "/v1/pool/state after": .form(.stateCursor), "/v1/pool/state limit": .whole(1...APILimits.stateElements),
    ]

    /// The parameters that mean the same in all queries.
    private static let querySchemas: [String: OpenAPISchema] = [
        "at": .whole(1...Int.max), "base": .whole(1...Int.max), "from": .whole(1...Int.max), "to": .whole(1...Int.max),
        "consistency": .form(.word("linearizable", "stale")), "dryRun": .form(.word("false", "true")),
        "force": .form(.word("false", "true")), "disks": .form(.word("false", "true")), "repository": .form(.repositoryName),
        "vm": .form(.machineName), "wait": .form(.word("false", "true")),
        "limit": .whole(1...APILimits.listElements),
        "last": .whole(1...APILimits.eventsAtOnce), "server": .form(.serverName),
        "tag": .form(.selectingTag), "object": .form(.eventObject), "principal": .form(.eventPrincipal), "kind": .form(.eventKinds),
        "status": .form(.machineStatus),
        "memoryMiB": .whole(1...PoolLimits.memoryMebibytes), "prefix": .form(.tagPrefix), "since": .whole(0...Int.max),
        "virtualCPUs": .whole(1...PoolLimits.virtualCPUs), "without": .form(.serverNames),
    ]
}
