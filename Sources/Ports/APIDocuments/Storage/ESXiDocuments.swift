extension API {
    package static var showESXiCertificate: Endpoint<ESXiHostRequest, ESXiCertificateDocument> {
        Endpoint(
            .post, "/v1/esxi/certificate", for: .administrator, "Shows the certificate of an ESXi host.",
            "The server connects to the host, and sends no secret. Compare the fingerprint with that on the console of the host.",
            kind: .other, problems: [.conflict])
    }

    package static var listESXiMachines: Endpoint<ESXiLoginRequest, ESXiMachineListDocument> {
        Endpoint(
            .post, "/v1/esxi/machines", for: .administrator, "Lists the virtual machines of an ESXi host.",
            "A dry run of POST /v1/imports with `esxi` shows what would stop the import of a machine.", kind: .other,
            problems: [.conflict])
    }

    package static var copyFromESXi: Endpoint<ESXiCopyRequest, ESXiProgressDocument> {
        Endpoint(
            .post, "/v1/esxi/copies", for: .administrator, "Lets a server copy the next part of a machine from an ESXi host.",
            """
            A dry run of POST /v1/imports with `esxi` has the name and the length of a package in `copy`. Create that package as an \
            upload. Then repeat this request until the package is ready, and import the package. Each request works for about 15 \
            seconds. It is refused if the machine has run or was changed since the dry run.
            """,
            kind: .other, problems: [.notFound, .conflict, .elsewhere])
    }
}

package struct ESXiHostRequest: APIObject {
    package var host: String

    package static let schema = SchemaNotes("ESXiHost", "An ESXi host.", [Field("host", "Its name or address, with an optional port.")])

    package init(host: String) { self.host = host }
}

package struct ESXiCertificateDocument: APIObject {
    package var fingerprint: String

    package static let schema = SchemaNotes(
        "ESXiCertificate", "The certificate of an ESXi host.", [Field("fingerprint", "Its SHA-256, in hexadecimal with colons.")])

    package init(fingerprint: String) { self.fingerprint = fingerprint }
}

package struct ESXiLoginRequest: APIObject {
    package var host: String
    package var fingerprint: String
    package var user: String
    package var password: String

    package static let schema = SchemaNotes(
        "ESXiLogin", "The access to an ESXi host. The pool uses it for one request, and does not store it.",
        [
            Field("host", "The name or the address of the host, with an optional port."),
            Field("fingerprint", "The SHA-256 of its certificate. A host with another certificate does not get the password."),
            Field("user", "A user of the host."),
            Field("password", "The password of that user."),
        ])

    package init(host: String, fingerprint: String, user: String, password: String) {
        self.host = host
        self.fingerprint = fingerprint
        self.user = user
        self.password = password
    }
}

package struct ESXiMachineListDocument: APIObject {
    package var machines: [String]

    package static let schema = SchemaNotes("ESXiMachines", "The virtual machines of an ESXi host.", [Field("machines", "Their names.")])

    package init(machines: [String]) { self.machines = machines }
}

package struct ESXiPackageDocument: APIObject {
    package var package: String
    package var bytes: Int64
    package var outdated: [String]

    package static let schema = SchemaNotes(
        "ESXiPackage", "The package into which a machine of ESXi is copied.",
        [
            Field("package", .volumeName, "Its name, which changes when the machine runs or is changed."),
            Field("bytes", "Its length."),
            Field("outdated", "Your earlier packages of this machine that cannot be used any more. Delete them first."),
        ])

    package init(package: String, bytes: Int64, outdated: [String]) {
        self.package = package
        self.bytes = bytes
        self.outdated = outdated
    }
}

package struct ESXiCopyRequest: APIObject {
    package var esxi: ESXiLoginRequest
    package var machine: String
    package var package: String

    package static let schema = SchemaNotes(
        "ESXiCopy", "The copy of a machine of ESXi.",
        [
            Field("esxi", "The host."),
            Field("machine", "The name of the machine on the host."),
            Field("package", .volumeName, "The name of the package."),
        ])

    package init(esxi: ESXiLoginRequest, machine: String, package: String) {
        self.esxi = esxi
        self.machine = machine
        self.package = package
    }
}

package struct ESXiProgressDocument: APIObject {
    package var offset: Int64
    package var isReady: Bool
    package var cause: String?

    package static let schema = SchemaNotes(
        "ESXiProgress", "The state of a copy from ESXi.",
        [
            Field("offset", "The number of bytes that have arrived; 0 if it is unknown at the moment."),
            Field("isReady", "Whether the package can be imported."),
            Field("cause", "The reason why the copy was interrupted. Repeat the request after some seconds."),
        ])

    package init(offset: Int64, isReady: Bool = false, cause: String? = nil) {
        self.offset = offset
        self.isReady = isReady
        self.cause = cause
    }
}
