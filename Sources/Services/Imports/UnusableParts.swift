import APIDocuments
import PoolModel
import PoolRequests

/// The parts of a package that the machine cannot get. Each one stops the import, until the request leaves it out by name.
struct UnusableParts {
    private(set) var documents: [UnusablePartDocument]
    /// The machine without the interfaces that the request leaves out.
    private(set) var machine: PackagedMachine
    private var keptInterfaces: [String] = []

    init(of whole: PackagedMachine, leavingOut names: [String]) throws(APIRefusal) {
        documents = whole.omissions.filter(\.kind.stopsImport).map {
            UnusablePartDocument(name: $0.subject, cause: Self.cause(of: $0.kind), isLeftOut: names.contains($0.subject))
        }
        machine = whole
        machine.interfaces = []
        for (index, interface) in whole.interfaces.enumerated() {
            let name = "interface \(index)"
            if names.contains(name) {
                documents.append(UnusablePartDocument(name: name, cause: "The interface gets no network.", isLeftOut: true))
            } else {
                machine.interfaces.append(interface)
                keptInterfaces.append(name)
            }
        }
        let known = documents.map(\.name) + keptInterfaces
        guard let unknown = names.first(where: { !known.contains($0) }) else { return }
        let list = known.map(APIRefusal.shown).joined(separator: ", ")
        throw APIRefusal(
            .badRequest, cause: "The package has no part \(APIRefusal.shown(unknown)) that can be left out.",
            remedy: known.isEmpty ? "Omit that name." : "Use these names: \(list).")
    }

    /// Adds the remaining interfaces of a machine that may use no network.
    mutating func addInterfaces() {
        let cause = "There is no network that the machine may use."
        documents += keptInterfaces.map { UnusablePartDocument(name: $0, cause: cause, isLeftOut: false) }
    }

    /// The omissions that need no decision, and those that the request has named.
    var omissions: [ImportOmission] {
        let named = documents.filter(\.isLeftOut).map(\.name)
        return machine.omissions.filter { !$0.kind.stopsImport || named.contains($0.subject) }
    }

    var obstacle: APIRefusal? {
        let open = documents.filter { !$0.isLeftOut }
        guard !open.isEmpty else { return nil }
        let causes = open.map { "\(APIRefusal.shown($0.name)): \($0.cause)" }.joined(separator: " ")
        // Behind a blank, a name with a hyphen at its beginning would be an option.
        let options = open.map { "--leave-out=\($0.name.shellWord)" }.joined(separator: " ")
        let condition = "If the guest does not need these parts"
        return APIRefusal(
            .conflict, cause: "Some parts of the package cannot be imported. \(causes)",
            remedy: RemedyDocument(text: "\(condition), leave each of them out.", commandLine: "\(condition), add `\(options)`."))
    }

    private static func cause(of kind: ImportOmission.Kind) -> String {
        let causes: [ImportOmission.Kind: String] = [
            .disk: "The package lacks the data of this disk.",
            .unusedDisk: "No known drive of the machine has this disk.",
            .file: "No known device of the machine uses this file.",
            .tpm: "The pool has no TPM, so a disk with BitLocker needs its recovery key.",
        ]
        return causes[kind] ?? "The pool does not know this device, or cannot provide it."
    }
}
