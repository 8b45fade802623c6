/// The rules for host names and search domains (RFC 1123, 2.1).
package enum DomainName {
    /// Linux refuses a longer host name, and the family of Red Hat uses the full name there.
    package static let hostBytes = 64
    /// Older resolvers read six search domains, with 256 bytes in all. A DHCP option has 255 bytes, and each domain adds two.
    package static let searchDomains = 6
    package static let searchBytes = 240

    /// Whether each part between the dots has 1 to 63 letters, digits and inner hyphens.
    package static func isValid(_ name: String) -> Bool {
        name.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { label in
            NameRule.accepts(String(label), longest: 63) && !label.contains("_") && label.last != "-"
        }
    }

    package static func fault(ofSearchDomains domains: [String]) -> Message? {
        let isSmall = domains.count <= searchDomains && domains.reduce(0) { $0 + $1.utf8.count } <= searchBytes
        guard !isSmall || !domains.allSatisfy(isValid) else { return nil }
        return .searchDomainsInvalid(limit: searchDomains, bytes: searchBytes)
    }
}
