/// The reason why a call of libxl failed.
struct XenFailure: Error, Hashable, Sendable {
    /// The failed action, as the words after "could not": `list the domains`.
    let action: String
    /// libxl's error code (`libxl_error`), or nil if no call of libxl failed.
    let code: Int32?
    /// The reason, in whole sentences.
    let reason: String
    /// The part that failed, as the subject of ``sentence``.
    private let subject: String

    /// Creates a failure that does not come from libxl.
    init(_ action: String, reason: String) {
        self.action = action
        code = nil
        subject = "The agent"
        self.reason = reason
    }

    /// Creates the failure of a system call.
    init(_ action: String, systemMessage: String) { self.init(action, reason: "The system reported: \(systemMessage).") }

    /// Creates a failure of libxl.
    init(_ action: String, code: Int32, name: String, log: String?, subject: String = "Xen") {
        self.action = action
        self.code = code
        self.subject = subject
        reason = log.map { "libxl reported: \($0) (\(name))." } ?? "libxl returned \(name) without details."
    }

    /// The failure and its reason, in whole sentences. Only a failure of libxl is blamed on Xen.
    var sentence: String { "\(subject) could not \(action). \(reason)" }
}
