/// The checks of `ovm doctor` that fail when a server's agent runs them. They are a part of the server's facts.
package struct FailedChecks: Hashable, Sendable {
    /// The codes of the faults, sorted, for example `no-bridge`. The pool interprets only those below. A newer agent may report new ones.
    package let codes: [String]
    /// The identities of the repositories to which the server cannot write, sorted.
    package let repositories: [UniqueIdentifier]
    /// Those of them that hang, sorted.
    package let silent: [UniqueIdentifier]

    package static let none = FailedChecks()
    /// The code for a repository that hangs. Its last sighting stays in the facts for a minute.
    package static let silence = "repository-silent"
    package static let unwritable = "repository-unwritable"
    package static let fullDisk = "data-disk-nearly-full"
    package static let unusableDisk = "data-directory-unusable"
    package static let wrongClock = "clock-wrong"
    package static let inactiveHolder = "lease-holder-inactive"
    package static let degradedMirror: String = "mirror-degraded"
    package static let missingMigrationAddress: String = "migration-address-missing"
    package static let sharedMigrationNetwork: String = "migration-network-shared"
    package static let silentMigrationNetwork: String = "migration-network-silent"

    package init(codes: [String] = [], repositories: [UniqueIdentifier] = [], silent: [UniqueIdentifier] = []) {
        self.codes = Set(codes).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        self.repositories = Set(repositories + silent).sorted()
        self.silent = Set(silent).sorted()
    }

    package func adding(silent identities: [UniqueIdentifier]) -> FailedChecks {
        identities.isEmpty ? self : FailedChecks(codes: codes + [Self.silence], repositories: repositories, silent: silent + identities)
    }

    package func adding(_ code: String) -> FailedChecks { FailedChecks(codes: codes + [code], repositories: repositories, silent: silent) }

    var listedRepositories: Int { repositories.count + silent.count }
    package var isEmpty: Bool { codes.isEmpty && repositories.isEmpty }

    /// Whether the lists are within the limits of a pool, and each code has only `[a-z0-9-]`. Codes reach the terminals of operators.
    package var isWellFormed: Bool {
        codes.count <= PoolLimits.failedChecks && repositories.count <= PoolLimits.repositories
            && codes.allSatisfy { code in
                (1...PoolLimits.factBytes).contains(code.utf8.count)
                    && code.utf8.allSatisfy { (0x61...0x7A).contains($0) || (0x30...0x39).contains($0) || $0 == 0x2D }
            }
    }
}
