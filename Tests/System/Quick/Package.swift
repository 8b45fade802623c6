// swift-tools-version: 6.2
// The modules of Core with their tests, for `make check`. They need only one other package, so they build fast.
import PackageDescription

/// The settings of the program's own package.
let strict: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .treatAllWarnings(as: .error),
]

let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")

func module(_ name: String, layer: String = "Core", mayImport: [Target.Dependency] = []) -> Target {
    .target(name: name, dependencies: mayImport, path: "Sources/\(layer)/\(name)", exclude: ["DESIGN.md"], swiftSettings: strict)
}

func tests(of name: String, exclude: [String] = []) -> Target {
    let modules = [
        "PoolModel", "RaftCore", "Placement", "MachineLifecycle", "PoolStateMachine", "VMConfigFile", "AgentCore", "PoolMessages",
        "Leases",
    ]
    return .testTarget(
        name: "\(name)Tests", dependencies: modules.map { Target.Dependency(stringLiteral: $0) }, path: "\(name)Tests", exclude: exclude,
        swiftSettings: strict)
}

let package = Package(
    name: "ovm-core",
    dependencies: [.package(url: "https://github.com/apple/swift-collections", from: "1.6.0")],
    targets: [
        module("PoolModel"),
        module("RaftCore", mayImport: ["PoolModel", deque]),
        module("Placement", mayImport: ["PoolModel"]),
        module("MachineLifecycle", mayImport: ["PoolModel"]),
        module("PoolStateMachine", mayImport: ["PoolModel", "Placement", "MachineLifecycle", "VMConfigFile", deque]),
        module("VMConfigFile", mayImport: ["PoolModel"]),
        module("PoolMessages", layer: "Ports", mayImport: ["PoolModel"]),
        module("Leases", mayImport: ["PoolModel"]),
        module("AgentCore", mayImport: ["Leases", "PoolModel", "RaftCore", "MachineLifecycle", "PoolStateMachine", deque]),
        .executableTarget(
            name: "CoreBenchmark", dependencies: ["Placement", "PoolModel", "PoolStateMachine"], path: "CoreBenchmark",
            swiftSettings: strict),
        tests(of: "PoolModel"), tests(of: "RaftCore"), tests(of: "Placement"), tests(of: "PoolStateMachine"),
        tests(of: "VMConfigFile", exclude: ["Samples"]), tests(of: "AgentCore"), tests(of: "Leases"),
    ],
    swiftLanguageModes: [.v6]
)
