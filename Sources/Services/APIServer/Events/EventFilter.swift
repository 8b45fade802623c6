import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// A filter for events. An event must match all given conditions.
struct EventFilter: Sendable {
    /// The object: `vm/web01` for one object, `vm/` for all objects of a kind, `web01` for all objects with this name.
    var object: KindAndName?
    /// The originator, in the same format: `operator/admin`, `server/`, `admin`. A server has its name or its number.
    var principal: KindAndName?
    /// The kinds, such as `vm-placed`; all kinds if empty.
    var kinds: Set<String> = []
    var from: PoolTime?
    /// The end of the time range. Events at this time are excluded.
    var to: PoolTime?
    var words: SearchWords?

    /// A kind, a name, or both.
    struct KindAndName: Hashable, Sendable {
        var kind: String?
        var name: String?

        init(_ text: String) {
            // The list of events shows a principal with a space, and people copy it from there.
            let halves = text.split(maxSplits: 1, omittingEmptySubsequences: false) { $0 == "/" || $0 == " " }.map(String.init)
            kind = halves.count == 2 && !halves[0].isEmpty ? halves[0] : nil
            name = halves.last.flatMap { $0.isEmpty ? nil : $0 }
        }
    }

    /// - Throws: a refusal of the first invalid value.
    init(_ request: APIRequest) throws(APIRefusal) {
        object = try Self.kindAndName("object", Self.objectKinds, like: "vm/web01", in: request)
        principal = try Self.kindAndName("principal", Self.principalKinds, like: "operator/admin", in: request)
        kinds = try Self.kinds(in: request)
        from = try Self.time("from", in: request)
        to = try Self.time("to", in: request)
        words = try SearchWords(request.query["text"] ?? "")
    }

    /// Whether every event matches.
    var isEmpty: Bool { object == nil && principal == nil && kinds.isEmpty && from == nil && to == nil && words == nil }

    /// Whether events of tags can match.
    var includesTags: Bool {
        (kinds.isEmpty || kinds.contains(PoolEventKind.tagSet.rawValue) || kinds.contains(PoolEventKind.tagDeleted.rawValue))
            && (object?.kind ?? PoolObjectKind.machine.rawValue) == PoolObjectKind.machine.rawValue
    }

    /// Whether an event matches. The names of servers are in `state`.
    func fits(_ event: PoolEvent, in state: PoolView) -> Bool {
        if let from, event.time < from { return false }
        if let to, event.time >= to { return false }
        if !kinds.isEmpty, !kinds.contains(event.kind) { return false }
        if let object, object.kind.map({ $0 != event.objectKind }) ?? false || object.name.map({ $0 != event.object }) ?? false {
            return false
        }
        if let principal, !fits(principal, event.principal, in: state) { return false }
        guard let words else { return true }
        // The search reads the document and not the event, so it cannot reveal more than the reader gets.
        let shown = EventDocument(event, state)
        return words.areAll(in: [shown.message, shown.target, shown.principal, shown.reason ?? ""])
    }

    /// Whether an originator matches. A server matches by its name and by its number.
    private func fits(_ wanted: KindAndName, _ principal: Principal, in state: PoolView) -> Bool {
        if let kind = wanted.kind, kind != principal.kind.rawValue { return false }
        return wanted.name.map { $0 == principal.name || $0 == state.name(of: principal) } ?? true
    }

    /// The allowed kinds before the slash of an object.
    static let objectKinds = PoolObjectKind.allCases.map(\.rawValue)
    /// The allowed kinds before the slash of an originator.
    static let principalKinds = PrincipalKind.allCases.map(\.rawValue)

    /// Reads the kinds. An unknown kind is refused, because an empty answer would look as if nothing had happened.
    private static func kinds(in request: APIRequest) throws(APIRefusal) -> Set<String> {
        let words = (request.query["kind"] ?? "").split(separator: ",").map(String.init)
        if let unknown = words.first(where: { PoolEventKind(rawValue: $0) == nil }) {
            let known = PoolEventKind.allCases.map(\.rawValue)
            let hint = NearestName.find(unknown, among: known).map { "Did you mean \"\($0)\"?" }
            throw APIRefusal(
                .badRequest, cause: "There is no event kind \(APIRefusal.shown(unknown)).",
                remedy: hint ?? "Choose one of these: \(known.sorted().joined(separator: ", ")).")
        }
        return Set(words)
    }

    private static func kindAndName(
        _ name: String, _ kinds: [String], like example: String, in request: APIRequest
    ) throws(APIRefusal) -> KindAndName? {
        guard let text = request.query[name] else { return nil }
        let read = KindAndName(text)
        if read.kind.map(kinds.contains) ?? (read.name != nil) { return read }
        // The commands are named `disk` and `iso`, so operators try these kinds first.
        let meansVolume = kinds == objectKinds && ["disk", "iso"].contains(read.kind)
        throw APIRefusal(
            .badRequest,
            cause: """
                The value \(APIRefusal.shown(text)) is not valid for \
                \(name == "principal" ? "`--by` (the API parameter `principal`)" : "`\(name)`").
                """,
            remedy: meansVolume
                ? "For a disk or an ISO file, use volume/NAME, such as volume/data."
                : "Use NAME or KIND/NAME, such as \(example). KIND is one of: \(kinds.joined(separator: ", ")).")
    }

    private static func time(_ name: String, in request: APIRequest) throws(APIRefusal) -> PoolTime? {
        guard let text = request.query[name] else { return nil }
        guard let time = APITime(internet: text) else {
            throw .badValue("time", text, expected: "\(name)=TIME, with a time such as 2011-06-30T08:05:09Z")
        }
        return PoolTime(milliseconds: time.milliseconds)
    }
}
