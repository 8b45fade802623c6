import PoolModel

extension OpenAPIObject {
    private typealias Property = OpenAPIProperty

    /// The objects for the pool's settings and certificates.
    static let settings = [
        OpenAPIObject(
            "ChangeSettings",
            "A change of pool-wide settings. Absent values stay unchanged. `voters`: 1, 3, 5 or 7 servers; none lets the pool choose.",
            [
                .optional("overcommitRatio", .whole(PoolLimits.overcommitRatio)),
                .optional("voterLimit", .oneOf(PoolLimits.voterLimits)), .optional("voters", .items(.text, 0...7)),
                .optional("voterReplacementSeconds", .whole(PoolLimits.voterReplacementSeconds)),
                .optional("allowDiskPaths", .items(.form(.mediumPath), 0...PoolLimits.allowedDiskPaths)),
                .optional("disallowDiskPaths", .items(.form(.mediumPath), 0...PoolLimits.allowedDiskPaths)),
                .optional("correctTime", .boolean),
            ]),
        OpenAPIObject(
            "Authority", "The pool's certificate authority. `certificate`: PEM. `key`: SHA-256 of the public key, in hexadecimal.",
            [Property("certificate", .text), Property("key", .text), Property("isBeingReplaced", .boolean)]),
        OpenAPIObject(
            "WebCertificate", "The organisation's certificate for the query port. `names` is empty if the pool has none.",
            [Property("names", .list(.text)), .optional("expiresAt", .form(.time))]),
        OpenAPIObject(
            "SetCertificate", "`chain`: the certificate and then its issuers. `privateKey`: without a passphrase. Both are PEM.",
            [Property("chain", .text), Property("privateKey", .text)]),
    ]
}
