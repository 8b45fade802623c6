import APIDocuments

/// An error of the pool file.
package enum PoolFileError: Error, Hashable, Sendable {
    /// None of `places` exists.
    case notFound(places: [String])
    /// Other users may read `path`, which holds a secret.
    case unsafe(path: String, reason: String)
    /// The file cannot be read.
    case unreadable(path: String, cause: String)
    /// The file cannot be written.
    case unwritable(path: String, cause: String)
    /// The folder for the new file `path` cannot be created.
    case noFolder(path: String)
    /// The new contents of `path` cannot be encoded. The file is unchanged.
    case unencodable(path: String)
    /// `path` already exists, and a new pool file would replace it.
    case exists(path: String)
    /// `path` has no credential.
    case loggedOut(path: String)
    /// `path` is for another pool than the server that the user named.
    case otherPool(path: String)
    /// The text of `path` is not a pool file.
    case malformed(path: String, cause: String)

    /// One sentence for the cause, one for the remedy.
    package var message: String {
        switch self {
        case .notFound(let places):
            """
            No pool file was found at \(places.joined(separator: " or ")). \
            Log in with `ovm login --server ADDRESS`, choose a file with --pool FILE, or run this command as root on a server of the pool.
            """
        case .unsafe(let path, let reason):
            """
            The pool file \(path) \(reason). If someone else may have read the token in this file, replace the token with `ovm account \
            rotate-token`.
            """
        case .unreadable(let path, let cause):
            """
            \(SentenceText.of("The pool file \(path) cannot be read", cause: cause)) Run this command as the owner of the file, or \
            choose another file with --pool FILE.
            """
        case .unwritable(let path, let cause):
            SentenceText.of("The pool file \(path) cannot be written", cause: cause)
                + " Run this command as a user who can write the file, or choose another file."
        case .noFolder(let path):
            "The pool file \(path) cannot be written, because its folder cannot be created. Choose another path with --pool FILE."
        case .unencodable(let path):
            "The pool file \(path) was not written, because its new contents cannot be encoded as JSON. \(ClientError.remedyOfBug)"
        case .exists(let path):
            "\(path) already exists. Choose another file name, or delete this file first."
        case .loggedOut(let path):
            "You are not logged in (pool file \(path)). Run `ovm login`, or choose another pool file with --pool FILE."
        case .otherPool(let path):
            "The pool file \(path) belongs to another pool. Choose another file name with --pool FILE."
        case .malformed(let path, let cause):
            SentenceText.of("The pool file \(path) is damaged", cause: cause)
                + " Restore the file from a copy, or delete it and run `ovm login --server ADDRESS`."
        }
    }
}
