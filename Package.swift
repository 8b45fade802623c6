// swift-tools-version: 6.2
import PackageDescription

/// The settings of all modules: warnings are errors, and every import has an access level.
let strict: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .treatAllWarnings(as: .error),
]

/// An asynchronous call then runs where its caller runs, which saves changes of the thread. For all modules that work on requests.
let onCallersThread: [SwiftSetting] = [.enableUpcomingFeature("NonisolatedNonsendingByDefault")]

/// `OVM_STATIC=1` links Swift's libraries into the program, and compiles nothing again. With `--static-swift-stdlib`, the compiler would
/// not find the module Testing. The exported names would take some megabytes that `strip` cannot remove.
let staticLibraries: [LinkerSetting] =
    Context.environment["OVM_STATIC"] == nil
    ? []
    : [
        .unsafeFlags(["-static-stdlib", "-Xlinker", "--no-export-dynamic"]), .linkedLibrary("_FoundationCShims"),
        .linkedLibrary("_FoundationCollections"), .linkedLibrary("swiftSynchronization"),
    ]

/// `OVM_XEN_HEADERS=FOLDER` builds for the Xen of another Debian release. The folder has the `usr/include` of its unpacked libxen-dev.
/// Only the modules that see Xen's headers get this setting, so only they are compiled again.
let xenHeaders: [SwiftSetting] =
    Context.environment["OVM_XEN_HEADERS"].flatMap { folder in
        // The compiler would skip a wrong folder silently, so shim.h gets the whole path of one header.
        folder.isEmpty
            ? nil : [.unsafeFlags(["-Xcc", "-I\(folder)/usr/include", "-Xcc", "-DOVM_LIBXL_H=\"\(folder)/usr/include/libxl.h\""])]
    } ?? []

/// The products of other packages, by the names that modules use.
let products: [String: Target.Dependency] = [
    "Atomics": .product(name: "Atomics", package: "swift-atomics"),
    "DequeModule": .product(name: "DequeModule", package: "swift-collections"),
    "Logging": .product(name: "Logging", package: "swift-log"),
    "CoreMetrics": .product(name: "CoreMetrics", package: "swift-metrics"),
    "NIOConcurrencyHelpers": .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
    "NIOCore": .product(name: "NIOCore", package: "swift-nio"),
    "NIOPosix": .product(name: "NIOPosix", package: "swift-nio"),
    "NIOTLS": .product(name: "NIOTLS", package: "swift-nio"),
    "NIOHTTP1": .product(name: "NIOHTTP1", package: "swift-nio"),
    "NIOWebSocket": .product(name: "NIOWebSocket", package: "swift-nio"),
    "NIOFoundationEssentialsCompat": .product(name: "NIOFoundationEssentialsCompat", package: "swift-nio"),
    "NIOEmbedded": .product(name: "NIOEmbedded", package: "swift-nio"),
    "SwiftProtobuf": .product(name: "SwiftProtobuf", package: "swift-protobuf"),
    "UnixSignals": .product(name: "UnixSignals", package: "swift-service-lifecycle"),
    "ArgumentParser": .product(name: "ArgumentParser", package: "swift-argument-parser"),
]

/// Converts the names in the list of a module to dependencies on modules or products.
func dependencies(_ names: [String]) -> [Target.Dependency] {
    names.map { products[$0] ?? Target.Dependency(stringLiteral: $0) }
}

/// A module in the folder `Sources/<layer>/<name>`. It may import only the modules and products in `mayImport`.
///
/// `DESIGN.md` is excluded, so the build warns if a module has none.
func module(
    _ name: String, layer: String, mayImport: [String] = [], exclude: [String] = [], resources: [Resource] = [],
    settings: [SwiftSetting] = []
) -> Target {
    .target(
        name: name,
        dependencies: dependencies(mayImport),
        path: "Sources/\(layer)/\(name)",
        exclude: ["DESIGN.md"] + exclude,
        resources: resources,
        swiftSettings: strict + settings
    )
}

