import APIDocuments

/// The OpenAPI 3.1 description of the query port.
enum OpenAPIDocument {
    /// The document as JSON. It never changes, so it is built only once.
    static let text: String = {
        do {
            // Some patterns have the control character 0x7F. JSON allows it, but YAML does not, and many tools read this document as YAML.
            return String(decoding: try APIJSON.encode(json), as: UTF8.self).replacing("\u{7F}", with: "\\u007f") + "\n"
        } catch {
            preconditionFailure("the OpenAPI document does not encode: \(error)")
        }
    }()

    /// Facts about all operations.
    private static let description = """
        The API of the server pool. Every server of the pool answers it. HEAD works on every path with GET. Every error is an \
        application/problem+json. A request with a body needs Content-Type: application/json. Pages of other websites cannot change \
        anything. A server accepts up to \(APILimits.connections) connections, \(APILimits.connectionsOfAddress) of them from one \
        address, and \(APILimits.strangers) without a login. Above a limit, the server closes the oldest idle connection without a login, \
        or the new connection. A closed connection gets no answer.
        """

    static let operations = PoolAPI.routes.map(\.declaration)

    private static let requests: [any APIObject.Type] = operations.compactMap { $0.request as? any APIObject.Type }

    /// Each operation can answer with a problem. A join with `dryRun` has another answer than it declares.
    private static let answers: [any APIObject.Type] =
        operations.compactMap { $0.response as? any APIObject.Type } + [ProblemDocument.self, JoinCheckedDocument.self]

    /// All objects that the operations use, by name.
    static let objects = parts(of: requests + answers)

    /// The objects that clients send, by name.
    static let sentObjects = parts(of: requests)

    /// These objects and all objects inside them, by name.
    private static func parts(of bodies: [any APIObject.Type]) -> [String: OpenAPIObject] {
        var pending = bodies
        var types: [String: any APIObject.Type] = [:]
        var objects: [String: OpenAPIObject] = [:]
        while let type = pending.popLast() {
            let name = type.schema.name
            if let known = types.updateValue(type, forKey: name) {
                precondition(known == type, "the types \(known) and \(type) have the same name in the OpenAPI document")
                continue
            }
            let object = OpenAPIObject(type)
            objects[name] = object
            pending += object.properties.compactMap(\.schema.reference)
        }
        return objects
    }

    private static var json: JSONValue {
        let answered = parts(of: answers)
        let schemas = objects.mapValues { $0.json(isRequest: sentObjects[$0.notes.name] != nil, isAnswer: answered[$0.notes.name] != nil) }
        var paths: [String: [String: JSONValue]] = [:]
        for operation in operations { paths[operation.path, default: [:]][operation.method.lowercased()] = operation.json }
        let security: JSONValue = ["bearer": ["type": "http", "scheme": "bearer"], "certificate": ["type": "mutualTLS"]]
        return [
            "openapi": "3.1.0", "info": ["title": "ovm master query port", "version": "1", "description": .text(description)],
            "security": [["bearer": []], ["certificate": []]], "paths": .object(paths.mapValues(JSONValue.object)),
            "components": ["schemas": .object(schemas), "securitySchemes": security],
        ]
    }
}
