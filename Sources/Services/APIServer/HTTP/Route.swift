import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine

/// An endpoint with its handler. It is an object, so that a request can carry it around without copying it.
final class Route: Sendable {
    let declaration: APIOperation
    /// The method in capital letters.
    let method: String
    /// The path, as in the OpenAPI document. `{name}` stands for one segment, and a final `{key...}` for the rest of the path.
    let pattern: String
    /// The identifier of the operation in the OpenAPI document.
    let operation: String
    let access: APIOperation.Access
    /// Nil if the route needs no credential.
    let leastRole: OperatorRole?
    /// The valid query parameters. Any other name is refused, because it would be ignored.
    let query: [String]
    /// The only media type that the body may have. Web pages of other origins must not be able to send it.
    let mediaType: String
    let handler: Handler
    /// Finds the object of a path.
    let subject: @Sendable (NamedTexts) -> APISubject?
    /// The parts of the pattern.
    fileprivate let parts: [Part]

    fileprivate enum Part: Sendable {
        case word(String)
        case segment(String)
        case rest(String)
    }

    static let json = "application/json"

    typealias Handler = @Sendable (PoolAPI, APIRequest) async throws(APIRefusal) -> APIReply

    /// Creates the route of an endpoint that has no body and answers with a document.
    convenience init<Resource: Handlers, Response: SendableMetatype>(
        _ endpoint: Endpoint<NoBody, Response>,
        _ handle: @escaping @Sendable (Resource) -> (APIRequest) async throws(APIRefusal) -> Reply<Response>
    ) {
        // The body of a stranger is not read.
        let checksBody: Bool = endpoint.operation.method != "GET" && endpoint.operation.access != .everyone
        self.init(endpoint.operation) { api, request throws(APIRefusal) in
            if checksBody { try RequestDocumentReading.requireNothing(in: try await request.body()) }
            return try await handle(Resource(api: api))(request).plain
        }
    }

    /// Creates the route of an endpoint with a JSON body. The handler gets the decoded document.
    convenience init<Resource: Handlers, Request: Codable & SendableMetatype, Response: SendableMetatype>(
        _ endpoint: Endpoint<Request, Response>,
        _ handle: @escaping @Sendable (Resource) -> (APIRequest, Request) async throws(APIRefusal) -> Reply<Response>
    ) {
        let operation = endpoint.operation
        let isOpen = operation.access == .everyone
        let isOptional = operation.isBodyOptional
        let limit = operation.bodyBytes
        self.init(operation) { api, request throws(APIRefusal) in
            // A stranger is counted first, because reading the body costs more.
            if isOpen { try api.callers.admitStranger(request) }
            var request = request
            request.content = try await request.body(atMost: limit)
            let json = request.content.isEmpty && isOptional ? Array("{}".utf8) : request.content
            return try await handle(Resource(api: api))(request, try RequestDocumentReading.read(Request.self, from: json)).plain
        }
    }

    /// Creates the route of an endpoint that answers without a document. The handler reads the body itself, if there is one.
    convenience init<Resource: Handlers, Request>(
        _ endpoint: Endpoint<Request, NoDocument>,
        _ handle: @escaping @Sendable (Resource) -> (APIRequest) async throws(APIRefusal) -> APIReply
    ) {
        self.init(endpoint.operation) { api, request throws(APIRefusal) in try await handle(Resource(api: api))(request) }
    }

    private init(_ declaration: APIOperation, handler: @escaping Handler) {
        self.declaration = declaration
        method = declaration.method
        pattern = declaration.pattern
        operation = declaration.identifier
        access = declaration.access
        leastRole = OperatorRole(word: access.rawValue)
        query = declaration.query.map(\.name)
        mediaType = declaration.bodyMediaType
        self.handler = handler
        subject = APISubject.maker(for: declaration)
        parts = pattern.split(separator: "/").map { part in
            if part.hasPrefix("{"), part.hasSuffix("...}") { return .rest(String(part.dropFirst().dropLast(4))) }
            if part.hasPrefix("{"), part.hasSuffix("}") { return .segment(String(part.dropFirst().dropLast())) }
            return .word(String(part))
        }
    }

    /// Refuses a known caller whose role is too low.
    func check(_ caller: Caller) throws(APIRefusal) {
        guard let leastRole, caller.role < leastRole else { return }
        guard caller.role != .monitor else { throw APIRefusal(PoolRefusal(.notAllowed, .monitorMayNot)) }
        throw APIRefusal(PoolRefusal(.notAllowed, .roleNeeded(requester: caller.principal.subject, role: leastRole)))
    }

    /// Returns the values of the pattern's parameters in a path that matches.
    ///
    /// - Parameter segments: the decoded segments of the path.
    fileprivate func parameters(in segments: [String]) -> NamedTexts {
        var found = NamedTexts(capacity: 2)
        for (part, segment) in zip(parts, segments) {
            switch part {
            case .word: break
            case .segment(let name): found.append(name, segment)
            case .rest(let name):
                found.append(name, segments.count == parts.count ? segment : segments[(parts.count - 1)...].joined(separator: "/"))
            }
        }
        return found
    }
}

