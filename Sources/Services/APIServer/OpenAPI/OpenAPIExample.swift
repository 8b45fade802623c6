import APIDocuments
import MachineDrafts

/// The examples of the OpenAPI document. They are composed from one example for each property.
enum OpenAPIExample {
    static func members(of object: OpenAPIObject) -> [String: JSONValue] {
        var members: [String: JSONValue] = [:]
        for property in object.properties {
            let path = "\(object.notes.name).\(property.name)"
            guard property.isRequired || property.name != "next" && !unusual.contains(path) else { continue }
            members[property.name] = value(of: property.schema, called: path)
        }
        return members
    }

    private static func members(of type: any APIObject.Type) -> [String: JSONValue] {
        OpenAPIDocument.objects[type.schema.name].map { members(of: $0) } ?? [:]
    }

    /// The example of a whole answer: the document and the state that it reflects.
    static func answer(of type: any APIObject.Type) -> JSONValue {
        .object(members(of: type).merging(["meta": .object(members(of: ResponseMeta.self))]) { $1 })
    }

    /// - Parameter path: `Object.property`. An example is found by this path, or by the property's name alone.
    static func value(of schema: OpenAPISchema, called path: String) -> JSONValue {
        let property = String(path.drop { $0 != "." }.dropFirst())
        switch schema {
        case .any, .text: return .text(words[path] ?? words[property] ?? property)
        case .form(let form): return .text(form.example)
        case .time: return "2011-06-30T08:05:09.120Z"
        case .integer, .number: return JSONValue(numbers[path] ?? numbers[property] ?? 1)
        case .whole(let range): return JSONValue(min(max(numbers[path] ?? numbers[property] ?? 1, range.lowerBound), range.upperBound))
        case .oneOf(let allowed): return JSONValue(numbers[property] ?? allowed.first ?? 1)
        case .boolean:
            return .boolean(
                !["inMaintenance", "force", "isLocked"].contains(property)
                    && !["BackupPlan.all", "Threshold.all", "parameter.dryRun"].contains(path))
        case .nullable(let inner): return value(of: inner, called: path)
        case .list(let element, _): return [value(of: element, called: path)]
        case .map(keys: .form(let keys), let values): return [keys.example: value(of: values, called: path)]
        case .map: return [:]
        case .named(let type): return .object(members(of: type))
        }
    }

