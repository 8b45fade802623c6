import APIDocuments

extension OpenAPIObject {
    static let failedCheck = OpenAPIObject(
        "FailedCheck",
        "A check of `ovm doctor` that fails in the agent of a server. `remedy`: the fix on that server. `code`: "
            + ServerFault.allCases.map { "`\($0.rawValue)`" }.joined(separator: ", ") + ", or a code of a newer agent.",
        [OpenAPIProperty("code", .text), OpenAPIProperty("cause", .text), OpenAPIProperty("remedy", .text)])
}
