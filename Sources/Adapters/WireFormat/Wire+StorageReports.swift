import PoolModel
import SwiftProtobuf

// The reports of servers about storage jobs.

extension WireStorageFindings {
    init(_ findings: StorageFindings) {
        self.init()
        if let size = findings.size { mebibytes = Int64(size.count) }
        digest = WireField.data(findings.digest)
        isFileKept = findings.isFileKept
        bytes = findings.bytes
        isFrozen = findings.isFrozen
        if let known = findings.backup { backup = WireBackupFindings(known) }
        if let known = findings.identity { identity = WireUuid(known) }
        if let known = findings.contents { contents = WirePackageContents(known) }
    }

    func model() throws(WireError) -> StorageFindings {
        var findings = StorageFindings(
            size: hasMebibytes ? try WireField.size(mebibytes, "findings.mebibytes") : nil, digest: try WireField.expectedDigest(digest),
            identity: hasIdentity ? identity.model : nil, contents: hasContents ? try contents.model() : nil, isFileKept: isFileKept,
            isFrozen: isFrozen)
        findings.bytes = bytes
        findings.backup = hasBackup ? try backup.model() : nil
        return findings
    }
}

extension WireStorageReported {
    init(_ task: TaskID, _ server: ServerID, _ session: SessionNumber, _ attempt: Int, _ result: StorageOperationResult) {
        self.init()
        self.task = task.number
        self.server = server.number
        self.session = session.number
        self.attempt = Int64(attempt)
        switch result {
        case .done(let findings): done = WireStorageFindings(findings)
        case .failed(let cause): failed = WireMessage(cause)
        case .cancelled: cancelled = true
        }
    }

    func model() throws(WireError) -> PoolCommand {
        .storageReported(
            TaskID(task), server: try WireField.server(server, "storage_reported.server"), session: SessionNumber(session),
            attempt: try WireField.amount(attempt, "storage_reported.attempt"), try resultModel())
    }

    private func resultModel() throws(WireError) -> StorageOperationResult {
        switch result {
        case .done(let findings): return .done(try findings.model())
        case .failed(let cause): return .failed(cause: try cause.model())
        case .cancelled: return .cancelled
        case nil: throw .unknown("storage_reported.result")
        }
    }
}

extension WireDisksResolved {
    init(_ machine: VirtualMachineID, _ server: ServerID?, _ claims: [DiskClaim]) {
        self.init()
        self.machine = machine.number
        self.server = server?.number ?? 0
        self.claims = claims.map { claim in
            .with {
                $0.path = claim.path
                $0.parts = claim.parts.map(\.text)
                $0.files = claim.files
            }
        }
    }

    var model: [DiskClaim] { claims.map { DiskClaim(path: $0.path, parts: $0.parts.map { DiskPart($0) }, files: $0.files) } }
}