/// The tests of one module. `alsoImport` lists further modules and products that the tests use.
func tests(of name: String, alsoImport: [String] = [], exclude: [String] = [], settings: [SwiftSetting] = []) -> Target {
    .testTarget(
        name: "\(name)Tests", dependencies: dependencies([name] + alsoImport), path: "Tests/\(name)Tests", exclude: exclude,
        swiftSettings: strict + settings)
}

let core: [Target] = [
    module("PoolModel", layer: "Core"),
    module("RaftCore", layer: "Core", mayImport: ["PoolModel", "DequeModule"]),
    module("Placement", layer: "Core", mayImport: ["PoolModel"]),
    module("MachineLifecycle", layer: "Core", mayImport: ["PoolModel"]),
    module(
        "PoolStateMachine", layer: "Core", mayImport: ["PoolModel", "Placement", "MachineLifecycle", "VMConfigFile", "DequeModule"]),
    module("Leases", layer: "Core", mayImport: ["PoolModel"]),
    module("VMConfigFile", layer: "Core", mayImport: ["PoolModel"]),
    module(
        "AgentCore", layer: "Core", mayImport: ["PoolModel", "Leases", "RaftCore", "MachineLifecycle", "PoolStateMachine", "DequeModule"],
        exclude: ["Leasing/DESIGN.md"]),
]

let ports: [Target] = [
    module("AgentPorts", layer: "Ports", mayImport: ["Leases", "PoolModel", "RaftCore", "PoolStateMachine", "AgentCore"]),
    module("NetworkPorts", layer: "Ports", mayImport: ["PoolModel"]),
    module("APIDocuments", layer: "Ports", mayImport: ["PoolModel"]),
    module("PoolMessages", layer: "Ports", mayImport: ["PoolModel", "VMConfigFile"]),
]

