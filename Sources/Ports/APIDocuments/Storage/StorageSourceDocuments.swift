package struct StorageSourceRequest: APIObject {
    package var address: String
    package var portals: [String]?
    package var user: String?
    package var secret: String?

    package static let schema = SchemaNotes(
        "StorageSource", "Storage that all servers connect.",
        [
            Field(
                "address",
                "`nfs://HOST/EXPORT`, `smb://HOST/SHARE`, `san:WWN` or `ceph://MONITORS/POOL`. NFS can end with `?version=4.1`."
            ),
            Field("portals", "The iSCSI portals of a LUN. Absent for Fibre Channel and SAS."),
            Field("user", "The user of SMB, CHAP or Ceph."),
            Field("secret", "The password or the key of that user. No answer has it."),
        ])

    package init(address: String, portals: [String]? = nil, user: String? = nil, secret: String? = nil) {
        self.address = address
        self.portals = portals
        self.user = user
        self.secret = secret
    }
}

package struct StorageSearchRequest: APIObject {
    package var source: StorageSourceRequest?
    package var path: String?
    package var local: Bool?

    package static let schema = SchemaNotes(
        "StorageSearch", "Storage to scan or to try.",
        [
            Field("source", "A scan takes `nfs://HOST`, `smb://HOST` or `iscsi://PORTALS`. Without it, it lists the present LUNs."),
            Field("path", "The future mount point, for a trial."),
            Field("local", "Whether only the server that answers looks."),
        ])

    package init(source: StorageSourceRequest? = nil, path: String? = nil, local: Bool? = nil) {
        self.source = source
        self.path = path
        self.local = local
    }
}

package struct StorageSearchDocument: APIObject {
    package var servers: [ServerOffersDocument]

    package static let schema = SchemaNotes(
        "StorageSearchResult", "What each server has found.",
        [
            Field("servers", "Ordered by name.")
        ])

    package init(servers: [ServerOffersDocument]) {
        self.servers = servers
    }
}

package struct ServerOffersDocument: APIObject {
    package var server: String
    package var initiator: String?
    package var fault: String?
    package var cause: String?
    package var offers: [StorageOfferDocument]

    package static let schema = SchemaNotes(
        "ServerOffers", "What one server has found.",
        [
            Field("server", "The server's name."),
            Field("initiator", "The name of its iSCSI initiator."),
            Field("fault", "The code of the fault. Absent after a success."),
            Field("cause", "The fault in words, with advice."),
            Field("offers", "A successful trial has exactly one."),
        ])

    package init(server: String, initiator: String? = nil, fault: String? = nil, cause: String? = nil, offers: [StorageOfferDocument]) {
        self.server = server
        self.initiator = initiator
        self.fault = fault
        self.cause = cause
        self.offers = offers
    }
}

package struct StorageOfferDocument: APIObject {
    package var address: String
    package var location: String?
    package var content: String
    package var detail: String?
    package var capacityMiB: Int?
    package var paths: Int?
    package var version: String?
    package var warnings: [FindingDocument]

    package static let schema = SchemaNotes(
        "StorageOffer", "An export, a share, a LUN or a pool of Ceph.",
        [
            Field("address", "The address with which it is added."),
            Field("location", "The location that its repository would have."),
            Field("content", "`unknown`, `free`, `this-pool`, `other-pool` or `foreign`."),
            Field("detail", "The foreign signature, the other pool, or the model of a LUN."),
            Field("capacityMiB", "Its size."),
            Field("paths", "The working paths to a LUN."),
            Field("version", "The newest version of NFS that works."),
            Field("warnings", "The work that will be slow or risky there."),
        ])

    package init(
        address: String, location: String? = nil, content: String, detail: String? = nil, capacityMiB: Int? = nil, paths: Int? = nil,
        version: String? = nil, warnings: [FindingDocument]
    ) {
        self.address = address
        self.location = location
        self.content = content
        self.detail = detail
        self.capacityMiB = capacityMiB
        self.paths = paths
        self.version = version
        self.warnings = warnings
    }
}

package struct StorageConnectionDocument: APIObject {
    package var server: String
    package var fault: String?
    package var cause: String?
    package var paths: Int?
    package var expectedPaths: Int?
    package var encryption: String?

    package static let schema = SchemaNotes(
        "StorageConnection", "The connection of one server to storage.",
        [
            Field("server", "The server's name."),
            Field("fault", "The code of the fault. Absent if the connection works."),
            Field("cause", "The fault in words, with advice."),
            Field("paths", "The working paths to a LUN."),
            Field("expectedPaths", "The paths that the server should have."),
            Field(
                "encryption",
                "For SMB and Ceph: `encrypted`, `unencrypted`, or `partly-encrypted` while a device from before is still attached."),
        ])

    package init(
        server: String, fault: String? = nil, cause: String? = nil, paths: Int? = nil, expectedPaths: Int? = nil, encryption: String? = nil
    ) {
        self.server = server
        self.fault = fault
        self.cause = cause
        self.paths = paths
        self.expectedPaths = expectedPaths
        self.encryption = encryption
    }
}