    /// The members that exist only in rare cases and would contradict the other members of an example.
    private static let unusual: Set = [
        "AlertSettings.mailTokenURL", "AlertSettings.mailClientID", "AlertSettings.mailScope", "ChangeAlertSettings.mailTokenURL",
        "ChangeAlertSettings.mailClientID", "ChangeAlertSettings.mailScope", "ChangeAlertSettings.mailClientSecret",
        "SetThreshold.all", "SetThreshold.groups", "SetThreshold.machines",
        "SelfTestRequest.fence", "SelfTestRequest.noBackup", "SelfTest.endedAt", "SelfTestCheck.from", "SelfTestCheck.repository",
        "SelfTestCheck.network", "SelfTestCheck.target", "SelfTestCheck.milliseconds", "SelfTestCheck.writeMicroseconds",
        "SelfTestCheck.mebibytesPerSecond", "SelfTestCheck.code", "SelfTestCheck.cause", "SelfTestCheck.remedy",
        "SelfTestList.silentServers", "SelfTestStep.folder", "SelfTestStepResult.isShared",
        "CreateRepository.source", "ChangeRepository.source", "StorageSource.portals", "StorageSource.user", "StorageSource.secret",
        "StorageSearch.path", "StorageSearch.local", "ServerOffers.fault", "ServerOffers.cause", "StorageOffer.detail",
        "StorageOffer.paths", "StorageConnection.fault", "StorageConnection.cause", "Repository.portals", "Repository.connections",
        "Repository.lockedBy", "Repository.nfsVersion", "Repository.warnings", "JoinAnswer.warnings", "JoinChecked.warnings",
        "CreateMachine.devices", "ChangeMachine.devices", "Requirements.devices", "DeviceLocation.blockedReason",
        "ServerDevice.blockedCode",
        "ServerDevice.blockedReason", "DeviceSettings.removeServers", "DeviceSettings.removeGroups", "DeviceSettings.allowDifferentData",
        "RestoreBackup.inPlace", "RestoreBackup.keepDisks", "RestoreTest.cause", "RestorePool.next", "PoolRestore.next",
        "Backup.otherPool", "BackupResult.fault", "BackupResult.task", "BackupTarget.fault", "AddBackupTarget.privateKey",
        "AddBackupTarget.hostKeys", "AddBackupTarget.caCertificate", "ChangeBackupTarget.privateKey", "ChangeBackupTarget.hostKeys",
        "ChangeBackupTarget.caCertificate", "ChangeBackupTarget.key", "ChangeBackupTarget.newKey", "CreateSnapshot.memory",
        "ExposedSecret.arguments", "RestoreBackup.confirm", "TestBackup.confirm", "RestorePool.confirm", "AdoptRepository.confirm",
        "AddBackupTarget.readOnly", "AddBackupTarget.takeOver", "ChangeBackupTarget.readOnly", "ChangeBackupTarget.takeOver",
        "CheckBackupTarget.acceptLoss", "RestoreBackup.allowHoles",
        "AddBackupTarget.user", "AddBackupTarget.password", "ChangeBackupTarget.user", "ChangeBackupTarget.password",
        "AdoptedObject.confirmation", "RestoredObject.confirmation",
        "AddBackupPlan.all", "AddBackupPlan.machines", "AddBackupPlan.groups", "ChangeBackupPlan.all", "ChangeBackupPlan.addMachines",
        "ChangeBackupPlan.removeMachines", "ChangeBackupPlan.addGroups", "ChangeBackupPlan.removeGroups", "CreateMachine.backupPlan",
        "CreateMachine.tags", "ImportMachine.esxi", "Import.copy", "ESXiProgress.cause",
        "Alert.acknowledged", "Alert.muted", "Machine.waitsForDisks", "MachineCounts.waitingForDisks", "MachineCounts.needingAttention",
        "Alert.arguments", "Alert.endedAt", "Alert.remedy", "AlertChannel.cause", "AlertChannel.code", "AlertChannel.remedy",
        "Usage.missing", "Machine.cause", "Machine.task", "Machine.unmanagedDomains", "Machine.warnings", "Machine.savedState",
        "Machine.suspendsTo", "Machine.migration", "Machine.leftoversOn", "Machine.blockedReason", "MigrationCheck.blockedReason",
        "Server.overcommittedMiB", "MachineProtection.keepsLease",
        "MachineProtection.reason", "MachineProtection.remedy", "ServerLease.order", "ServerLease.fenced", "ServerLease.reason",
        "ServerLease.remedy", "HighAvailability.reason", "HighAvailability.remedy", "ChangeSettings.highAvailability",
        "ChangeHighAvailability.slots", "CreateMachine.protect", "ChangeMachine.protect", "ChangeTemplate.approved",
        "CreateMachine.firmware", "CreateMachine.os", "CreateMachine.maximumMemoryMiB", "CreateMachine.maximumVirtualCPUs",
        "Server.blockedReason", "Server.failedChecks", "Explanation.blockedReason", "Explanation.remedy",
        "ChangeMachine.newGenerationID", "Machine.generationID",
        "MigrationCheck.remedy", "ChangeMachine.atNextStart", "ChangeMachine.discardNextStart", "Machine.hasNextStart", "Machine.nextStart",
        "BeginSession.code", "BeginSession.secret", "BeginBrowserSession.code", "BeginBrowserSession.secret", "Login.recoveryCodes",
        "BrowserSession.recoveryCodes", "Account.recoveryCodeCount",
        "Server.unmanagedDomains", "Server.processorGaps", "ServerFacts.slowWriteMilliseconds", "StorageRoot.identity",
        "PlacedMachine.blockedReason",
        "Server.hiddenFeatures", "Machine.hiddenFeatures", "Machine.processorGaps", "Machine.migrationTargets", "Explanation.processorGaps",
        "ServerExplanation.refusal", "ServerExplanation.brokenRules", "Token.usedBy", "Task.cause", "PoolState.firstIndex",
        "Account.expiresAt",
        "Account.ssoSubject",
        "ChangeAccount.ssoSubject",
        "Machine.remedy", "Machine.blockedRemedy", "Server.remedy", "Task.code", "Task.arguments", "Task.remedy", "Event.arguments",
        "Event.remedy", "Remedy.target", "Problem.arguments", "Problem.refusal",
        "Problem.line", "Problem.column", "Problem.firstIndex", "Problem.servers", "StopMachine.force", "CreateRule.machines",
        "Explain.memoryMiB", "Explain.virtualCPUs", "ChangeRule.removeMachines", "ChangeRule.removeTags", "ChangeMachine.removeRules",
        "ChangeMachine.force", "ChangeMachine.configuration", "ChangeMachine.configurationVersion",
        "ChangeSettings.disallowDiskPaths", "ChangeSettings.correctTime", "ChangeSettings.address", "ChangeSettings.addressName",
        "ChangeSettings.migrationNetwork",
        "Task.progress", "CreateMachine.group",
        "ChangeAccount.isLocked", "ChangeAccount.isPermanent", "ChangeAccount.removeGroups",
        "Done.task", "MachineCreated.task", "CreateMachine.memoryMiB", "CreateMachine.virtualCPUs", "CreateMachine.template",
        "CreateMachine.repository", "CreateMachine.disks", "CreateMachine.cd", "CreateMachine.networks", "CreateMachine.cloudInit",
        "CreateMachine.interfaces", "CreateMachine.noCloudInit", "CloneMachine.interfaces", "CloneMachine.noCloudInit", "Machine.notes",
        "MachineCreated.notes", "AttachInterface.settings", "ChangeFirewall.remove", "ChangeFirewall.clear", "ChangeKeys.remove",
        "NetworkSettings.removeGroups", "ChangeInterface.removeSharedAddresses", "Network.warnings", "NetworkServer.cause",
        "NetworkProbeResult.cause", "ChangeInterface.trusted", "ChangeInterface.network", "NextStart.blockedReason",
        "ChangeInterface.noGateway", "InterfaceSettings.noGateway", "MachineInterface.noGateway", "NextStart.warnings",
        "ChangeInterface.ownAddress", "ChangeInterface.unplugged", "ChangeInterface.vlans",
        "InterfaceSettings.ownAddress", "InterfaceSettings.unplugged", "InterfaceSettings.vlans",
        "MachineInterface.ownAddress", "MachineInterface.needsLease", "MachineInterface.unplugged", "MachineInterface.vlans",
        "CreateMachine.start", "Repository.task", "CreateRepository.thinPool", "Volume.cause",
        "Volume.task", "Volume.uploadTo", "Volume.template", "Volume.contents", "Volume.sha256", "CreateVolume.copyOf",
        "CreateVolume.url", "CreateVolume.sha256", "CreateVolume.upload", "CreateVolume.importFrom", "CreateVolume.member",
        "CreateVolume.group", "Template.cause", "Template.task", "CreateTemplate.fromPackage",
        "CreateTemplate.domainType", "CreateTemplate.group", "NewDisk.volume", "CloneMachine.group",
        "BeginBrowserSession.token", "CreateRepository.takeOver", "File.expectedMiB", "File.format", "AdoptRepository.file",
        "BackupTarget.warnings", "Restore.disk", "Volume.formerUse", "Meta.warnings", "Volume.remedy", "Template.remedy",
        "PackageMember.unrecognised", "ImportMachine.format", "ImportMachine.group", "ImportMachine.newIdentity", "Import.blockedReasons",
        "ImportMachine.machine", "CreateTemplate.machine", "ImportMachine.leaveOut", "CreateTemplate.leaveOut",
        "Template.notes", "CreateTemplate.size", "CreateTemplate.networks", "CreateTemplate.firmware", "CreateTemplate.os",
        "CreateVolume.restoreFrom", "CreateVolume.format", "CreateTemplate.format", "ChangeVolume.name", "ChangeVolume.group",
    ]