let adapters: [Target] = [
    .systemLibrary(name: "COpenSSL", path: "Sources/C/COpenSSL", pkgConfig: "openssl", providers: [.apt(["libssl-dev"])]),
    .systemLibrary(name: "CSQLite", path: "Sources/C/CSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
    .systemLibrary(name: "CZlib", path: "Sources/C/CZlib", providers: [.apt(["zlib1g-dev"])]),
    .systemLibrary(name: "CXenLight", path: "Sources/C/CXenLight", providers: [.apt(["libxen-dev"])]),
    .systemLibrary(name: "CXenControl", path: "Sources/C/CXenControl", providers: [.apt(["libxen-dev"])]),
    module("EventLoops", layer: "Adapters", mayImport: ["NIOCore"]),
    .systemLibrary(name: "CLinuxFiles", path: "Sources/C/CLinuxFiles"),
    .systemLibrary(name: "CLinuxClock", path: "Sources/C/CLinuxClock"),
    .systemLibrary(name: "CCommit", path: "Sources/C/CCommit"),
    .target(name: "CCommitText", path: "Sources/C/CCommitText", publicHeadersPath: "."),
    .target(name: "CPages", path: "Sources/C/CPages"),
    module("SystemBasics", layer: "Adapters", mayImport: ["CLinuxFiles"]),
    module("WebPages", layer: "Adapters", mayImport: ["CPages", "OpenSSLTransport", "PoolModel"]),
    module("OpenSSLTransport", layer: "Adapters", mayImport: ["COpenSSL", "PoolModel", "NIOCore", "NIOTLS", "SystemBasics"]),
    module(
        "WireFormat", layer: "Adapters",
        mayImport: ["AgentPorts", "PoolModel", "RaftCore", "PoolStateMachine", "AgentCore", "Leases", "SwiftProtobuf", "DequeModule"],
        exclude: ["Schema"]),
    module(
        "SQLiteStorage", layer: "Adapters",
        mayImport: ["AgentPorts", "PoolModel", "RaftCore", "AgentCore", "CSQLite", "CoreMetrics", "NIOConcurrencyHelpers"]),
    module("ConsoleStreams", layer: "Adapters", mayImport: ["AgentPorts", "OpenSSLTransport", "NIOCore", "NIOWebSocket"]),
    module(
        "SimulatedHost", layer: "Adapters",
        mayImport: [
            "AgentPorts", "PoolModel", "AgentCore", "Leases", "VMConfigFile", "ConsoleStreams", "NetworkPorts", "NIOCore", "NIOPosix",
            "SelfTestGuest", "SystemBasics",
        ]),
    module("SelfTestGuest", layer: "Adapters", mayImport: ["AgentPorts", "PoolModel", "VMConfigFile", "SystemBasics"]),
    module("HostNetworks", layer: "Adapters", mayImport: ["NetworkPorts", "PoolModel", "SystemBasics", "CLinuxFiles"]),
    module("SeedImages", layer: "Adapters", mayImport: ["NetworkPorts", "PoolModel", "SystemBasics", "CLinuxFiles"]),
    module("ServerEnvironment", layer: "Adapters", mayImport: ["AgentPorts", "AgentCore", "PoolModel", "SystemBasics", "CLinuxFiles"]),
    module("PrometheusMetrics", layer: "Adapters", mayImport: ["AgentPorts", "CoreMetrics"]),
    module("UsageRecords", layer: "Adapters", mayImport: ["AgentCore", "AgentPorts", "PoolModel"]),
    module(
        "VolumeStorage", layer: "Adapters",
        mayImport: [
            "AgentPorts", "PoolModel", "ServerEnvironment", "OpenSSLTransport", "DiskImages", "CLinuxFiles", "SystemBasics", "NIOCore",
            "NIOPosix",
        ]),
    module(
        "BackupStore", layer: "Adapters",
        mayImport: ["AgentPorts", "PoolModel", "ServerEnvironment", "OpenSSLTransport", "DiskImages", "CLinuxFiles", "SystemBasics"]),
    module(
        "DiskImages", layer: "Adapters",
        mayImport: [
            "AgentPorts", "PoolModel", "VMConfigFile", "OpenSSLTransport", "ServerEnvironment", "CLinuxFiles", "SystemBasics", "CZlib",
        ]),
    module(
        "XenAdapter", layer: "Adapters",
        mayImport: [
            "AgentPorts", "AgentCore", "PoolModel", "VMConfigFile", "ServerEnvironment", "ConsoleStreams", "CXenLight", "Logging",
            "NIOCore", "NIOPosix", "SystemBasics", "CXenControl", "Leases", "SelfTestGuest",
        ], settings: xenHeaders),
    module(
        "LeaseDevices", layer: "Adapters",
        mayImport: [
            "AgentPorts", "AgentCore", "Leases", "OpenSSLTransport", "PoolModel", "ServerEnvironment", "SystemBasics", "CLinuxFiles",
        ]),
]

let services: [Target] = [
    module(
        "AgentRuntime", layer: "Services",
        mayImport: [
            "PoolMessages", "AgentPorts", "AgentCore", "PoolModel", "RaftCore", "PoolStateMachine", "WireFormat", "EventLoops",
            "OpenSSLTransport", "Leases", "VMConfigFile",
            "ConsoleStreams", "Logging", "NIOCore", "NIOPosix", "CoreMetrics",
        ]),
    module(
        "PeerNetworking", layer: "Services",
        mayImport: [
            "AgentPorts", "AgentCore", "PoolModel", "RaftCore", "WireFormat", "OpenSSLTransport", "ConsoleStreams", "Logging", "NIOCore",
            "NIOPosix", "NIOTLS", "CoreMetrics",
        ]),
    module(
        "PoolRequests", layer: "Services",
        mayImport: [
            "APIDocuments", "AgentCore", "AgentPorts", "OpenSSLTransport", "PoolMessages", "PoolModel", "PoolStateMachine", "UsageRecords",
        ],
        settings: onCallersThread),
    module(
        "PoolViews", layer: "Services",
        mayImport: [
            "APIDocuments", "AgentCore", "AgentPorts", "MachineLifecycle", "OpenSSLTransport", "Placement", "PoolMessages", "PoolModel",
            "PoolRequests", "PoolStateMachine", "VMConfigFile",
        ],
        settings: onCallersThread),
    module(
        "MachineDrafts", layer: "Services",
        mayImport: [
            "APIDocuments", "AgentCore", "AgentPorts", "OpenSSLTransport", "PoolMessages", "PoolModel", "PoolRequests", "PoolStateMachine",
            "PoolViews", "VMConfigFile",
        ],
        settings: onCallersThread),
    module(
        "Restores", layer: "Services",
        mayImport: [
            "APIDocuments", "AgentCore", "AgentPorts", "Backups", "MachineDrafts", "PoolModel", "PoolRequests", "PoolStateMachine",
            "PoolViews", "VMConfigFile",
        ],
        settings: onCallersThread),
    module(
        "Adoption", layer: "Services",
        mayImport: [
            "APIDocuments", "AgentCore", "AgentPorts", "Logging", "MachineDrafts", "PoolModel", "PoolRequests", "PoolStateMachine",
            "OpenSSLTransport", "PoolViews", "VMConfigFile",
        ],
        settings: onCallersThread),
    module(
        "Imports", layer: "Services",
        mayImport: ["APIDocuments", "MachineDrafts", "PoolModel", "PoolRequests", "PoolStateMachine", "PoolViews", "VMConfigFile"],
        settings: onCallersThread),
    module(
        "Balancing", layer: "Services",
        mayImport: [
            "APIDocuments", "AgentCore", "AgentPorts", "PoolModel", "PoolRequests", "PoolStateMachine", "PoolViews", "UsageRecords",
        ],
        settings: onCallersThread),
    module(
        "Diagnostics", layer: "Services",
        mayImport: [
            "APIDocuments", "AgentCore", "AgentPorts", "PoolModel", "PoolRequests", "PoolStateMachine", "PoolViews", "ServerEnvironment",
            "UsageRecords", "VMConfigFile",
        ],
        settings: onCallersThread),
    module(
        "APIServer", layer: "Services",
        mayImport: [
            "PoolMessages", "AgentPorts", "AgentCore", "APIDocuments", "PoolModel", "MachineLifecycle", "PoolStateMachine", "Placement",
            "VMConfigFile", "CZlib", "UsageRecords", "WebPages", "SystemBasics", "Backups", "NetworkPorts",
            "PoolRequests", "PoolViews", "MachineDrafts", "Restores", "Adoption", "Imports", "Balancing", "Diagnostics",
            "OpenSSLTransport", "ConsoleStreams", "PrometheusMetrics", "Logging", "CoreMetrics",
            "NIOConcurrencyHelpers", "NIOCore", "NIOPosix", "NIOHTTP1", "NIOTLS", "NIOFoundationEssentialsCompat",
        ],
        settings: onCallersThread),
    module(
        "APIClient", layer: "Services",
        mayImport: [
            "PoolMessages", "AgentPorts", "PoolModel", "APIDocuments", "VMConfigFile", "OpenSSLTransport", "ConsoleStreams", "NIOCore",
            "NIOPosix",
            "NIOHTTP1", "NIOTLS",
            "NIOFoundationEssentialsCompat", "SystemBasics",
        ]),
    module(
        "Alerting", layer: "Services",
        mayImport: [
            "PoolMessages", "AgentCore", "AgentPorts", "APIDocuments", "PoolModel", "PoolStateMachine", "OpenSSLTransport",
            "ServerEnvironment", "SystemBasics", "Logging",
        ]),
    module(
        "Backups", layer: "Services",
        mayImport: [
            "AgentCore", "AgentPorts", "APIDocuments", "PoolModel", "PoolStateMachine", "VMConfigFile", "ServerEnvironment", "SystemBasics",
            "Logging",
        ]),
    module(
        "Networks", layer: "Services",
        mayImport: ["AgentCore", "AgentPorts", "NetworkPorts", "PoolModel", "PoolStateMachine", "VMConfigFile", "Logging"]),
    module(
        "OpenIDConnect", layer: "Services",
        mayImport: [
            "APIClient", "AgentCore", "AgentPorts", "APIDocuments", "PoolModel", "OpenSSLTransport", "Logging", "NIOCore",
        ]),
    module(
        "SelfTests", layer: "Services",
        mayImport: [
            "APIClient", "APIDocuments", "AgentCore", "AgentPorts", "LeaseDevices", "Logging", "NIOPosix", "PoolModel", "PoolRequests",
            "PoolStateMachine", "SelfTestGuest", "ServerEnvironment", "VMConfigFile",
        ],
        settings: onCallersThread),
    module(
        "PoolSetup", layer: "Services",
        mayImport: [
            "APIClient", "AgentCore", "AgentPorts", "APIDocuments", "PoolModel", "RaftCore", "ServerEnvironment", "OpenSSLTransport",
            "NIOCore", "NIOPosix", "NIOHTTP1", "SystemBasics",
        ]),
    module(
        "ServerDoctor", layer: "Services",
        mayImport: [
            "APIClient", "AgentPorts", "APIDocuments", "PoolModel", "ServerEnvironment", "DiskImages", "VolumeStorage", "CLinuxClock",
            "BackupStore", "NetworkPorts", "SeedImages",
            "Logging", "NIOCore", "NIOPosix", "NIOHTTP1", "SystemBasics",
        ]),
    module(
        "SimulationKit", layer: "Services",
        mayImport: [
            "PoolMessages", "AgentPorts", "AgentCore", "PoolModel", "RaftCore", "PoolStateMachine", "Placement", "WireFormat",
            "SimulatedHost", "Leases", "APIDocuments",
            "DequeModule",
        ],
        // Checks for overlapping access take 4 % of a simulation. This module changes no pool, and a debug build keeps the checks.
        settings: [.unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release))]),
]

