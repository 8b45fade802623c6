package import APIDocuments

extension PoolClient {
    /// The seconds by which the pause between two questions grows if the provider finds them too frequent (RFC 8628 §3.5).
    private static let slowerSeconds: Int64 = 5
    /// The questions in a row that may fail because the provider is unavailable.
    private static let toleratedFailures: Int = 3

    /// Logs in with the identity provider. A person confirms the login in a browser, on any computer.
    ///
    /// - Parameter show: shows the address and the code to the person.
    package func logInWithProvider(_ show: (DeviceLoginDocument) -> Void) async throws(ClientError) -> LoginDocument {
        // A login that nobody confirms changes nothing, so both requests can be repeated.
        let begun = try await call(API.beginDeviceLogin)
        show(begun)
        let question = DeviceResultRequest(deviceCode: begun.deviceCode)
        let end = ContinuousClock.now.advanced(by: .seconds(begun.lifetimeSeconds))
        var pause = begun.intervalSeconds
        var failures: Int = 0
        while ContinuousClock.now < end {
            do { try await Task.sleep(for: .seconds(pause)) } catch { throw .cancelled }
            do throws(ClientError) {
                let result: DeviceResultDocument = try await call(API.finishDeviceLogin, body: question)
                if let session = result.session { return session }
                if result.slowDown { pause += Self.slowerSeconds }
                failures = 0
            } catch {
                failures += 1
                guard case .problem(let problem) = error, problem.kind == .providerUnavailable, failures <= Self.toleratedFailures else {
                    throw error
                }
            }
        }
        throw .taskFailed(cause: "The login was not confirmed in the browser in time. Run the command again.")
    }
}
