/// A Debian package that a server can install.
package struct PackageUpdate: Hashable, Sendable {
    package let name: String
    package let version: String
    /// Nil for a new package, which another update needs.
    package let installedVersion: String?

    /// The limit for the list of one server. The longest list fits into an entry of the log.
    package static let listLimit = 1_500

    /// Fails unless each text has 1 to 100 of the characters that Debian allows, and begins with a letter or a digit. So apt takes none of
    /// them for an option.
    package init?(name: String, version: String, installedVersion: String?) {
        guard [name, version, installedVersion ?? version].allSatisfy(Self.isValid) else { return nil }
        self.name = name
        self.version = version
        self.installedVersion = installedVersion
    }

    private static func isValid(_ text: String) -> Bool {
        guard (1...100).contains(text.utf8.count) else { return false }
        return text.enumerated().allSatisfy { place, character in
            character.isASCII && (character.isLetter || character.isNumber || place > 0 && "+-.:~".contains(character))
        }
    }
}

/// The updates that a check has found on one server, and that the pool has not installed yet.
package struct UpdateList: Hashable, Sendable {
    package let check: TaskID
    package var packages: [PackageUpdate]

    package init(check: TaskID, packages: [PackageUpdate]) {
        self.check = check
        self.packages = packages
    }
}

/// An operator's request to install the updates that a check has listed.
package struct PoolUpdate: Hashable, Sendable {
    package let check: TaskID
    /// Whether a rolling reboot follows, for the servers of the check that need it.
    package let mayReboot: Bool
    package let mayShutDown: Bool
    /// The time for one server to install its updates, and again for its reboot, within ``PoolReboot/timeouts``.
    package let timeoutSeconds: Int

    package init(check: TaskID, mayReboot: Bool = true, mayShutDown: Bool = false, timeoutSeconds: Int = PoolReboot.standardTimeout) {
        self.check = check
        self.mayReboot = mayReboot
        self.mayShutDown = mayShutDown
        self.timeoutSeconds = timeoutSeconds
    }
}

/// The progress of a check for updates, or of their installation.
package struct RollingUpdate: Hashable, Sendable {
    /// The servers that have not finished, and those that have.
    package var remaining: [ServerID]
    package var done: [ServerID] = []
    package let mayReboot: Bool

    package init(remaining: [ServerID], mayReboot: Bool) {
        self.remaining = remaining
        self.mayReboot = mayReboot
    }
}

/// The work that a task needs from the package manager of one server.
package enum UpdateOrder: Hashable, Sendable {
    case check(TaskID)
    case install(TaskID, [PackageUpdate])

    package var task: TaskID {
        switch self {
        case .check(let task), .install(let task, _): task
        }
    }
}

/// The end of an ``UpdateOrder``.
package enum UpdateOutcome: Hashable, Sendable {
    /// At most ``PackageUpdate/listLimit``.
    case listed([PackageUpdate])
    case installed
    case failed(Message)
}