/// A request with the route that answers it.
struct RoutedRequest: Sendable {
    let route: Route
    /// The request, with the parameters from its path.
    let request: APIRequest
}

/// A tree of routes. Each level is one part of the pattern.
private struct RouteTree: Sendable {
    /// The routes whose pattern ends here.
    private var routes: [Route] = []
    /// The routes whose pattern ends with a parameter for the rest of the path.
    private var routesOfRest: [Route] = []
    private var words: [String: RouteTree] = [:]
    /// The routes with a parameter for the next segment. This is an array of one tree or none, because a struct cannot contain itself.
    private var named: [RouteTree] = []

    mutating func add(_ route: Route, _ parts: ArraySlice<Route.Part>) {
        switch parts.first {
        case nil: routes.append(route)
        case .word(let word): words[word, default: RouteTree()].add(route, parts.dropFirst())
        case .segment:
            if named.isEmpty { named = [RouteTree()] }
            named[0].add(route, parts.dropFirst())
        case .rest: routesOfRest.append(route)
        }
    }

    /// Adds the routes that match these segments to `found`.
    func find(_ segments: ArraySlice<String>, _ found: inout [Route]) {
        guard let segment = segments.first else {
            found += routes
            return
        }
        words[segment]?.find(segments.dropFirst(), &found)
        if !segment.isEmpty { named.first?.find(segments.dropFirst(), &found) }
        found += routesOfRest
    }
}

/// The routes of the query port. It finds the route for a path and a method.
struct RouteTable: Sendable {
    let routes: [Route]
    private var tree = RouteTree()

    init(routes: [Route]) {
        self.routes = routes
        for route in routes { tree.add(route, route.parts[...]) }
    }

    /// Finds the route for a request.
    ///
    /// - Throws: a refusal if the path is unknown, the method is not allowed, or the path or query is invalid.
    func find(_ request: APIRequest) throws(APIRefusal) -> RoutedRequest {
        var segments: [String] = []
        for part in request.path.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).dropFirst() {
            guard let segment = PercentText.decode(Substring(part)) else {
                throw .badValue("path", request.path, expected: "percent-encoded UTF-8 without control characters")
            }
            segments.append(segment)
        }
        // HEAD is GET without the body of the answer (RFC 9110 §9.3.2).
        let method = request.method == "HEAD" ? "GET" : request.method
        var allowed: [String] = []
        var fitting: [Route] = []
        tree.find(segments[...], &fitting)
        for route in fitting {
            guard route.method == method else {
                allowed += route.method == "GET" ? ["GET", "HEAD"] : [route.method]
                continue
            }
            try checkQuery(of: request, for: route)
            var routed = request
            routed.operation = route.operation
            routed.parameters = route.parameters(in: segments)
            routed.subject = route.subject(routed.parameters)
            if route.declaration.hasDryRun { routed.isDryRun = try RequestValues.isSet("dryRun", request) }
            return RoutedRequest(route: route, request: routed)
        }
        throw refusal(of: request, allowed: allowed)
    }

    private func checkQuery(of request: APIRequest, for route: Route) throws(APIRefusal) {
        for name in request.query.keys.sorted() where !route.query.contains(name) {
            throw Self.unknownName(name, route.method, route.pattern, known: route.query)
        }
        for (name, further) in request.repetitions.sorted(by: { $0.key < $1.key }) {
            guard route.declaration.query.contains(where: { $0.name == name && $0.isRepeatable }) else {
                throw APIRefusal(
                    .badRequest, cause: "The query has the parameter \(APIRefusal.shown(name)) twice.", remedy: "Send this parameter once.")
            }
            try RequestValues.check(further.count + 1, "A query can have", 0...APIParameter.mostValues, "values of `\(name)`")
        }
    }

    static func unknownName(_ name: String, _ method: String, _ pattern: String, known: [String]) -> APIRefusal {
        APIRefusal(
            .badRequest, cause: "\(method) \(pattern) has no query parameter \(APIRefusal.shown(name)).",
            remedy: known.isEmpty ? "Send the request without a query." : "Use only these parameters: \(known.joined(separator: ", ")).")
    }

    private func refusal(of request: APIRequest, allowed: [String]) -> APIRefusal {
        guard !allowed.isEmpty else {
            return APIRefusal(
                .notFound, cause: "There is nothing at \(APIRefusal.shown(request.path)).", remedy: "See /openapi.json for the valid paths."
            )
        }
        return Self.wrongMethod(request.method, request.path, allowed: allowed)
    }

    static func wrongMethod(_ method: String, _ path: String, allowed: [String]) -> APIRefusal {
        var refusal = APIRefusal(
            .methodNotAllowed, cause: "\(APIRefusal.shown(method)) is not allowed at \(APIRefusal.shown(path)).",
            remedy: "Use \(allowed.joined(separator: " or ")).")
        refusal.allowedMethods = allowed
        return refusal
    }
}
