import APIDocuments

extension ProblemDocument {
    /// The problem's text for the command line. Each request of the API in the text becomes the command that shows the same.
    /// The command line calls a volume a disk, unless `aboutImage` has called it an ISO file.
    var commandLineDetail: String {
        let text = detail.replacing("There is no volume ", with: "There is no disk ")
        return text.replacing(#/GET (/v1/\S*[^\s.,])/#) { match in
            Self.command(for: match.output.1).map { "`\($0)`" } ?? match.output.0
        }
    }

    /// The command that shows the same as a GET of this path; nil if there is none.
    private static func command(for path: Substring) -> Substring? {
        let segments = path.split(separator: "/").dropFirst().map(String.init)
        switch (segments.first, segments.count) {
        case ("vms", 1): return "ovm vm ls"
        case ("vms", 3) where segments[2] == "tags": return "ovm vm tag ls \(segments[1])"
        case ("servers", 1): return "ovm server ls"
        case ("tasks", 1): return "ovm task ls"
        case ("rules", 1): return "ovm rule ls"
        case ("accounts", 1): return "ovm account ls"
        case ("accounts", 3) where segments[2] == "tokens": return "ovm account token ls \(segments[1])"
        case ("groups", 1): return "ovm group ls"
        case ("repositories", 1): return "ovm storage ls"
        case ("volumes", 1): return "ovm disk ls"
        case ("volumes?kind=iso", 1): return "ovm iso ls"
        case ("templates", 1): return "ovm template ls"
        case ("tokens", 1): return "ovm pool token ls"
        default: return nil
        }
    }
}
