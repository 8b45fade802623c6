/// A file of the web UI.
package struct PageFile: Hashable, Sendable {
    /// The media type.
    package let type: String
    /// A digest of the content, in hexadecimal digits.
    package let digest: String
    package let content: [UInt8]
    /// The same content, compressed by gzip. Nil if it is not available.
    package let compressed: [UInt8]?

    package init(type: String, digest: String, content: [UInt8], compressed: [UInt8]? = nil) {
        self.type = type
        self.digest = digest
        self.content = content
        self.compressed = compressed
    }

    /// Returns the media type for a path. Nil if the web UI has no such files.
    static func type(of path: String) -> String? {
        switch path.split(separator: ".").last {
        case "js": "text/javascript; charset=utf-8"
        case "css": "text/css; charset=utf-8"
        case "html": "text/html; charset=utf-8"
        case "svg": "image/svg+xml; charset=utf-8"
        case "woff2": "font/woff2"
        default: nil
        }
    }
}

/// The files of the web UI.
package protocol PageSource: Sendable {
    /// A digest of all files, with which `index.html` addresses the others. Nil if the files can change.
    var digest: String? { get }

    /// Returns the file with a path such as `base/api.js`. Nil if there is none.
    func file(at path: String) -> PageFile?
}