    /// The examples of answers that are not documents of the pool, by operation.
    static let texts: [String: JSONValue] = [
        "downloadVolume": "the bytes of the file", "downloadBackupFile": "the bytes of the file",
        "showConsoleLog": "Debian GNU/Linux 12 web01 hvc0\r\n\r\nweb01 login: ", "health": "ok\n", "readiness": "ready\n",
        "watchPool": "id: 117\ndata: {\"index\":117,\"master\":\"alpha\",\"age\":0,\"gone\":{\"machines\":[12]}}\n\n",
        "listEvents": "retry: 1000\n\nid: 117\nevent: vm-placed\ndata: {\"index\":117,\"ordinal\":0,\"kind\":\"vm-placed\"}\n\n",
        "description": ["openapi": "3.1.0", "paths": [:]],
        "metrics": "# HELP ovm_api_connections Connections of clients\n# TYPE ovm_api_connections gauge\novm_api_connections 3\n",
    ]

    private static let words = [
        "StorageSource.address": "nfs://nas/vol/vms", "StorageOffer.address": "nfs://nas/vol/vms", "Repository.source": "nfs://nas/vol/vms",
        "StorageOffer.content": "free", "StorageOffer.version": "4.2",
        "PackageUpdate.name": "openssl", "PackageUpdate.version": "3.5.4-1", "installedVersion": "3.5.1-1",
        "initiator": "iqn.1993-08.org.debian:01:5f0c3a526a0e",
        "DeviceLocation.product": "8086:10d3", "ServerDevice.product": "8086:10d3", "ServerDevice.label": "Ethernet controller",
        "consoleText": "login:", "Restore.notes": "The backup lacks \"hdc\" (\"/OVS/iso/debian.iso\"). The drive is empty.",
        "RestoredObject.notes": "The pool lacks these preferred servers: bravo.", "PoolRestore.pool": "demo",
        "BackupTarget.address": "s3:https://s3.example.org/backups", "AddBackupTarget.address": "s3:https://s3.example.org/backups",
        "ChangeBackupTarget.address": "s3:https://s3.example.org/backups", "AddBackupTarget.key": "7k2m-9qxd-4hfa-c3vt-8wen-1zrb-6jgp-5sy0",
        "timeZone": "Europe/Berlin", "testText": "login:", "BackupDisk.name": "xvda", "BackupFault.code": "backup-target-unreachable",
        "BackupFault.cause": "The backup target does not answer.",
        "BackupFile.name": "hosts", "BackupFiles.notes": "The guest was running.",
        "Network.name": "shop", "findings": "Frames do not travel between alpha and any other server.",
        "ESXiHost.host": "esx1.example.org", "ESXiLogin.host": "esx1.example.org", "ESXiLogin.user": "root",
        "ImportMachine.package": "erp.ova",
        "fingerprint": "5e0c7a91d3b24f68a1c9e07b3d5f2a846c1e9b70f4d28a35b6e1c0947d3f8a52",
        "slots": "auto", "slotsPath": "/OVS/.ovm-leases",
        "mailTo": "ops@example.org", "mailFrom": "ovm@example.org", "mailServer": "smtp://mail.example.org:587", "mailUser": "ovm",
        "webhook": "https://chat.example.org/hooks/secret", "proxy": "http://proxy.example.org:3128", "Alert.subject": "server/2",
        "AlertObject.name": "bravo", "AlertMark.by": "anna",
        "Alert.code": "alert-server-unreachable", "Alert.message": "Server bravo is unreachable.",
        "Alert.title": "Server bravo is unreachable",
        "id": "5f0c3a52-6a0e-4f8e-9f43-4a7a1c3f7d10", "uuid": "0c36bd52-9f2e-4cf2-b9a8-2a4c8d2f7a01", "name": "web01",
        "Pool.name": "demo", "Server.name": "alpha", "ServerReference.name": "alpha", "Card.name": "eth0", "Bridge.name": "xenbr0",
        "Member.name": "alpha", "Rule.name": "spread-web", "machines": "web01", "BrokenRule.rule": "spread-web",
        "BrokenRule.message":
            "Choosing alpha breaks the soft rule \"spread-web\". That rule says that this machine should not share a server with web02.",
        "poolName": "demo", "master": "alpha",
        "rules": "spread-web", "server": "alpha", "preferredServers": "alpha", "chosen": "alpha",
        "Server.key": "2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae",
        "authority": "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
        "peerAddress": "10.0.0.1:8899", "apiAddress": "10.0.0.1:4443", "boot": "3b0c3a52-6a0e-4f8e-9f43-4a7a1c3f7d11",
        "agentVersion": "0.1.0", "cards": "eth0", "bridge": "xenbr0", "path": "/OVS",
        "hypervisor": "simulated", "diskPaths": "/OVS/web01.img",
        "allowedDiskPaths": "/srv/users", "allowDiskPaths": "/srv/users",
        "configuration": "name = \"web01\"\nmemory = 1024\n", "configurationVersion": "9f86d081884c7d65",
        "machine": "web01", "vm": "web01", "key": "owner/team", "value": "web", "Task.target": "web01", "usedBy": "bravo",
        "reason": "planned work on rack 7", "message": "Virtual machine web01 will start on server alpha.",
        "Refusal.message": "alpha has 512 MiB of memory free, but the machine needs 1024 MiB.", "FieldDiff.name": "requirements.memoryMiB",
        "before": "1024", "after": "2048", "ObjectDiff.name": "web01", "ChangeEntry.message": "Virtual machine web01 was changed.",
        "title": ProblemKind.notFound.title,
        "Remedy.text": "Look at the list.", "action": "vm-ls", "commandLine": "For a list, use `ovm vm ls`.",
        "Event.code": "machine-will-start", "code": "unknown-name", "detail": "There is no virtual machine \"web09\".",
        "ProcessorGap.features": "avx512f", "ProcessorGap.vendor": "AuthenticAMD", "ProcessorGap.server": "bravo",
        "MigrationTargets.targets": "bravo",
        "note": "own", "entry": "1797757214000-7-data01", "owner": "anna", "group": "shop", "label": "backup script",
        "deviceCode": "GmRhmhcxhwAzkoEqiMEg_DnyEysNkuNhszIySk9eS", "userCode": "WDJB-MJHT",
        "SetCertificate.chain": "-----BEGIN CERTIFICATE-----…", "SetCertificate.privateKey": "…",

        "BrowserAuthority.hosts": "pool.example.org", "BrowserAuthority.omittedHosts": "example.org",
        "WebCertificate.names": "*.xen.example.org", "voters": "xen1",
        "PoolSettings.address": "10.0.0.10/24", "addressName": "pool.example.org",
        "migrationNetwork": "10.0.1.0/24", "migrationAddress": "10.0.1.1",
        "PoolAddress.url": "https://pool.example.org:4443/",
        "DeviceLogin.address": "https://login.example.org/device",
        "completeAddress": "https://login.example.org/device?user_code=WDJB-MJHT",
        "location": "/OVS", "file": "disks/web01-disk1.img", "Volume.path": "/OVS/disks/web01-disk1.img",
        "AdoptedObject.source": "running_pool/12_web01", "AdoptedBridge.name": "10aabbccdd", "NetworkMapping.from": "10aabbccdd",
        "notes": "This virtual machine was public in Oracle VM, but is not public in this pool.",
        "Template.description": "Debian 12 with cloud-init", "PackageMember.name": "disk1.vmdk",
        "Import.notes": "These devices are left out: \"Floppy drive 1\".", "formerNetwork": "VM Network", "size": "small",
        "UnusablePart.name": "serial0", "UnusablePart.cause": "The pool does not know this device, or cannot provide it.",
        "Import.commands": "ovm vm nic set web01 0 --ip ADDRESS",
        "ImportSize.name": "small", "ImportedDisk.source": "disk1.vmdk", "ImportedInterface.mac": "00:50:56:8a:10:07",
        "Volume.uploadTo": "https://10.0.0.1:4443/v1/uploads/117",
        "phase": "waiting for the guest to shut down", "cause": "The guest was asked to stop.",
    ]

