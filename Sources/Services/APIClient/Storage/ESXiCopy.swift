package import APIDocuments

/// An address such as `esxi://root@esx1/erp`.
package struct ESXiAddress: Hashable, Sendable {
    package static let scheme = "esxi://"

    package let user: String
    package let host: String
    /// Nil for the whole host.
    package let machine: String?

    /// Nil also for an address with a password.
    package init?(_ text: String) {
        guard text.hasPrefix(Self.scheme) else { return nil }
        let rest = text.dropFirst(Self.scheme.count)
        let authority = rest.prefix { $0 != "/" }
        let words = authority.split(separator: "@", omittingEmptySubsequences: false)
        let name = rest.dropFirst(authority.count + 1)
        let host = String(words.last ?? "")
        let user: String = words.count > 1 ? words.dropLast().joined(separator: "@") : "root"
        guard !user.isEmpty, !user.contains(":"), (NetworkAddress(host) ?? NetworkAddress("\(host):443")) != nil else { return nil }
        self.user = user
        self.host = host
        machine = name.isEmpty ? nil : String(name)
    }
}

extension PoolClient {
    /// Lets a server copy a machine from ESXi, until its package is ready. It continues after interruptions of the host and of the pool.
    package func copyFromESXi(_ request: ESXiCopyRequest, bytes: Int64, _ report: (VolumeUpload.Step) -> Void) async throws {
        var arrived: Int64 = 0
        var lastSuccess = ContinuousClock.now
        var pause = Duration.seconds(1)
        while true {
            var progress = ESXiProgressDocument(offset: 0, cause: "The pool does not answer.")
            do throws(ClientError) { progress = try await call(API.copyFromESXi, body: request) } catch {
                guard error.exitCode > 1, !Task.isCancelled else { throw error }
            }
            if progress.isReady { return }
            if progress.cause == nil || progress.offset > arrived {
                arrived = progress.offset
                lastSuccess = .now
                pause = .seconds(1)
                report(arrived < bytes ? .sending(arrived) : .completing)
            }
            if let cause = progress.cause {
                guard ContinuousClock.now - lastSuccess < UploadRhythm().timeout else {
                    throw ClientError.taskFailed(cause: "The copy has stopped. \(cause) To continue the copy, repeat the command.")
                }
                if arrived < bytes { report(.waiting(cause: cause)) }
            } else if arrived < bytes {
                continue
            }
            try await Task.sleep(for: pause)
            pause = min(pause * 2, .seconds(30))
        }
    }
}
