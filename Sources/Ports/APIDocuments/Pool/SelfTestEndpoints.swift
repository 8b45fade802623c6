/// The endpoints of the test that a pool runs on its own hardware.
package enum SelfTestAPI {
    /// The limit for each list of names in a request.
    package static let names: Int = 256

    package static var beginSelfTest: Endpoint<SelfTestRequest, SelfTestDocument> {
        Endpoint(
            .post, "/v1/pool/self-tests", for: .administrator, "Begins a test of the servers, networks and repositories with tiny guests.",
            """
            Only administrators may do that. One server runs the test, and the list of self-tests shows its progress and its result. The \
            pool runs one test at a time. It removes the objects of the test, also after an interruption. **With `fence`, the server is \
            reset at once.** That is refused while the server runs a virtual machine, or while any server is down.
            """,
            kind: .other, isBodyOptional: true, problems: [.forbidden, .notFound, .conflict])
    }

    package static var listSelfTests: Endpoint<NoBody, SelfTestListDocument> {
        Endpoint(
            .get, "/v1/pool/self-tests", for: .administrator, "The last self-test that each server has run.",
            "Only for administrators. A server keeps its own result, so the list lacks that of a server which does not answer.",
            kind: .other, query: [APIParameter("local", .flag, "only the test of the answering server")], problems: [.forbidden])
    }

    package static var cancelSelfTest: Endpoint<NoBody, SelfTestDocument> {
        Endpoint(
            .post, "/v1/pool/self-tests/cancel", for: .administrator, "Cancels the self-test that is running.",
            "Only administrators may do that. The test stays `running` until it has removed its objects.",
            kind: .other, problems: [.forbidden, .conflict])
    }

    package static var takeSelfTestStep: Endpoint<SelfTestStepRequest, SelfTestStepDocument> {
        Endpoint(
            .post, "/v1/pool/self-tests/steps", for: .administrator, "Takes one step of a self-test on this server.",
            "The server that runs the test sends this request to the server that it resets or asks. Only servers may send it.",
            kind: .other, problems: [.forbidden, .conflict])
    }
}