let executables: [Target] = [
    .executableTarget(
        name: "ovm",
        dependencies: dependencies([
            "AgentPorts", "AgentCore", "AgentRuntime", "ConsoleStreams", "PeerNetworking", "APIServer", "APIClient", "OpenIDConnect",
            "PoolSetup", "ServerDoctor", "SimulationKit", "Alerting", "Backups", "BackupStore",
            "LeaseDevices", "Leases", "PoolMessages", "Networks", "NetworkPorts", "HostNetworks", "SeedImages",
            "OpenSSLTransport", "WireFormat", "SQLiteStorage", "SimulatedHost", "XenAdapter", "VolumeStorage", "DiskImages",
            "ServerEnvironment", "PrometheusMetrics", "UsageRecords", "WebPages", "PoolModel", "PoolStateMachine", "NIOHTTP1",
            "RaftCore", "VMConfigFile", "APIDocuments", "CLinuxFiles", "ArgumentParser", "Logging", "NIOCore", "NIOPosix", "UnixSignals",
            "SystemBasics", "PoolRequests", "MachineDrafts", "Restores", "Adoption", "CCommit", "Atomics", "SelfTests",
            "Diagnostics",
        ]),
        path: "Sources/Executables/ovm",
        swiftSettings: strict + xenHeaders,
        linkerSettings: staticLibraries
    ),
    .executableTarget(
        name: "CoreBenchmark", dependencies: ["Placement", "PoolModel", "PoolStateMachine"], path: "Tests/System/Benchmarks/CoreBenchmark",
        swiftSettings: strict),
]

