import PoolModel

/// How a template shows an argument: `{operation:participle}`. For a list, a format applies to each value.
enum ArgumentFormat: Sendable {
    /// Words for the stable words of an enum. A word that is not listed is shown as it is.
    case vocabulary([String: String])
    case function(@Sendable (String) -> String)
    case list(between: String, beforeLast: String)
    /// Only the facts of a message, as further sentences. So more facts can follow a message that has advice.
    case facts
    /// Only the advice of a message, as further sentences. Of a list, it shows the first advice.
    case advice

    init?(_ name: String) {
        guard let format = Self.named[name] else { return nil }
        self = format
    }

    func applied(to text: String) -> String {
        switch self {
        case .vocabulary(let words): words[text] ?? text
        case .function(let function): function(text)
        case .list, .facts, .advice: text
        }
    }

    private static let named: [String: ArgumentFormat] = [
        "and": .list(between: ", ", beforeLast: " and "),
        "or": .list(between: " or ", beforeLast: " or "),
        "otherTag": .list(between: " or the tag ", beforeLast: " or the tag "),
        "sentences": .list(between: " ", beforeLast: " "),
        "clauses": .list(between: ". ", beforeLast: ". "),
        "semicolons": .list(between: "; ", beforeLast: "; "),
        "facts": .facts,
        "advice": .advice,
        "capital": .function { $0.prefix(1).uppercased() + $0.dropFirst() },
        "quoted": .function { "\"\($0)\"" },
        "code": .function { "`\($0)`" },
        "shell": .function { $0.shellWord },
        "parameter": .function { diskParameters[$0] ?? "`\($0)`" },
        "predicate": .function { $0 == "Error" || $0 == "Unknown" ? "has the status \($0)" : "is \($0)" },
        "command": .function { $0 == "iso" ? "iso" : "disk" },
        "span": .function { Int64($0).map(span) ?? $0 },
        "wait": .function { Int64($0).map(wait) ?? $0 },
        "state": .vocabulary(["Paused": "paused", "Suspended": "suspended", "PoweredOff": "powered off"]),
        "placement": .vocabulary(["start": "take", "migrate": "receive"]),
        "fence": .vocabulary([
            "lease-ended": "its lease has ended", "requested": "an operator has asked for it",
            "network-lost": "it has lost the management network and the network of its guests",
            "storage-lost": "it has lost a repository that other servers see", "shut-down": "it is shutting down",
        ]),
        "renewal": .vocabulary([
            "both": "renews its lease through the master and on the storage", "master": "renews its lease only through the master",
            "storage": "renews its lease only on the storage", "none": "does not renew its lease",
            "other-storage": "uses other slots than the master",
            "unknown": "does not ask for its lease, and the master finds no beat of it in the slots",
        ]),
        // The kinds of roots, and the subjects of all other alerts that have machines.
        "trouble": .vocabulary([
            "server": "Server", "repository": "Repository", "machines": "An automatic start does not succeed",
            "machines/waiting": "An automatic start does not succeed", "machines/failed": "A machine has failed",
            "machines/unmanaged": "A machine runs outside the pool's control", "crashes": "A guest has crashed or hung",
            "protection": "The protection against the failure of a server has ended", "lease/frozen": "A server has frozen its machines",
            "rules/hard": "A hard rule is broken", "rules/soft": "A soft rule is broken", "backups": "The last good backup is too old",
            "backups/unplanned": "A backup plan is missing", "backup-tracking": "Earlier backups may lack changes",
            "restore-tests": "A restore test has failed", "load/cpu": "Machines wait for CPUs", "load/storage": "The storage is slow",
            "threshold": "A threshold that a manager has set is exceeded",
        ]),
        "figure": .vocabulary([
            "cpu-percent": "the use of CPUs", "cpu-wait-percent": "the wait for CPUs", "memory-percent": "the use of memory",
            "disk-latency-ms": "the latency of a disk", "snapshot-days": "the age of a snapshot in days",
        ]),
        "unit": .function { $0.hasSuffix("-percent") ? " %" : $0.hasSuffix("-ms") ? " ms" : "" },
        "console": .vocabulary(["text": "text console", "log": "console log"]),
        "noun": .vocabulary([
            "change-device": "device change", "change-devices": "device change", "migrate": "migration", "vm": "virtual machine",
            "template-disk": "template disk", "iso": "ISO file", "package": "uploaded file", "snapshot": "snapshot part",
        ]),
        "article": .vocabulary([
            "disk": "a disk", "template-disk": "a template disk", "iso": "an ISO file", "package": "an uploaded file",
            "snapshot": "a snapshot part", "export": "an export",
        ]),
        "participle": .vocabulary([
            "start": "started", "stop": "stopped", "reboot": "rebooted", "pause": "paused", "unpause": "unpaused", "suspend": "suspended",
            "resume": "resumed", "migrate": "migrated", "resize": "resized", "change-devices": "reconfigured", "rename": "renamed",
            "delete": "deleted", "reset-status": "reset to PoweredOff", "change": "changed",
        ]),
        "doing": .vocabulary([
            "stop": "stopping the virtual machine", "reboot": "rebooting the virtual machine", "pause": "pausing the virtual machine",
            "unpause": "unpausing the virtual machine", "suspend": "saving the guest's memory",
            "resize": "changing the memory or CPUs of the virtual machine", "change-devices": "changing the devices of the virtual machine",
        ]),
        "afterwards": .vocabulary([
            "pause": "pause the machine", "suspend": "suspend the machine", "resize": "resize the machine",
            "change-devices": "make your change",
        ]),
        "request": .vocabulary([
            "create": "the request to build the domain", "unpause": "the request to unpause the domain",
            "pause": "the request to pause the domain", "shutdown": "the request to shut down the guest",
            "reboot": "the request to reboot the guest", "resize": "the request to resize the virtual machine",
            "change-device": "the request to change the devices", "destroy": "the request to destroy the domain",
            "suspend": "the request to suspend the guest", "unsuspend": "the request to resume the suspended guest",
            DomainOperationKind.removeSavedState.rawValue: "the request to delete the saved state",
            "send": "the request to migrate the guest to another server", "receive": "the request to accept an incoming migration",
            "dump": "the request to dump the guest's memory",
        ]),
        "storageWork": .vocabulary([
            "copy": "copying",
            "prepare": "preparing", "empty-bin": "emptying", "create": "creating", "resize": "resizing", "delete": "deleting",
            "move": "moving",
        ]),
        "origin": .vocabulary([
            "empty": "created empty", "upload": "created from an upload", "download": "created from a URL",
            "copy": "created as a copy", "import": "imported",
        ]),
    ]

    private static let diskParameters = [
        "target": "target with special characters", "root-process": "access through a root process as with `w!` or `qdisk`",
    ]

    private static func span(seconds: Int64) -> String {
        switch seconds {
        case (2 * 86_400)...: "\(seconds / 86_400) days"
        case (2 * 3_600)...: "\(seconds / 3_600) hours"
        case 120...: "\(seconds / 60) minutes"
        default: "\(seconds) s"
        }
    }

    private static func wait(milliseconds: Int64) -> String { milliseconds < 10_000 ? "\(milliseconds) ms" : "\(milliseconds / 1_000) s" }
}
