import PoolModel

package struct BackupFaultDocument: APIObject {
    package var code: String
    package var cause: String
    package var remedy: RemedyDocument?

    package static let schema = SchemaNotes(
        "BackupFault", "The cause of a failure.",
        [
            Field("code", "The stable code of `cause`."),
            Field("cause", "The facts. Only administrators get the words of restic."),
            Field("remedy", "The advice."),
        ])

    package init(code: String, cause: String) {
        self.code = code
        self.cause = cause
    }
}

package struct BackupTargetDocument: PageElement {
    package var name: String
    package var address: String
    package var identity: String
    package var compress: Bool
    package var bandwidthMbps: Int?
    package var readOnly = false
    package var hostKeys: [String]
    package var objectLockDays: Int?
    package var plans: [String]
    package var checkedAt: APITime?
    package var fault: BackupFaultDocument?
    package var tasks: [UInt64]
    package var warnings: [FindingDocument]?
    package var connections: [StorageConnectionDocument]?

    package static let listKey = "targets"
    package static let schema = SchemaNotes(
        "BackupTarget", "A place that stores backups, without its key and its credentials.",
        [
            Field("name", .backupName, "The name."),
            Field(
                "address",
                "`/FOLDER`, `nfs://HOST/EXPORT`, `smb://HOST/SHARE`, `sftp://USER@HOST[:PORT]/FOLDER` or `s3:https://HOST[:PORT]/BUCKET[/FOLDER]`."
            ),
            Field("identity", .digest, "The identity of restic's repository."),
            Field("compress", "Whether new backups are compressed."),
            Field("bandwidthMbps", .whole(BackupLimits.bandwidths), "The limit for backups and checks, in Mbit/s. Absent without one."),
            Field("readOnly", "Whether the pool only lists and restores. That is also so after another pool has taken the target over."),
            Field("hostKeys", "The accepted keys of an SFTP server."),
            Field("objectLockDays", "The default retention of a bucket with object lock. Absent for other targets."),
            Field("plans", .backupName, "The plans that use the target."),
            Field("checkedAt", .time, "The end of the last check. Absent before the first one."),
            Field("fault", "A take-over, lost or damaged backups, or the failure of a check, the retention or the pool's own backup."),
            Field("tasks", "The tasks that work on the target, or wait for it."),
            Field("warnings", "The risks of a folder inside a repository, or on a server's own disk. Absent if there are none."),
            Field("connections", "For NFS and SMB: the mount of each server that is up."),
        ])

    package init(name: String, address: String, identity: String, compress: Bool, hostKeys: [String], plans: [String], tasks: [UInt64]) {
        self.name = name
        self.address = address
        self.identity = identity
        self.compress = compress
        self.hostKeys = hostKeys
        self.plans = plans
        self.tasks = tasks
    }
}

package struct AddBackupTargetRequest: APIObject {
    package var name: String
    package var address: String
    package var key: String
    package var create: Bool?
    package var readOnly: Bool?
    package var takeOver: Bool?
    package var accessKeyID: String?
    package var secretAccessKey: String?
    package var region: String?
    package var caCertificate: String?
    package var privateKey: String?
    package var hostKeys: [String]?
    package var user: String?
    package var password: String?
    package var compress: Bool?
    package var bandwidthMbps: Int?

    package static let schema = SchemaNotes(
        "AddBackupTarget", "A backup target for the pool.",
        [
            Field("name", .backupName, "The name."),
            Field(
                "address",
                "`/FOLDER`, `nfs://HOST/EXPORT`, `smb://HOST/SHARE`, `sftp://USER@HOST[:PORT]/FOLDER` or `s3:https://HOST[:PORT]/BUCKET[/FOLDER]`."
            ),
            Field("key", "The key that encrypts the backups: 8 to 1,024 printable ASCII characters. For a new target, make a random one."),
            Field("create", "Whether a target without backups is prepared. Default: false, which adds only an existing one."),
            Field("readOnly", "Whether the pool only lists and restores. Otherwise it must own the target."),
            Field("takeOver", "Whether the pool becomes the owner in place of another pool, whose backups there then stop."),
            Field("accessKeyID", "For S3: the access key."),
            Field("secretAccessKey", "For S3: the secret of the access key."),
            Field("region", "For S3: the region, if the server does not find it by itself."),
            Field("caCertificate", "For S3: certificates in PEM that replace the authorities of the system."),
            Field("privateKey", "For SFTP: a private key of OpenSSH without a passphrase."),
            Field("hostKeys", "For SFTP: the accepted keys of the server, like `ssh-ed25519 AAAA…`. Default: those that it shows first."),
            Field("user", "For SMB: the user."),
            Field("password", "For SMB: the password of that user."),
            Field("compress", "Whether new backups are compressed. That takes most of the CPU time of a backup. Default: true."),
            Field("bandwidthMbps", .whole(BackupLimits.bandwidths), "The limit for backups and checks, in Mbit/s. 0 means no limit."),
        ])

    package init(name: String, address: String, key: String) {
        self.name = name
        self.address = address
        self.key = key
    }
}

package struct ChangeBackupTargetRequest: APIObject {
    package var address: String?
    package var key: String?
    package var newKey: String?
    package var readOnly: Bool?
    package var takeOver: Bool?
    package var accessKeyID: String?
    package var secretAccessKey: String?
    package var region: String?
    package var caCertificate: String?
    package var privateKey: String?
    package var hostKeys: [String]?
    package var user: String?
    package var password: String?
    package var compress: Bool?
    package var bandwidthMbps: Int?

    package static let schema = SchemaNotes(
        "ChangeBackupTarget", "Another way to the same backups. An absent value stays, and an empty one is removed.",
        [
            Field(
                "address",
                "`/FOLDER`, `nfs://HOST/EXPORT`, `smb://HOST/SHARE`, `sftp://USER@HOST[:PORT]/FOLDER` or `s3:https://HOST[:PORT]/BUCKET[/FOLDER]`."
            ),
            Field("key", "Another key that opens the backups."),
            Field("newKey", "Becomes the key of the target, and the present key stops working. Store it first. Give no other field."),
            Field("readOnly", "Whether the pool only lists and restores. Otherwise it must own the target."),
            Field("takeOver", "Whether the pool becomes the owner in place of another pool, whose backups there then stop."),
            Field("accessKeyID", "For S3: the access key."),
            Field("secretAccessKey", "For S3: the secret of the access key."),
            Field("region", "For S3: the region, if the server does not find it by itself."),
            Field("caCertificate", "For S3: certificates in PEM that replace the authorities of the system."),
            Field("privateKey", "For SFTP: a private key of OpenSSH without a passphrase."),
            Field("hostKeys", "For SFTP: the accepted keys of the server, like `ssh-ed25519 AAAA…`. Default: those that it shows first."),
            Field("user", "For SMB: the user."),
            Field("password", "For SMB: the password of that user."),
            Field("compress", "Whether new backups are compressed. That takes most of the CPU time of a backup. Default: true."),
            Field("bandwidthMbps", .whole(BackupLimits.bandwidths), "The limit for backups and checks, in Mbit/s. 0 means no limit."),
        ])

    package init() {}
}

package struct CheckBackupTargetRequest: APIObject {
    package var readAll: Bool?
    package var acceptLoss: Bool?

    package static let schema = SchemaNotes(
        "CheckBackupTarget", "The extent of a check.",
        [
            Field("readAll", "Whether the check reads all data. Default: false, which reads a quarter."),
            Field("acceptLoss", "Whether the pool gives up the backups that it knows as missing or damaged, and deletes their data."),
        ])

    package init() {}
}