let testTargets: [Target] = [
    tests(of: "PoolModel"),
    tests(of: "PoolMessages", alsoImport: ["PoolModel"], exclude: ["Golden"]),
    tests(of: "RaftCore", alsoImport: ["PoolModel"]),
    tests(of: "Leases", alsoImport: ["PoolModel"]),
    tests(of: "LeaseDevices", alsoImport: ["AgentPorts", "Leases", "PoolModel"]),
    tests(of: "Placement", alsoImport: ["PoolModel"]),
    tests(of: "PoolStateMachine", alsoImport: ["PoolModel", "PoolMessages", "Placement", "MachineLifecycle"]),
    tests(of: "VMConfigFile", alsoImport: ["PoolModel"], exclude: ["Samples"]),
    tests(of: "AgentCore", alsoImport: ["PoolModel", "Leases", "RaftCore", "PoolStateMachine", "MachineLifecycle"]),
    tests(of: "OpenSSLTransport", alsoImport: ["PoolModel", "NIOCore", "NIOPosix", "NIOEmbedded", "NIOTLS", "COpenSSL"]),
    tests(
        of: "WireFormat", alsoImport: ["AgentPorts", "Leases", "PoolModel", "RaftCore", "PoolStateMachine", "AgentCore"],
        exclude: ["Golden"]),
    tests(
        of: "SQLiteStorage",
        alsoImport: ["AgentPorts", "PrometheusMetrics", "PoolModel", "RaftCore", "AgentCore", "CSQLite"]),
    tests(of: "ConsoleStreams", alsoImport: ["AgentPorts", "NIOCore", "NIOEmbedded"]),
    tests(of: "SimulatedHost", alsoImport: ["AgentPorts", "Leases", "PoolModel", "AgentCore", "SelfTestGuest"]),
    tests(of: "SelfTestGuest", alsoImport: ["AgentPorts", "SystemBasics"]),
    tests(of: "ServerEnvironment", alsoImport: ["AgentPorts", "AgentCore", "PoolModel"]),
    tests(of: "PrometheusMetrics", alsoImport: ["AgentPorts", "CoreMetrics"]),
    tests(of: "UsageRecords", alsoImport: ["AgentCore", "AgentPorts", "PoolModel"]),
    tests(of: "SystemBasics"),
    tests(of: "WebPages"),
    tests(
        of: "VolumeStorage", alsoImport: ["AgentPorts", "DiskImages", "PoolModel", "OpenSSLTransport", "ServerEnvironment", "SystemBasics"]),
    tests(of: "BackupStore", alsoImport: ["AgentPorts", "PoolModel", "SystemBasics"], exclude: ["Repository"]),
    tests(of: "DiskImages", alsoImport: ["AgentPorts", "PoolModel"]),
    tests(
        of: "XenAdapter",
        alsoImport: ["AgentPorts", "AgentCore", "PoolModel", "VMConfigFile", "ServerEnvironment", "Leases", "CXenLight"],
        settings: xenHeaders),
    tests(
        of: "AgentRuntime",
        alsoImport: [
            "AgentPorts", "PrometheusMetrics", "AgentCore", "PoolModel", "RaftCore", "PoolStateMachine", "OpenSSLTransport", "Logging",
            "NIOConcurrencyHelpers", "NIOCore", "NIOEmbedded", "NIOPosix", "EventLoops",
        ]),
    tests(
        of: "PeerNetworking",
        alsoImport: [
            "AgentPorts", "PrometheusMetrics", "AgentCore", "PoolModel", "RaftCore", "WireFormat", "OpenSSLTransport", "NIOCore",
            "NIOPosix",
        ]),
    tests(
        of: "APIServer",
        alsoImport: [
            "PoolMessages",
            "AgentPorts", "APIDocuments", "OpenSSLTransport", "ConsoleStreams", "PrometheusMetrics", "AgentCore", "PoolModel",
            "MachineLifecycle", "PoolStateMachine", "VMConfigFile", "NIOCore", "NIOEmbedded", "NIOHTTP1", "NIOPosix",
            "CZlib",
            "UsageRecords", "CoreMetrics", "WebPages", "Backups",
            "PoolRequests", "PoolViews", "MachineDrafts", "Restores", "Adoption", "Imports", "Balancing",
        ]),
    tests(
        of: "APIClient",
        alsoImport: [
            "AgentPorts", "PoolModel", "APIDocuments", "ServerEnvironment", "VMConfigFile", "OpenSSLTransport", "NIOCore", "NIOPosix",
            "NIOEmbedded", "NIOHTTP1",
        ]),
    tests(
        of: "OpenIDConnect",
        alsoImport: [
            "APIClient", "AgentCore", "AgentPorts", "APIDocuments", "PoolModel", "OpenSSLTransport", "COpenSSL", "Logging", "NIOCore",
            "NIOPosix", "NIOHTTP1",
        ]),
    tests(
        of: "PoolSetup", alsoImport: ["APIClient", "AgentPorts", "PoolModel", "RaftCore", "ServerEnvironment", "OpenSSLTransport"]),
    tests(
        of: "Alerting",
        alsoImport: ["AgentCore", "AgentPorts", "PoolModel", "PoolMessages", "PoolStateMachine", "ServerEnvironment", "Logging"],
        exclude: ["receivers.py"]),
    tests(of: "HostNetworks", alsoImport: ["NetworkPorts", "PoolModel", "SystemBasics"], exclude: ["Golden"]),
    tests(of: "SeedImages", alsoImport: ["NetworkPorts", "PoolModel", "SystemBasics"]),
    tests(
        of: "Networks",
        alsoImport: ["AgentCore", "AgentPorts", "NetworkPorts", "PoolModel", "PoolStateMachine", "VMConfigFile", "Logging"]),
    tests(of: "Diagnostics", alsoImport: ["APIDocuments", "PoolModel"]),
    tests(of: "SelfTests", alsoImport: ["APIDocuments", "PoolModel"]),
    tests(of: "Backups", alsoImport: ["AgentPorts", "PoolModel"]),
    tests(of: "ServerDoctor", alsoImport: ["AgentPorts", "APIClient", "APIDocuments", "PoolModel", "ServerEnvironment"]),
    tests(
        of: "SimulationKit",
        alsoImport: [
            "PoolModel", "PoolMessages", "RaftCore", "AgentCore", "PoolStateMachine", "SimulatedHost", "VMConfigFile", "Leases",
            "WireFormat",
        ],
        exclude: ["Scenarios"]),
    .testTarget(
        name: "EndToEndTests",
        dependencies: dependencies([
            "ovm", "APIClient", "PoolSetup", "PoolModel", "PoolMessages", "APIDocuments", "ServerEnvironment", "SimulatedHost",
            "SQLiteStorage", "AgentPorts",
            "OpenSSLTransport",
            "NIOCore",
            "NIOPosix",
            "NIOHTTP1",
        ]),
        path: "Tests/EndToEndTests", swiftSettings: strict),
    .testTarget(
        name: "EscapingTests",
        dependencies: dependencies([
            "APIClient", "APIDocuments", "APIServer", "AgentPorts", "Alerting", "NIOCore", "PoolModel", "PrometheusMetrics", "SeedImages",
            "SystemBasics", "VMConfigFile",
        ]),
        path: "Tests/EscapingTests", swiftSettings: strict),
    .testTarget(name: "TidyTests", path: "Tests/TidyTests", swiftSettings: strict),
]

