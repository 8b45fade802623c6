import FoundationEssentials

extension PoolFile {
    /// The agent's default data directory.
    package static let defaultDataDirectory = "/var/lib/ovm"

    /// Returns the path of the pool file: the option, `OVM_POOL`, or the first existing file of `~/.config/ovm/pool.json` and
    /// `DATA/pool.json`.
    ///
    /// A path from the option or `OVM_POOL` is used even if the file does not exist. Otherwise a typing error could select another pool.
    ///
    /// - Parameters:
    ///   - option: the value of `--pool`.
    ///   - environment: the environment of the process.
    package static func locate(
        option: String?, environment: [String: String], dataDirectory: String = defaultDataDirectory
    ) throws(PoolFileError) -> String {
        if let named = option ?? environment["OVM_POOL"], !named.isEmpty { return named }
        var places: [String] = []
        if let home = environment["HOME"], !home.isEmpty { places.append("\(home)/.config/ovm/pool.json") }
        places.append("\(dataDirectory)/pool.json")
        for place in places where FileManager.default.fileExists(atPath: place) { return place }
        throw .notFound(places: places)
    }
    /// Returns the path of the file in which `ovm login` stores its session: the option, `OVM_POOL`, or `~/.config/ovm/pool.json`.
    ///
    /// The file in the data directory stays as it is, because scripts of root use it.
    package static func locateForLogin(option: String?, environment: [String: String]) throws(PoolFileError) -> String {
        if let named = option ?? environment["OVM_POOL"], !named.isEmpty { return named }
        guard let home = environment["HOME"], !home.isEmpty else { throw .notFound(places: ["~/.config/ovm/pool.json"]) }
        return "\(home)/.config/ovm/pool.json"
    }
}
