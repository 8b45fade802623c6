package import APIDocuments

/// The self-tests of one server. The rights of the caller and the names in a request are checked before.
package protocol SelfTestPort: Sendable {
    /// The test that this server runs, or has run last.
    var last: SelfTestDocument? { get }

    /// Returns nil if this server runs a test already.
    ///
    /// - Parameter name: the present name of this server.
    func begin(_ request: SelfTestRequest, on name: String) -> SelfTestDocument?

    /// Returns nil if this server runs no test.
    func cancel() -> SelfTestDocument?

    func take(_ step: SelfTestStepRequest.Step, of test: String) async throws(APIRefusal) -> SelfTestStepDocument

    /// Whether a folder of this server is on a file system for several servers. Nil if the folder is missing or does not answer.
    func isShared(folder: String) async -> Bool?
}