/// The fuzz targets that need the modules of the whole pool. Tests/System/Fuzzing/fuzz.sh sets `OVM_FUZZ=1` for them.
let fuzzTargets: [Target] =
    Context.environment["OVM_FUZZ"] == nil
    ? []
    : [
        .target(
            name: "FuzzedPool",
            dependencies: [
                "AgentCore", "PoolMessages", "PoolModel", "PoolStateMachine", "RaftCore", "SimulationKit", "VMConfigFile", "WireFormat",
                "XenAdapter",
            ], path: "Tests/System/Fuzzing/Pool", swiftSettings: strict)
    ]
        + ["RequestFuzz", "CommandFuzz", "ReportFuzz"].map { name in
            .executableTarget(
                name: name, dependencies: name == "RequestFuzz" ? ["FuzzedPool", "APIServer"] : ["FuzzedPool"],
                path: "Tests/System/Fuzzing/Targets/\(name)", sources: ["\(name).swift"],
                swiftSettings: strict + [.unsafeFlags(["-parse-as-library"])])
        }

/// `OVM_TESTS="AlertingTests BackupsTests"` leaves the other tests out. SwiftPM would build them all, also for a filtered run.
let chosenTests = testTargets.filter { Context.environment["OVM_TESTS"]?.split(separator: " ").contains($0.name[...]) ?? true }

let package = Package(
    name: "ovm",
    products: [.executable(name: "ovm", targets: ["ovm", "CCommitText"])],
    // The versions are exact, so that a later build of the same commit gives the same program.
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        // Only SwiftNIO uses it. The target ovm lists it, because SwiftPM would warn of an unused package.
        .package(url: "https://github.com/apple/swift-atomics.git", exact: "1.3.0"),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-metrics", exact: "2.13.0"),
        .package(url: "https://github.com/apple/swift-collections", exact: "1.6.0"),
        // Its default traits import Foundation, which links ICU.
        .package(url: "https://github.com/apple/swift-protobuf", exact: "1.39.0", traits: []),
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
    ],
    targets: core + ports + adapters + services + executables + chosenTests + fuzzTargets,
    swiftLanguageModes: [.v6]
)
