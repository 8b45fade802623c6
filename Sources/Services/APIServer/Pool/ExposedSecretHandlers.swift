import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine

/// The requests about the secrets that removed servers know.
struct ExposedSecretHandlers: Handlers {
    static let routes = [
        Route(ExposedSecretAPI.listExposedSecrets, listExposedSecrets),
        Route(ExposedSecretAPI.dismissExposedSecrets, dismissExposedSecrets),
    ]

    let api: PoolAPI

    func listExposedSecrets(_ request: APIRequest) async throws(APIRefusal) -> Reply<ExposedSecretsDocument> {
        try await reads.answer(request) { state, _ throws(APIRefusal) in
            let secrets = state.exposedSecrets.map { secret in
                let shown = secret.shown
                return ExposedSecretDocument(
                    code: secret.code, arguments: secret.argumentsDocument, message: shown.sentence ?? "", remedy: shown.remedy)
            }
            return ExposedSecretsDocument(secrets: secrets)
        }
    }

    func dismissExposedSecrets(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.writeEnding(.alerts(.dismissSecrets), for: request)
    }
}
