import APIDocuments
import ArgumentParser

/// The option that replaces the networks of another system by networks of the pool.
struct NetworkMapOption: ParsableArguments {
    @Option(
        name: .customLong("map-network"),
        help: ArgumentHelp("Use the pool's network NEW in place of the network or bridge OLD. Can be repeated.", valueName: "old=new"),
        transform: Self.mapping(in:))
    var mappings: [NetworkMappingRequest] = []

    /// The old name can contain `=`. The name of a network of the pool cannot.
    private static func mapping(in text: String) throws -> NetworkMappingRequest {
        guard let sign = text.lastIndex(of: "="), sign != text.startIndex, text.last != "=" else {
            throw ValidationError("Write the old name, `=`, and the name of a network of the pool. `ovm network ls` lists the networks.")
        }
        return NetworkMappingRequest(from: String(text[..<sign]), to: String(text[text.index(after: sign)...]))
    }
}
