import APIDocuments
import PoolModel
import PoolRequests

/// Joins the trials of all servers. The worst finding counts.
enum StorageVerdict {
    private static let listedCauses = 4

    static func offer(of address: String, from answers: [ServerOffersDocument]) throws(APIRefusal) -> StorageOffer {
        let failed = answers.filter { $0.offers.isEmpty }
        guard failed.isEmpty else { throw refusal(of: failed) }
        let offers = answers.compactMap { $0.offers.first }
        guard let first = offers.first else {
            throw APIRefusal(
                .conflict, cause: "No server is up to try the storage.",
                remedy: RemedyDocument("Check the servers", command: "server ls", action: "server-ls"))
        }
        guard offers.allSatisfy({ $0.location == first.location }) else {
            throw APIRefusal(
                .conflict, cause: "The servers find different storage at \(address).",
                remedy: "Check that its host names and addresses mean the same on each server.")
        }
        for answer in answers {
            guard let offer = answer.offers.first, offer.content == StorageContent.foreign.rawValue else { continue }
            throw APIRefusal(
                .conflict, cause: "Server \(answer.server) finds foreign data on \(address) (\(offer.detail ?? "unknown kind")).",
                remedy: "Choose an empty LUN, or make a new one on the array.")
        }
        let worst = offers.first { $0.content == StorageContent.otherPool.rawValue } ?? first
        let caveats = offers.flatMap(\.warnings).map(\.code)
        var joined = StorageOffer(address: address, location: first.location ?? "", detail: worst.detail ?? "")
        joined.content = StorageContent(rawValue: worst.content) ?? .unknown
        joined.version = offers.compactMap(\.version).min() ?? ""
        joined.caveats = StorageCaveat.allCases.filter { caveats.contains($0.message.code) }
        return joined
    }

    private static func refusal(of failed: [ServerOffersDocument]) -> APIRefusal {
        var causes: [String?] = []
        for answer in failed where !causes.contains(answer.cause) { causes.append(answer.cause) }
        let lines = causes.prefix(listedCauses).map { cause -> String in
            let names = failed.filter { $0.cause == cause }.map(\.server).joined(separator: ", ")
            return "On \(names): \(cause ?? "The trial has failed.")"
        }
        let rest = causes.count > listedCauses ? " More servers have other faults." : ""
        return APIRefusal(.conflict, cause: "Nothing was changed. \(lines.joined(separator: " "))\(rest)", remedy: "Then try again.")
    }
}
