// swift-tools-version: 6.2
// The fuzz targets have their own package, because only they need libFuzzer's instrumentation.
import PackageDescription

/// The settings of all modules, as in the program's own package.
let strict: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .treatAllWarnings(as: .error),
]

/// A module of the program. The link `Sources` leads to its folder.
func module(_ name: String, layer: String, mayImport: [Target.Dependency] = []) -> Target {
    .target(name: name, dependencies: mayImport, path: "Sources/\(layer)/\(name)", exclude: ["DESIGN.md"], swiftSettings: strict)
}

/// Some files of a module. The other files would need the packages of the program. Fuzz targets can use the internal types.
func part(of name: String, layer: String, _ files: [String], mayImport: [Target.Dependency]) -> Target {
    .target(
        name: name, dependencies: mayImport, path: "Sources/\(layer)/\(name)", sources: files.map { "\($0).swift" },
        swiftSettings: strict + [.unsafeFlags(["-enable-testing"])])
}

/// The fuzz target in `Targets/<name>`. libFuzzer has the `main` function, and calls `LLVMFuzzerTestOneInput`.
func fuzz(_ name: String, of rooms: [Target.Dependency], shared: [String] = []) -> Target {
    .executableTarget(
        name: name, dependencies: rooms, path: "Targets/\(name)", sources: ["\(name).swift"] + shared,
        swiftSettings: strict + [.unsafeFlags(["-parse-as-library"])])
}

let package = Package(
    name: "ovm-fuzzing",
    targets: [
        module("VMConfigFile", layer: "Core", mayImport: ["PoolModel"]),
        fuzz("VMConfigFileFuzz", of: ["VMConfigFile"]),
        fuzz("VMConfigFileGrowthFuzz", of: ["VMConfigFile"]),
        fuzz("EditorFuzz", of: ["VMConfigFile"]),
        module("PoolModel", layer: "Core"),
        part(of: "AgentPorts", layer: "Ports", ["VolumePort", "StorageConnectionPort"], mayImport: ["PoolModel"]),
        .systemLibrary(name: "CLinuxFiles", path: "Sources/C/CLinuxFiles"),
        part(of: "SystemBasics", layer: "Adapters", ["SavedText", "FileStream", "String+Spaces"], mayImport: ["CLinuxFiles"]),
        part(
            of: "DiskImages", layer: "Adapters",
            [
                "Reading/ForeignBytes", "Reading/PlainText", "Reading/Fields", "Reading/JoinedBytes", "Formats/PartitionTable",
                "Formats/SparseExtent",
                "Packages/TarArchive", "Packages/XVAArchive", "Packages/XXHash", "Packages/PackageFolder", "Packages/DescribedPackage",
                "Descriptors/XMLReader", "Descriptors/XMLElement", "Descriptors/DescriptorFormat", "Descriptors/MachineParts",
                "Descriptors/OVFDescriptor", "Descriptors/OVFItem", "Descriptors/VMXDescriptor", "Descriptors/VMDKDescriptor",
                "Descriptors/XVADescriptor", "Descriptors/OracleTemplate", "Descriptors/VirtualBoxSection", "Descriptors/XenCenterSettings",
                "Descriptors/VMXKeys", "Reading/DeclaredEncoding",
            ], mayImport: ["AgentPorts", "PoolModel", "SystemBasics", "VMConfigFile"]),
    ]
        + ["TarArchiveFuzz", "XMLFuzz", "VMXFuzz", "XVAFuzz", "OracleTemplateFuzz"].map {
            fuzz($0, of: ["DiskImages", "AgentPorts", "PoolModel"], shared: ["FuzzedPackage.swift"])
        },
    swiftLanguageModes: [.v6]
)