    private static let numbers = [
        "cpuCap": 150, "cpuWeight": 128, "diskIOPS": 500, "diskMiBPerSecond": 40, "interfaceMbps": 100,
        "memoryMiB": 1_024, "virtualCPUs": 2, "maximumMemoryMiB": 2_048, "maximumVirtualCPUs": 4, "networkKbps": 1_000_000,
        "speedKbps": 1_000_000, "rateKbps": 1_000_000, "above": 90, "Threshold.minutes": 10, "SetThreshold.minutes": 10,
        "totalMemoryMiB": 16_384, "reservedMemoryMiB": 1_024, "processors": 8,
        "coresPerSocket": 4, "threadsPerCore": 2, "capacityMiB": 102_400, "overcommitRatio": 4,
        "voterLimit": 5, "voterReplacementSeconds": 600, "changedAt": 117, "status": 404, "index": 117, "Meta.servers": 12,
        "alertAfterHours": 36, "everyHours": 24, "testTimeoutSeconds": 300,
        "vlan": 20, "mtu": 1_500, "AddressRange.size": 246, "balanceThreshold": 20, "balanceQuietSeconds": 900,
        "through": 117, "term": 3,
        "memory": 812_500, "network": 990_000, "disk": 1_000_000,
        "Shares.virtualCPUs": 937_500, "score": 812_500, "permille": 350, "ttlSeconds": 10_800, "total": 3, "reachable": 3,
        "inMaintenance": 0, "sizeMiB": 40_960, "freeMiB": 81_920, "bytes": 658_505_728, "allocatedBytes": 658_505_728,
        "byStatus": 2, "times": 1_309_421_100, "Usage.processors": 1, "Usage.memory": 1,
        "Usage.diskRead": 327_680, "Usage.diskWritten": 98_304, "Usage.networkReceived": 45_000, "Usage.networkSent": 9_000,
        "offset": 1_048_576, "length": 658_505_728, "diskLimitMiB": 1_048_576, "usedDiskMiB": 40_960,
    ]
}
