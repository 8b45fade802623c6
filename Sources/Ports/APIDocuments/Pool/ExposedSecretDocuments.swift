/// The endpoints about the secrets that removed servers know.
package enum ExposedSecretAPI {
    package static var listExposedSecrets: Endpoint<NoBody, ExposedSecretsDocument> {
        Endpoint(
            .get, "/v1/pool/exposed-secrets", for: .manager, "The secrets that a removed server knows, and that the pool still uses.",
            "For managers. The answer has no values. A secret leaves the list when it is replaced. An alert is open until the list is empty."
        )
    }

    package static var dismissExposedSecrets: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/pool/exposed-secrets", for: .administrator, "Empties the list of the secrets that a removed server knows.",
            "For administrators. The secrets stay as they are. Use this if the disk of the removed server was erased.",
            problems: [.conflict])
    }
}

package struct ExposedSecretsDocument: APIObject {
    package var secrets: [ExposedSecretDocument]

    package static let schema = SchemaNotes(
        "ExposedSecrets", "The secrets that a removed server knows.", [Field("secrets", "The secrets that the pool still uses.")])

    package init(secrets: [ExposedSecretDocument]) { self.secrets = secrets }
}

package struct ExposedSecretDocument: APIObject {
    package var code: String
    package var arguments: [String: JSONValue]?
    package var message: String
    package var remedy: RemedyDocument?

    package static let schema = SchemaNotes(
        "ExposedSecret", "A secret that a removed server knows.",
        [
            Field("code", "The kind of the secret, as a stable word such as `exposed-target-key`."),
            Field("arguments", "The values in `message`, by name."),
            Field("message", "Names the secret."),
            Field("remedy", "The way to replace it."),
        ])

    package init(code: String, arguments: [String: JSONValue]?, message: String, remedy: RemedyDocument?) {
        self.code = code
        self.arguments = arguments
        self.message = message
        self.remedy = remedy
    }
}
